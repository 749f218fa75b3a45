// The diary: what is written, what is not, and what a reader sees of both.
#include "heartbeat/daemon/events/event_log.hpp"

#include "heartbeat/daemon/events/run_file.hpp"
#include "heartbeat/reboot_reason/evidence.hpp"
#include "tests/unit/reboot_reason/files.hpp"

#include <csignal>
#include <sys/wait.h>
#include <unistd.h>

namespace inquest::daemon::event_log_test {
namespace {

using reboot_reason::clock_at;
using reboot_reason::Folder;
using Words = std::vector<std::string>;

EventLog event_log_in(const Folder& folder, std::size_t unsaved_max = 100) {
    return EventLog({.file = folder.path() / "events.db",
                     .store = {},
                     .unsaved_max = unsaved_max,
                     .page_max = 3});
}

/// Notes events "first".."last", each at as many seconds.
void add(EventLog& event_log, int first, int last) {
    for (int i = first; i <= last; ++i) event_log.add(clock_at(i), std::to_string(i));
}

Words words(int first, int last) {
    Words result;
    for (int i = first; i <= last; ++i) result.push_back(std::to_string(i));
    return result;
}

/// All that a reader gets, page by page; between two pages something happens.
template <typename Between>
Words read(EventLog& event_log, std::optional<Wall> since, Between between) {
    Words all;
    std::optional<Bookmark> bookmark = event_log.begin(since);
    while (bookmark) {
        Page page = event_log.read(*bookmark);
        CHECK(!page.error);
        all.insert(all.end(), page.events.begin(), page.events.end());
        bookmark = page.rest;
        if (bookmark) between();
    }
    return all;
}
Words read(EventLog& event_log, std::optional<Wall> since = {}) {
    return read(event_log, since, [] {});
}

TEST_SUITE("diary") {
    TEST_CASE("what is saved outlives the run, and is read before what is not saved yet") {
        const Folder folder;
        {
            EventLog event_log = event_log_in(folder);
            CHECK(read(event_log).empty());
            add(event_log, 1, 7);
            event_log.save();
            CHECK(event_log.health() == EventLog::Health{});
            CHECK(read(event_log) == words(1, 7));
        }
        EventLog event_log = event_log_in(folder);
        CHECK(read(event_log) == words(1, 7));
        add(event_log, 8, 12);
        CHECK(read(event_log) == words(1, 12));
        CHECK(event_log.unsaved() == 5);
    }

    TEST_CASE("since an instant, wherever it lies") {
        const Folder folder;
        EventLog event_log = event_log_in(folder);
        add(event_log, 1, 5);
        event_log.save();
        add(event_log, 6, 9);
        struct Row {
            const char* why;
            int since;
            int first;
        };
        const Row rows[] = {
            {"before all", -5, 1},           {"the first one's own instant", 1, 1},
            {"amid the saved ones", 3, 3},   {"the last saved one", 5, 5},
            {"the first unsaved one", 6, 6}, {"the last one", 9, 9},
            {"after all", 10, 10},
        };
        for (const Row& row : rows) {
            INFO(std::string(row.why));
            CHECK(read(event_log, clock_at(row.since)) == words(row.first, 9));
        }
        CHECK(read(event_log, Wall(Duration(-1))) == words(1, 9));
    }

    TEST_CASE("a reader sees what there was when it asked, once, whatever happens meanwhile") {
        const Folder folder;
        EventLog event_log = event_log_in(folder);
        add(event_log, 1, 8);
        event_log.save();
        add(event_log, 9, 10);
        int next = 11;
        const Words seen = read(event_log, {}, [&] {
            add(event_log, next, next);
            event_log.save();
            ++next;
        });
        CHECK(seen == words(1, 10));
    }

    TEST_CASE("a disk that refuses: the newest stay in memory, the oldest are lost and counted") {
        const Folder folder;
        const Folder elsewhere;
        std::filesystem::create_directories(folder.path() / "events.db");
        EventLog event_log = event_log_in(folder, 10);
        add(event_log, 1, 14);
        event_log.save();
        CHECK(message_or_empty(event_log.health().error).find("not an ordinary file") !=
              std::string::npos);
        CHECK(event_log.health().unsaved == 10);
        CHECK(event_log.health().lost == 4);
        CHECK(read(event_log) == words(5, 14));
        std::filesystem::remove(folder.path() / "events.db");
        event_log.save();
        CHECK(event_log.health() == EventLog::Health{.unsaved = 0, .lost = 4});
        CHECK(read(event_log) == words(5, 14));
    }

    TEST_CASE("events that are lost while somebody reads are not seen twice") {
        const Folder folder;
        EventLog event_log = event_log_in(folder, 4);
        add(event_log, 1, 6);
        // Four fit; the file does not exist yet, so nothing of them is written.
        const Bookmark bookmark = event_log.begin({});
        add(event_log, 7, 8);
        const Page page = event_log.read(bookmark);
        CHECK(page.events == words(5, 6));
        CHECK_FALSE(page.rest.has_value());
    }

    TEST_CASE("a damaged file is set aside, with a word") {
        const Folder folder;
        {
            EventLog event_log = event_log_in(folder);
            add(event_log, 1, 300);
            event_log.save();
            event_log.close();
        }
        const auto file = folder.path() / "events.db";
        {
            std::fstream stream(file, std::ios::in | std::ios::out | std::ios::binary);
            stream.seekp(4096);
            for (int i = 0; i < 8192; ++i) stream.put('\x5a');
        }
        EventLog event_log = event_log_in(folder);
        add(event_log, 301, 302);
        event_log.save();
        CHECK(event_log.take_set_aside().value_or("").find("events.db.damaged") !=
              std::string::npos);
        CHECK(!event_log.take_set_aside());
        CHECK(event_log.health() == EventLog::Health{});
        CHECK(read(event_log) == words(301, 302));
    }

    TEST_CASE("a bookmark of a file that was opened anew ends the reading") {
        const Folder folder;
        EventLog event_log = event_log_in(folder);
        add(event_log, 1, 9);
        event_log.save();
        const Page first = event_log.read(event_log.begin({}));
        REQUIRE(first.rest.has_value());
        event_log.close();
        event_log.save();
        CHECK(event_log.read(*first.rest).error.has_value());
    }
}

// ---- The record of a run -----------------------------------------------------------------------

reboot_reason::Facts facts_in(const Folder& folder) {
    return reboot_reason::gather({.etc = folder.path(),
                                  .state = folder.path(),
                                  .wtmp = "/nonexistent",
                                  .watchdogs = "/nonexistent",
                                  .pstore = "/nonexistent",
                                  .pstore_archive = "/nonexistent"},
                                 clock_at(0));
}

RunFile begin(const Folder& folder, const reboot_reason::RunRecord& record) {
    auto file = RunFile::begin(folder.path(), record);
    REQUIRE(file.has_value());
    return std::move(*file);
}

TEST_SUITE("run file") {
    using reboot_reason::run_of;
    using reboot_reason::Word;

    TEST_CASE("earlier runs keep their places over restarts and boots") {
        const Folder folder;
        begin(folder, run_of("a", 1, 1));
        begin(folder, run_of("a", 1, 2));
        CHECK(facts_in(folder).run == run_of("a", 1, 2));
        CHECK(facts_in(folder).earlier == run_of("a", 1, 1));
        CHECK_FALSE(facts_in(folder).last_boot.has_value());
        begin(folder, run_of("b", 2, 1));
        CHECK(facts_in(folder).last_boot == run_of("a", 1, 2));
        CHECK_FALSE(facts_in(folder).earlier.has_value());
        begin(folder, run_of("b", 2, 2));
        begin(folder, run_of("b", 2, 3));
        CHECK(facts_in(folder).earlier == run_of("b", 2, 2));
        CHECK(facts_in(folder).last_boot == run_of("a", 1, 2));
    }

    TEST_CASE("a damaged record gives way") {
        const Folder folder;
        folder.write("run", std::string(900, 'x'));
        begin(folder, run_of("a", 1, 2));
        CHECK(facts_in(folder).run == run_of("a", 1, 2));
        CHECK_FALSE(facts_in(folder).earlier.has_value());
    }

    TEST_CASE("a sign of life and the ending are noted in place") {
        const Folder folder;
        RunFile file = begin(folder, run_of("a", 1, 1));
        REQUIRE(file.alive(clock_at(90)).has_value());
        REQUIRE(file.ending({Word::told, SIGTERM}).has_value());
        CHECK(facts_in(folder).run == run_of("a", 1, 1, {Word::told, SIGTERM}, 90));
    }

    TEST_CASE("a fatal signal is noted, and still ends the process as it would have") {
        for (const int signal : {SIGABRT, SIGXCPU}) {
            const Folder folder;
            const pid_t child = ::fork();
            REQUIRE(child >= 0);
            if (child == 0) {
                auto file = RunFile::begin(folder.path(), run_of("a", 1, 1));
                if (!file) ::_exit(1);
                file->catch_fatal_signals();
                ::raise(signal);
                ::_exit(2);
            }
            int status = 0;
            REQUIRE(::waitpid(child, &status, 0) == child);
            CHECK(WIFSIGNALED(status));
            CHECK(WTERMSIG(status) == signal);
            CHECK(facts_in(folder).run == run_of("a", 1, 1, {Word::died, signal}));
        }
    }
}

}  // namespace
}  // namespace inquest::daemon::event_log_test
