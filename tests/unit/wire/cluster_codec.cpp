// Entries and states of the ledger as bytes: one form each, there and back, and no other.
#include "heartbeat/wire/bus/cluster_codec.hpp"

#include "heartbeat/base/random.hpp"
#include "heartbeat/ledger/message.hpp"
#include "tests/unit/core/cluster/cluster_states.hpp"
#include "tests/unit/wire/cluster_samples.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

namespace inquest::test::cluster_codec_test {

namespace {

using namespace cluster_samples;
using wire::Bytes;

/// Some bytes changed, a piece taken out or doubled, the end cut off.
Bytes mutated(Bytes bytes, Random& random) {
    const std::uint64_t changes = 1 + random.next() % 4;
    for (std::uint64_t i = 0; i < changes && !bytes.empty(); ++i) {
        const std::size_t place = random.next() % bytes.size();
        const auto at = bytes.begin() + static_cast<std::ptrdiff_t>(place);
        switch (random.next() % 5) {
            case 0: bytes[place] = static_cast<std::byte>(random.next()); break;
            case 1: bytes[place] ^= static_cast<std::byte>(1 << random.next() % 8); break;
            case 2: bytes.erase(at); break;
            case 3: bytes.insert(at, static_cast<std::byte>(random.next())); break;
            case 4: bytes.resize(place); break;
        }
    }
    return bytes;
}

template <typename Decode>
void try_truncations(const Bytes& whole, const Decode& decode) {
    for (std::size_t length = 0; length < whole.size(); ++length) {
        CAPTURE(length);
        CHECK_FALSE(decode(std::span(whole).first(length)).has_value());
    }
    Bytes longer = whole;
    longer.push_back(std::byte{0});
    CHECK_FALSE(decode(longer).has_value());
}

}  // namespace

TEST_CASE("cluster codec: every sentence there and back") {
    std::set<std::size_t> kinds;
    for (const ClusterEntry& said : one_of_each()) {
        CAPTURE(said.body.index());
        const Bytes bytes = wire::encode(said);
        CHECK(bytes.size() <= wire::entry_bytes_max);
        if (std::holds_alternative<Invited>(said.body))
            CHECK(bytes.size() <= wire::member_entry_bytes_max);
        CHECK(wire::decode_entry(bytes) == said);
        try_truncations(bytes, wire::decode_entry);
        kinds.insert(said.body.index());
    }
    CHECK(kinds.size() == std::variant_size_v<EntryVariant>);
}

TEST_CASE("cluster codec: more than 32 members have a form from level 2 on") {
    ClusterState state = newest_state();
    VmGuarded said{.uuid = {std::byte{1}},
                   .name = std::string(name_bytes_max, 'v'),
                   .settings = state.vms.list[1].settings};
    said.running = VmGuarded::Running{id(1), Incarnation(1)};
    for (int i = 33; i <= static_cast<int>(members_max); ++i) {
        state.members.push_back(largest_member(64000 + i));
        said.settings.allowed.push_back(id(i));
    }
    CHECK((wire::decode_state(wire::encode(state)) == state));
    state.level = 1;
    CHECK_FALSE(wire::decode_state(wire::encode(state)).has_value());

    Bytes bytes = wire::encode(entry(said));
    CHECK(bytes.size() <= wire::entry_bytes_max);
    CHECK(wire::level_of_entry(bytes) == 2);
    CHECK(wire::decode_entry(bytes).has_value());
    bytes[0] = std::byte{wire::entry_version + 1};
    CHECK_FALSE(wire::decode_entry(bytes).has_value());
}

TEST_CASE("cluster codec: detour_over makes an entry of level 5, and is part of the state") {
    RecoveryPolicy policy{.mend_bonds = true};
    CHECK(wire::level_of_entry(wire::encode(entry(RecoveryPolicySet{policy}))) == 4);
    ClusterState state = cluster_of(3, 5).state;
    policy.detour_over = {state.paths.front().name};
    const Bytes bytes = wire::encode(entry(RecoveryPolicySet{policy}));
    CHECK(wire::level_of_entry(bytes) == 5);
    CHECK((wire::decode_entry(bytes) == entry(RecoveryPolicySet{policy})));
    state.recovery = policy;
    CHECK((wire::decode_state(wire::encode(state)) == state));
}

TEST_CASE("cluster codec: the largest entry fits the ledger") {
    std::size_t largest = 0;
    for (const ClusterEntry& said : one_of_each()) {
        largest = std::max(largest, wire::encode(said).size());
    }
    CHECK(largest == 994);
    CHECK(largest <= wire::entry_bytes_max);
    CHECK(wire::entry_bytes_max <= ledger::command_bytes_max);
}

TEST_CASE("cluster codec: times of a state that nobody could wait by are none") {
    struct Row {
        const char* why;
        void (*change)(ClusterState&);
    };
    const Row rows[] = {
        {"no lease", [](ClusterState& state) { state.timing.lease = 0ns; }},
        {"a lease of days", [](ClusterState& state) { state.timing.lease = 48h; }},
        {"a margin without end",
         [](ClusterState& state) { state.timing.margin = Duration::max(); }},
        {"a watchdog that fires before", [](ClusterState& state) { state.timing.watchdog = -1s; }},
        {"set by an entry that is to come",
         [](ClusterState& state) { state.timing_index = state.index + 1; }},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        ClusterState state = cluster_of(3).state;
        row.change(state);
        CHECK_FALSE(wire::decode_state(wire::encode(state)).has_value());
    }
}

TEST_CASE("cluster codec: states there and back") {
    for (const ClusterState& state :
         {ClusterState{}, full_state(), newest_state(), state_of_level_3()}) {
        const Bytes bytes = wire::encode(state);
        const auto again = wire::decode_state(bytes);
        REQUIRE(again.has_value());
        CHECK(*again == state);
    }
    for (Level level = 0; level <= supported_level; ++level) {
        const ClusterState state = cluster_of(3, level).state;
        CHECK(wire::decode_state(wire::encode(state)) == state);
        try_truncations(wire::encode(state), wire::decode_state);
    }
}

TEST_CASE("cluster codec: what is longer, or out of its words, has no form") {
    const auto refused = [](const ClusterEntry& said) {
        const auto read = wire::decode_entry(wire::encode(said));
        return read != said;
    };
    CHECK(refused(entry(Founded{std::string(name_bytes_max + 1, 'n'), {}, {}})));
    CHECK(refused(entry(Founded{std::string(300, 'n'), {}, {}})));
    CHECK(refused(entry(VoteSet{id(1), static_cast<Vote>(2)})));
    CHECK(refused(entry(ArmedSet{static_cast<Armed>(2)})));
    AgreedPath settings = path("a", "b");
    settings.kind = static_cast<PathKind>(4);
    CHECK(refused(entry(PathSet{path_id(0), settings})));
    AgreedMember member = largest_member(2);
    member.addresses.push_back({path_id(0), "a"});
    CHECK(refused(entry(Invited{member})));
    SelfFencingSet set{id(1), Incarnation(1), 1, watchdog(0)};
    set.watchdog.kind = static_cast<WatchdogKind>(watchdog_kinds);
    CHECK(refused(entry(set)));
    set.watchdog = {.trusted = static_cast<Trusted>(2)};
    CHECK(refused(entry(set)));
    ClusterState state = full_state();
    state.members[0].condemnation->receipt = static_cast<Receipt>(receipts);
    CHECK(wire::decode_state(wire::encode(state)) != state);

    Bytes bytes = wire::encode(entry(ArmedSet{}));
    bytes[0] = std::byte{wire::entry_version + 1};
    CHECK_FALSE(wire::decode_entry(bytes).has_value());
    bytes[0] = std::byte{wire::entry_version + supported_level + 1};
    CHECK_FALSE(wire::decode_entry(bytes).has_value());
    CHECK(wire::level_of_entry(bytes) == Level{supported_level + 1});
    bytes[0] = std::byte{wire::entry_version};
    bytes[1] = static_cast<std::byte>(std::variant_size_v<EntryVariant>);
    CHECK_FALSE(wire::decode_entry(bytes).has_value());
}

TEST_CASE("cluster codec: a state that no rules can have made is refused") {
    struct Row {
        const char* why;
        void (*change)(ClusterState&);
        bool sound;
    };
    const Row rows[] = {
        {"as it is", [](ClusterState&) {}, true},
        {"a VM twice", [](auto& s) { s.vms.list[1] = s.vms.list[0]; }, false},
        {"a VM without its XML", [](auto& s) { s.vms.list[0].settings.definition = {}; }, false},
        {"a failure before all time", [](auto& s) { s.vms.list[0].failures[0].wall_seconds = -1; },
         false},
        {"two members of one id", [](auto& s) { s.members[1].id = s.members[0].id; }, false},
        {"members in another order", [](auto& s) { std::swap(s.members[0], s.members[1]); }, false},
        {"nobody as a member", [](auto& s) { s.members[0].id = no_member_id; }, false},
        {"the newest id", [](auto& s) { s.newest_id = id(3); }, true},
        {"an id above the newest", [](auto& s) { s.newest_id = id(2); }, false},
        {"a path that is not there", [](auto& s) { s.paths.pop_back(); }, false},
        {"a path twice",
         [](auto& s) { s.members[0].addresses[1].path = s.members[0].addresses[0].path; }, false},
        {"paths in another order",
         [](auto& s) {
             auto& on = s.members[0].addresses;
             std::swap(on[0], on[1]);
         },
         false},
        {"a key waits", [](auto& s) { s.key_waiting = KeyNumber{2}; }, true},
        {"the one that signs waits", [](auto& s) { s.key_waiting = KeyNumber{1}; }, false},
        {"a key waits that is not there", [](auto& s) { s.key_waiting = KeyNumber{3}; }, false},
        {"a key waits alone",
         [](auto& s) {
             s.keys.pop_back();
             s.key_waiting = KeyNumber{1};
         },
         false},
    };
    for (const Row& row : rows) {
        CAPTURE(row.why);
        ClusterState state = cluster_of(3).state;
        state.keys.push_back(key(2));
        state.vms = guarded_vms();
        row.change(state);
        CHECK(wire::decode_state(wire::encode(state)).has_value() == row.sound);
    }
}

TEST_CASE("cluster codec: damaged bytes are refused, or have one form") {
    const std::vector<ClusterEntry> entries = one_of_each();
    ClusterState agreed = cluster_of(4).state;
    agreed.members[2].self_fencing = SelfFencing{watchdog(1), Duration(5)};
    agreed.members[3].condemnation = {.index = 7, .testifiers = all_testifiers(), .user = "p"};
    const Bytes state = wire::encode(agreed);
    Random random(1);
    int taken = 0;
    for (int i = 0; i < 50'000; ++i) {
        const std::size_t which = random.next() % entries.size();
        const Bytes bytes = mutated(wire::encode(entries[which]), random);
        if (const auto read = wire::decode_entry(bytes)) {
            ++taken;
            REQUIRE(wire::encode(*read) == bytes);
        }
        const Bytes snapshot = mutated(state, random);
        if (const auto read = wire::decode_state(snapshot)) {
            ++taken;
            REQUIRE(wire::encode(*read) == snapshot);
        }
    }
    CHECK(taken > 1000);
}

}  // namespace inquest::test::cluster_codec_test
