// The commands that change a cluster: what the daemon's answers mean, and how a wait ends.
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/text/handling_text.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace inquest::cli::life_test {
namespace {

TEST_SUITE("cli life") {
    TEST_CASE("what has become of a request") {
        using State = Judgement::State;
        struct Row {
            const char* why;
            Json handling;
            State state;
            wire::Exit late;
            const char* told;
        };
        const auto failed = wire::Exit::failed;
        const auto no_quorum = wire::Exit::no_quorum;
        // clang-format off
        const Row rows[] = {
            {"no quorum", {{"stage", "waiting"}, {"holdup", "no-coordinator"},
             {"blocker", "n2, n3"}},
             State::waiting, no_quorum, "n2, n3"},
            {"no majority answers", {{"stage", "waiting"}, {"holdup", "commit"}, {"blocker", "n2"}},
             State::waiting, no_quorum, "n2"},
            {"a wait that is no want of votes", {{"stage", "waiting"}, {"holdup", "busy"}},
             State::waiting, failed, "busy"},
            {"done", {{"stage", "handled"}, {"outcome", "accepted"}}, State::agreed, failed, ""},
            {"as it was", {{"stage", "refused"}, {"outcome", "already"}}, State::already, failed,
             ""},
            {"a name that is taken", {{"stage", "refused"}, {"outcome", "name-taken"}},
             State::failed, failed, "a member already"},
            {"a number that another request drew", {{"stage", "handled"}, {"outcome", "id-taken"}},
             State::overtaken, failed, "another request"},
            {"a key that another request drew", {{"stage", "refused"}, {"outcome", "key-taken"}},
             State::overtaken, failed, "another request"},
            {"a key that waits", {{"stage", "refused"}, {"outcome", "key-in-use"}},
             State::overtaken, failed, "another request"},
            {"refused in its turn", {{"stage", "handled"}, {"outcome", "unsound"}}, State::failed,
             failed, "would be inconsistent"},
            {"too late", {{"stage", "expired"}, {"holdup", "no-coordinator"}, {"blocker", "n2"}},
             State::withdrawn, no_quorum, "n2"},
            {"too late, and written",
             {{"stage", "expired"}, {"holdup", "commit"}, {"handed", true}},
             State::late, no_quorum, "commit"},
            {"forgotten", {{"stage", "unknown"}}, State::failed, failed, "was restarted"},
            {"nonsense", Json::object(), State::failed, failed, "was restarted"},
            {"an outcome of a later version", {{"stage", "refused"}, {"outcome", "full-moon"}},
             State::failed, failed, "full-moon"},
        };
        // clang-format on
        for (const Row& row : rows) {
            CAPTURE(row.why);
            const Judgement judged = judge(row.handling);
            CHECK(judged.state == row.state);
            CHECK(judged.late == row.late);
            const std::string told = judged.blocker + judged.failure.why;
            CHECK(told.find(row.told) != std::string::npos);
        }
    }

    TEST_CASE("every refusal of an entry has a sentence of its own") {
        std::vector<std::string> told;
        for (std::size_t i = 0; i < entry_refusals; ++i) {
            const std::string called(word(static_cast<EntryRefusal>(i)));
            CAPTURE(called);
            const std::string why = refusal_of_entry(called).why;
            CHECK_FALSE(why.empty());
            CHECK(std::count(told.begin(), told.end(), why) == 0);
            told.push_back(why);
        }
    }

    TEST_CASE("a full cluster names the limit that the change has met") {
        CHECK(limit_of(wire::InviteChange{}).why == "a cluster has at most 64 nodes");
        CHECK(limit_of(wire::VmGuardChange{}).why ==
              "a cluster has at most 1024 guarded VMs, with 16 MiB of definitions");
    }

    TEST_CASE("a wait ends, and says what it waited for") {
        const wire::ErrorReply ended = too_late({"n4 is not invited", "n2", "see"},
                                                std::chrono::seconds(30), wire::Exit::no_quorum);
        CHECK(ended.error.what == "n4 is not invited within 30s");
        CHECK(ended.error.why == "it waits for n2");
        CHECK(ended.exit == wire::Exit::no_quorum);
    }
}

}  // namespace
}  // namespace inquest::cli::life_test
