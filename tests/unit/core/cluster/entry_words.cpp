// The texts of the ledger's entries and of their refusals.
#include "heartbeat/core/cluster/cluster_rules.hpp"
#include "tests/unit/core/cluster/cluster_states.hpp"

#include <doctest/doctest.h>

#include <set>
#include <string_view>

namespace inquest::test::entry_words_test {
namespace {

TEST_CASE("cluster rules: every refusal has a word of its own") {
    std::set<std::string_view> words;
    for (std::size_t i = 0; i < entry_refusals; ++i) {
        words.insert(word(static_cast<EntryRefusal>(i)));
    }
    CHECK(words.size() == entry_refusals);
    CHECK_FALSE(words.contains("?"));
}

TEST_CASE("sentences: an entry's text uses the state before that entry") {
    const Told told = cluster_of(3);
    AgreedPath off = path("a", "sw-a");
    off.admin = Switched::off;
    struct Said {
        ClusterEntry::Body body;
        const char* expect;
    };
    const Said all[] = {
        {Founded{"lab", {}, {}}, "founded the cluster lab"},
        {PathSet{path_id(0), off}, "set path a (fate sw-a, port 7740, off)"},
        {TimingSet{Timing{}},
         "set timings: beat_interval 100ms, path_limit 400ms, condemn_after 3s, boot_grace 30s, "
         "lease 30s, restart_grace 3s, watchdog 10s, margin 500ms, "
         "pulse_limit 1s"},
        {Invited{newcomer(4)}, "invited n4 as member 4"},
        {reinvited(newcomer(3)), "invited n3 again"},
        {Joined{id(2), {}}, "n2 joined"},
        {VoteSet{id(2), Vote::yes}, "n2 became a voter"},
        {VoteSet{id(2), Vote::no}, "n2 is no longer a voter"},
        {Removed{id(3), key(200)}, "removed n3"},
        {Removed{id(9), key(200)}, "removed member 9"},
        {KeyAdded{key(2)}, "added cluster key 2"},
        {KeyTakesOver{KeyNumber{2}}, "cluster key 2 is now active"},
        {ArmedSet{Armed::yes}, "armed"},
        {ArmedSet{Armed::no}, "disarmed"},
        {MaintenanceSet{id(2), Maintenance::on}, "maintenance of n2 started"},
        {IncarnationBegun{id(2), Incarnation(4), 1}, "n2 began incarnation 4"},
    };
    for (const Said& said : all) CHECK(sentence(entry(said.body), told.state) == said.expect);
}

}  // namespace
}  // namespace inquest::test::entry_words_test
