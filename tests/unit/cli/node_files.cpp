// The files that make a host a node, and those that a reset removes.
#include "heartbeat/cli/client/node_files.hpp"

#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <sys/stat.h>
#include <vector>

namespace inquest::cli::node_files_test {
namespace {

TEST_SUITE("cli life") {
    /// A folder of its own that disappears with the test.
    struct Place {
        Place() {
            char name[] = "/tmp/inquest-files-XXXXXX";
            REQUIRE(::mkdtemp(name) != nullptr);
            root = name;
        }
        ~Place() { std::filesystem::remove_all(root); }
        Folders folders() const { return {root / "etc", root / "state", root / "run"}; }
        void put(const std::string& file, const std::string& text) const {
            std::filesystem::create_directories((root / file).parent_path());
            std::ofstream(root / file) << text;
        }
        std::filesystem::path root;
    };

    const NodeFiles files{.begin = "found 00\n", .keys = "k", .cluster = "c", .node = "n"};

    TEST_CASE("the files of a beginning, and that only root reads the secret ones") {
        const Place place;
        REQUIRE(write_node_files(place.folders(), files));
        struct stat status {};
        for (const char* secret : {"state/begin", "etc/keys/cluster.keys"}) {
            CAPTURE(secret);
            REQUIRE(::stat((place.root / secret).c_str(), &status) == 0);
            CHECK((status.st_mode & 0777) == 0600);
        }
        CHECK(std::filesystem::exists(place.root / "etc/cluster.toml"));
        CHECK(std::filesystem::exists(place.root / "etc/node.toml"));
        CHECK_FALSE(std::filesystem::exists(place.root / "etc/node.toml.new"));
        CHECK(traces(place.folders()).begun == Traces::Begun::founding);
    }

    TEST_CASE("a repeat does not bring back the mark that a starting inquestd removes") {
        const Place place;
        const std::filesystem::path begin = place.root / "state/begin";
        REQUIRE(write_node_files(place.folders(), files));
        std::filesystem::create_hard_link(begin, place.root / "first");
        REQUIRE(write_node_files(place.folders(), files));
        CHECK(std::filesystem::equivalent(begin, place.root / "first"));

        place.put("state/ledger.db", "");
        std::filesystem::remove(begin);
        REQUIRE(write_node_files(place.folders(), files));
        CHECK_FALSE(std::filesystem::exists(begin));
    }

    TEST_CASE("a beginning is repeated where it was cut off, and only there") {
        struct Row {
            const char* why;
            const char* file;
            const char* text;
            bool init_goes;
            bool join_goes;
            const char* told;
        };
        // clang-format off
        const Row rows[] = {
            {"a founding goes on", "state/begin", "found 00\n", true, false,
             "founding was started"},
            {"a join goes on", "state/begin", "join 4 00\n", false, true, "join was started"},
            {"a restore has its own", "state/begin", "restore 5 root\n", false, false,
             "restore was started"},
            {"a damaged mark", "state/begin", "\xff", false, false, "is damaged"},
            {"files by hand", "etc/cluster.toml", "x", false, false, "by hand"},
            {"a ledger", "state/ledger.db", "x", false, false, "belongs to a cluster"},
            {"a lost ledger", "state/member", "member 1\n", false, false, "belongs to a cluster"},
            {"a removed node", "state/removed", "x", false, false, "was removed"},
            {"only a node.toml that a cut-off reset left", "etc/node.toml", "x", true, true, ""},
        };
        // clang-format on
        for (const Row& row : rows) {
            CAPTURE(row.why);
            const Place place;
            place.put(row.file, row.text);
            const Traces found = traces(place.folders());
            const auto init = occupied(found, Traces::Begun::founding);
            const auto join = occupied(found, Traces::Begun::joining);
            CHECK(!init == row.init_goes);
            CHECK(!join == row.join_goes);
            const std::string told = (init ? init->why : "") + (join ? join->why : "");
            CHECK(told.find(row.told) != std::string::npos);
            CHECK((told.empty() ||
                   (init ? init : join)->remedy.find("reset-node") != std::string::npos));
        }
    }

    TEST_CASE("a host that is no node, or half of one, is told what it is") {
        using Begun = Traces::Begun;
        struct Row {
            const char* why;
            Traces found;
            const char* told;
        };
        const Row rows[] = {
            {"bare", {}, "belongs to no cluster"},
            {"begun", {.begun = Begun::founding}, "not founded yet"},
            {"all files are there",
             {.configured = true, .begun = Begun::founding},
             "not founded yet"},
            {"it has a ledger", {.configured = true, .member = true, .begun = Begun::founding}, ""},
            {"a join", {.configured = true, .begun = Begun::joining}, "has not joined yet"},
            {"a joining node with a ledger",
             {.configured = true, .member = true, .begun = Begun::joining},
             ""},
            {"a reset that was cut off", {.member = true}, "half reset"},
            {"of a removed node", {.removed = true}, "half reset"},
            {"by hand", {.configured = true}, ""},
        };
        for (const Row& row : rows) {
            CAPTURE(row.why);
            const auto told = not_a_node(row.found);
            REQUIRE(told.has_value() == (*row.told != '\0'));
            if (told) {
                CHECK(told->what.find(row.told) != std::string::npos);
                CHECK_FALSE(told->why.empty());
                CHECK_FALSE(told->remedy.empty());
            }
        }
    }

    TEST_CASE("the manifest has all that is ours, in the order of its end, and nothing else") {
        const Place place;
        REQUIRE(write_node_files(place.folders(), files));
        for (const char* file : {"state/ledger.db",
                                 "state/ledger.db-wal",
                                 "state/ledger.db-reserve",
                                 "state/ledger.db-old",
                                 "state/ledger.db-next",
                                 "state/recover",
                                 "state/restore",
                                 "state/ledger.db-mine",
                                 "state/events.db",
                                 "state/member",
                                 "state/boot",
                                 "state/run",
                                 "run/inquestd.lock",
                                 "etc/keys/cluster.keys.new",
                                 "etc/boot-id",
                                 "state/notes.txt",
                                 "etc/keys/id_rsa",
                                 "state/ledger.db.new-wal",
                                 "state/events.db.damaged",
                                 "state/events.db.damaged-wal",
                                 "state/run.earlier",
                                 "state/run.last-boot"})
            place.put(file, "x");
        std::vector<std::string> found;
        for (const auto& file : manifest(place.folders()))
            found.push_back(file.lexically_relative(place.root).string());
        CHECK(found == std::vector<std::string>{"etc/cluster.toml",
                                                "state/begin",
                                                "state/recover",
                                                "state/restore",
                                                "state/ledger.db",
                                                "state/ledger.db-next",
                                                "state/ledger.db-old",
                                                "state/ledger.db-reserve",
                                                "state/ledger.db-wal",
                                                "state/ledger.db.new-wal",
                                                "state/events.db",
                                                "state/events.db.damaged",
                                                "state/events.db.damaged-wal",
                                                "state/member",
                                                "state/boot",
                                                "state/run",
                                                "state/run.earlier",
                                                "state/run.last-boot",
                                                "run/inquestd.lock",
                                                "etc/keys/cluster.keys",
                                                "etc/keys/cluster.keys.new",
                                                "etc/node.toml"});
    }

    TEST_CASE("the manifest of a bare host is empty") {
        const Place place;
        CHECK(manifest(place.folders()).empty());
    }
}

}  // namespace
}  // namespace inquest::cli::node_files_test
