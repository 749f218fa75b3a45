// When an entry of the ledger is accepted, and what it makes of the state: one table for each.
#include "heartbeat/core/cluster/cluster_rules.hpp"

#include "tests/unit/core/cluster/cluster_states.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::test::cluster_rules_test {

namespace {

using Refusal = EntryRefusal;

/// An entry that a state of three members meets.
struct Row {
    const char* why;
    ClusterEntry::Body body;
    Refusal expect;
};

void check_rows(const std::vector<Row>& rows, const Told& before) {
    for (const Row& row : rows) {
        CAPTURE(row.why);
        Told told = before;
        CHECK(word(told.tell(row.body)) == word(row.expect));
        ClusterState state = told.state;
        state.index = before.state.index;
        state.hash = before.state.hash;
        CHECK((state == before.state) == (row.expect != Refusal::none));
    }
}

template <typename Change>
AgreedMember changed(AgreedMember member, Change change) {
    change(member);
    return member;
}

AgreedMember called(int number, std::string name) {
    AgreedMember member = newcomer(number);
    member.name = std::move(name);
    return member;
}

}  // namespace

TEST_CASE("cluster rules: a cluster is founded once, and everything else comes after it") {
    Told told;
    CHECK(told.tell(ArmedSet{Armed::yes}) == Refusal::not_founded);
    CHECK(told.tell(Founded{"", {}, {}}) == Refusal::malformed);
    CHECK(told.tell(Founded{std::string(name_bytes_max + 1, 'a'), {}, {}}) == Refusal::malformed);
    CHECK_FALSE(told.state.founded());
    told.accept(Founded{std::string(name_bytes_max, 'a'), {std::byte{9}}, Timing::fast()});
    CHECK(told.state.founded());
    CHECK(told.state.uuid[0] == std::byte{9});
    CHECK(told.state.timing == Timing::fast());
    CHECK(told.state.armed == Armed::no);
    CHECK(told.tell(Founded{"lab", {}, {}}) == Refusal::founded_already);
}

TEST_CASE("cluster rules: paths") {
    AgreedPath off = path("a", "sw-a");
    off.admin = Switched::off;
    AgreedPath deaf = path("c", "sw-c");
    deaf.port = 0;
    AgreedPath card = path("c", "sw-c");
    card.kind = PathKind::rdma;
    const std::string longest(name_bytes_max, 'p');
    check_rows(
        {
            {"at the end", PathSet{path_id(2), path("c", "sw-c")}, Refusal::none},
            {"the longest name", PathSet{path_id(2), path(longest, "sw-c")}, Refusal::none},
            {"longer", PathSet{path_id(2), path(longest + "p", "sw-c")}, Refusal::malformed},
            {"no name", PathSet{path_id(2), path("", "sw-c")}, Refusal::malformed},
            {"the longest fate", PathSet{path_id(2), path("c", longest)}, Refusal::none},
            {"longer", PathSet{path_id(2), path("c", longest + "p")}, Refusal::malformed},
            {"no fate", PathSet{path_id(2), path("c", "")}, Refusal::malformed},
            {"no port", PathSet{path_id(2), deaf}, Refusal::malformed},
            {"a gap before it", PathSet{path_id(3), path("c", "sw-c")}, Refusal::no_path},
            {"a name twice", PathSet{path_id(2), path("a", "sw-c")}, Refusal::invalid_state},
            {"over RDMA", PathSet{path_id(2), card}, Refusal::none},
            {"another fate", PathSet{path_id(0), path("a", "sw-x")}, Refusal::none},
            {"switched off, one is left", PathSet{path_id(0), off}, Refusal::none},
            {"as it is", PathSet{path_id(0), path("a", "sw-a")}, Refusal::already},
            {"another name", PathSet{path_id(0), path("c", "sw-a")}, Refusal::kind_fixed},
        },
        cluster_of(3));

    Told told = cluster_of(3);
    told.accept(PathSet{path_id(0), off});
    AgreedPath last = path("b", "sw-b");
    last.admin = Switched::off;
    CHECK(told.tell(PathSet{path_id(1), last}) == Refusal::invalid_state);
}

TEST_CASE("cluster rules: so many paths and no more") {
    Told told = cluster_of(1);
    for (int number = 2; number < static_cast<int>(paths_max); ++number) {
        const std::string letter(1, static_cast<char>('a' + number));
        told.accept(PathSet{path_id(number), path(letter, "sw-" + letter)});
    }
    CHECK(told.state.paths.size() == paths_max);
    CHECK(told.tell(PathSet{path_id(paths_max), path("z", "sw-z")}) == Refusal::no_room);
}

TEST_CASE("cluster rules: timings keep their relations") {
    Timing edge;
    edge.path_limit = limit_intervals_min * edge.beat_interval;
    Timing below = edge;
    below.path_limit -= Duration(1);
    const Duration most = Duration::max();
    const Duration least = Duration::min();
    check_rows(
        {
            {"another profile", TimingSet{Timing::fast()}, Refusal::none},
            {"as they are", TimingSet{Timing{}}, Refusal::already},
            {"three intervals", TimingSet{edge}, Refusal::none},
            {"less than three", TimingSet{below}, Refusal::invalid_state},
            {"nothing but zeros", TimingSet{{0ms, 0ms, 0ms, 0ms}}, Refusal::invalid_state},
            {"so long that sums overflow", TimingSet{{most, most, most, most}},
             Refusal::invalid_state},
            {"so negative", TimingSet{{least, least, least, least}}, Refusal::invalid_state},
        },
        cluster_of(3));
}

TEST_CASE("cluster rules: a large cluster needs a longer lease, since its grants take turns") {
    Told told = cluster_of(64);
    Timing hasty = told.state.timing;
    hasty.lease = 49 * hasty.beat_interval;
    CHECK(told.tell(TimingSet{hasty}) == Refusal::invalid_state);
    hasty.lease += hasty.beat_interval;
    told.accept(TimingSet{hasty});
}

TEST_CASE("cluster rules: invitations") {
    const auto with = [](auto change) { return Invited{changed(newcomer(4), change)}; };
    const std::string longest(address_bytes_max, '1');
    check_rows(
        {
            {"the next one", Invited{newcomer(4)}, Refusal::none},
            {"a witness", Invited{new_witness(4)}, Refusal::none},
            {"an id that is in use", Invited{newcomer(3)}, Refusal::id_taken},
            {"an id that comes later", Invited{newcomer(5)}, Refusal::id_taken},
            {"nobody", Invited{newcomer(0)}, Refusal::id_taken},
            {"a name that is in use", Invited{called(4, "n3")}, Refusal::name_taken},
            {"no name", Invited{called(4, "")}, Refusal::malformed},
            {"the longest name", Invited{called(4, std::string(name_bytes_max, 'n'))},
             Refusal::none},
            {"longer", Invited{called(4, std::string(name_bytes_max + 1, 'n'))},
             Refusal::malformed},
            {"no such name can be", Invited{called(4, "N 4")}, Refusal::invalid_state},
            {"a word of commands", Invited{called(4, "coordinator")}, Refusal::invalid_state},
            {"a vote beforehand", with([](auto& m) { m.votes = Vote::yes; }), Refusal::malformed},
            {"joined beforehand",
             with([](auto& m) { m.join_state = AgreedMember::JoinState::joined; }),
             Refusal::malformed},
            {"a boot beforehand", with([](auto& m) { m.boot_tag = 1; }), Refusal::malformed},
            {"a floor", with([](auto& m) { m.incarnation = Incarnation(7); }), Refusal::none},
            {"on no path", with([](auto& m) { m.addresses.clear(); }), Refusal::invalid_state},
            {"on one of two", with([](auto& m) { m.addresses.pop_back(); }), Refusal::none},
            {"a path that is not there", with([](auto& m) { m.addresses[1].path = path_id(2); }),
             Refusal::no_path},
            {"a path twice", with([](auto& m) { m.addresses[1].path = path_id(0); }),
             Refusal::malformed},
            {"paths in another order",
             with([](auto& m) { std::swap(m.addresses[0], m.addresses[1]); }), Refusal::malformed},
            {"no address", with([](auto& m) { m.addresses[0].address = ""; }), Refusal::malformed},
            {"the longest address", with([&](auto& m) { m.addresses[0].address = longest; }),
             Refusal::none},
            {"longer", with([&](auto& m) { m.addresses[0].address = longest + "1"; }),
             Refusal::malformed},
            {"an address that is in use",
             with([](auto& m) { m.addresses[0].address = "192.0.2.2"; }), Refusal::address_taken},
            {"the same address on another path",
             with([](auto& m) { m.addresses[1].address = "192.0.2.2"; }), Refusal::none},
            {"a witness that must not vote",
             Invited{changed(new_witness(4), [](auto& m) { m.may_vote = Vote::no; })},
             Refusal::invalid_state},
        },
        cluster_of(3));
}

TEST_CASE("cluster rules: on a link two nodes may call their interfaces alike") {
    Told told = cluster_of(3);
    AgreedPath leg = path("leg-b", "sw-c");
    leg.kind = PathKind::l2;
    told.accept(PathSet{path_id(2), leg});
    for (const std::uint16_t number : {std::uint16_t{4}, std::uint16_t{5}}) {
        AgreedMember member = newcomer(number);
        member.addresses.push_back({path_id(2), "dev:eth1"});
        CHECK(told.tell(Invited{member}) == Refusal::none);
    }
}

TEST_CASE("cluster rules: an invitation that nobody has used is replaced by a new one") {
    Told told = cluster_of(3);
    told.accept(Invited{newcomer(4)});
    const auto again = [](auto change) {
        AgreedMember member = newcomer(4);
        member.invitation = secret_of(9);
        return reinvited(changed(member, change));
    };
    const auto nothing = [](auto&) {};
    check_rows(
        {
            {"another secret", again(nothing), Refusal::none},
            {"another address", again([](auto& m) { m.addresses[0].address = "192.0.2.99"; }),
             Refusal::none},
            {"another role", again([](auto& m) { m.role = Role::witness; }), Refusal::none},
            {"an address of another", again([](auto& m) { m.addresses = newcomer(2).addresses; }),
             Refusal::address_taken},
            {"nobody of that id", again([](auto& m) { m.id = id(5); }), Refusal::no_member},
            {"one who has joined", again([](auto& m) { m.id = id(2); }), Refusal::joined_already},
        },
        told);
    told.accept(again(nothing));
    CHECK(told.state.members.size() == 4);
    CHECK(told.tell(Joined{id(4), secret_of(4)}) == Refusal::wrong_invitation);
    told.accept(Joined{id(4), secret_of(9)});
    CHECK(told.tell(again(nothing)) == Refusal::joined_already);
}

TEST_CASE("cluster rules: so many members and no more, and no id comes back") {
    Told told = cluster_of(64);
    CHECK(told.tell(Invited{newcomer(65)}) == Refusal::no_room);
    told.accept(Removed{id(64), key(200)});
    CHECK(told.tell(Invited{newcomer(64)}) == Refusal::id_taken);
    told.accept(Invited{called(65, "n64")});
    CHECK(told.state.member("n64")->id == id(65));

    told.accept(Removed{id(65), key(201)});
    told.state.newest_id = MemberId(0xfffe);
    AgreedMember last = newcomer(100);
    last.id = MemberId(0xffff);
    told.accept(Invited{last});
    told.accept(Removed{last.id, key(203)});
    CHECK(told.tell(Invited{newcomer(101)}) == Refusal::no_room);
    last.id = no_member_id;
    CHECK(told.tell(Invited{last}) == Refusal::no_room);
}

TEST_CASE("cluster rules: joining, once, with the secret that was given out") {
    Told told = cluster_of(3);
    told.accept(Invited{newcomer(4)});
    CHECK(told.tell(Joined{id(4), secret_of(5)}) == Refusal::wrong_invitation);
    CHECK(told.tell(Joined{id(5), secret_of(5)}) == Refusal::no_member);
    CHECK(told.state.member(id(4))->join_state == AgreedMember::JoinState::invited);
    told.accept(Joined{id(4), secret_of(4)});
    CHECK(told.state.member(id(4))->join_state == AgreedMember::JoinState::joined);
    CHECK(told.tell(Joined{id(4), secret_of(4)}) == Refusal::joined_already);
    CHECK(told.tell(Joined{id(4), secret_of(5)}) == Refusal::joined_already);
}

TEST_CASE("cluster rules: votes") {
    Told told = cluster_of(6);
    AgreedMember silent = newcomer(7);
    silent.may_vote = Vote::no;
    told.accept(Invited{silent});
    told.accept(Joined{id(7), secret_of(7)});
    told.accept(Invited{newcomer(8)});
    CHECK(told.tell(VoteSet{id(6), Vote::yes}) == Refusal::no_room);
    told.accept(VoteSet{id(5), Vote::no});
    check_rows(
        {
            {"one of the joined", VoteSet{id(6), Vote::yes}, Refusal::none},
            {"back again", VoteSet{id(5), Vote::yes}, Refusal::none},
            {"it votes", VoteSet{id(4), Vote::yes}, Refusal::already},
            {"it votes not", VoteSet{id(5), Vote::no}, Refusal::already},
            {"it never may", VoteSet{id(7), Vote::yes}, Refusal::invalid_state},
            {"it has not joined", VoteSet{id(8), Vote::yes}, Refusal::invalid_state},
            {"there is none", VoteSet{id(9), Vote::yes}, Refusal::no_member},
        },
        told);
    Told alone = cluster_of(2);
    alone.accept(VoteSet{id(1), Vote::no});
    CHECK(alone.tell(VoteSet{id(2), Vote::no}) == Refusal::last_member);
}

TEST_CASE("cluster rules: removed members are remembered, the last vote stays") {
    Told told = cluster_of(3);
    CHECK(told.tell(Removed{id(4), key(200)}) == Refusal::no_member);
    told.accept(Removed{id(2), key(200)});
    CHECK(told.state.member(id(2)) == nullptr);
    REQUIRE(told.state.tombstone(id(2)) != nullptr);
    CHECK(*told.state.tombstone(id(2)) == Tombstone{id(2), "n2", told.state.index});
    CHECK(told.tell(Removed{id(2), key(200)}) == Refusal::no_member);

    told.accept(VoteSet{id(3), Vote::no});
    CHECK(told.tell(Removed{id(1), key(200)}) == Refusal::last_member);
    told.accept(Removed{id(3), key(201)});
    CHECK(told.tell(Removed{id(1), key(202)}) == Refusal::last_member);
    CHECK(told.state.tombstone(id(1)) == nullptr);
}

TEST_CASE("cluster rules: of the removed, the newest are remembered") {
    Told told = cluster_of(1);
    const int many = static_cast<int>(tombstones_max) + 1;
    for (int number = 2; number <= many + 1; ++number) {
        AgreedMember member = called(number, "again");
        member.addresses = {{path_id(0), "192.0.2.2"}};
        told.accept(Invited{member});
        told.accept(Removed{id(number), key(200 + number % 2)});
    }
    CHECK(told.state.tombstones.size() == tombstones_max);
    CHECK(told.state.tombstone(id(2)) == nullptr);
    CHECK(told.state.tombstone(id(3)) != nullptr);
    CHECK(told.state.tombstones.back().id == id(many + 1));
}

TEST_CASE("cluster rules: a key is added, takes over, and only the next one ends the one before") {
    Told told = cluster_of(1);
    const auto numbers = [&] {
        std::vector<int> found;
        for (const AgreedKey& known : told.state.keys) found.push_back(known.number.value);
        return found;
    };
    CHECK(numbers() == std::vector{1});
    CHECK(told.state.key_waiting == KeyNumber{});
    CHECK(told.tell(KeyTakesOver{KeyNumber{1}}) == Refusal::already);
    CHECK(told.tell(KeyTakesOver{KeyNumber{2}}) == Refusal::no_key);
    CHECK(told.tell(KeyTakesOver{KeyNumber{0}}) == Refusal::no_key);
    CHECK(told.tell(KeyAdded{key(0)}) == Refusal::malformed);
    CHECK(told.tell(KeyAdded{key(1)}) == Refusal::key_taken);
    AgreedKey same = key(1);
    same.number = KeyNumber{2};
    CHECK(told.tell(KeyAdded{same}) == Refusal::key_taken);

    told.accept(KeyAdded{key(2)});
    CHECK(numbers() == std::vector{1, 2});
    CHECK(told.state.key_waiting == KeyNumber{2});
    CHECK(told.tell(KeyAdded{key(3)}) == Refusal::key_in_use);
    CHECK(told.tell(KeyTakesOver{KeyNumber{3}}) == Refusal::no_key);
    told.accept(KeyTakesOver{KeyNumber{2}});
    CHECK(numbers() == std::vector{2, 1});
    CHECK(told.state.key_waiting == KeyNumber{});
    CHECK(told.tell(KeyTakesOver{KeyNumber{2}}) == Refusal::already);

    told.accept(KeyAdded{key(3)});
    CHECK(numbers() == std::vector{2, 3});
}

TEST_CASE("cluster rules: a removal brings the next key, in the place of one that still waits") {
    check_rows(
        {
            {"a key that signs", Removed{id(3), key(1)}, Refusal::key_taken},
            {"no key", Removed{id(3), key(0)}, Refusal::malformed},
            {"a new one", Removed{id(3), key(2)}, Refusal::none},
        },
        cluster_of(3));
    Told told = cluster_of(3);
    told.accept(KeyAdded{key(2)});
    CHECK(told.tell(Removed{id(3), key(2)}) == Refusal::key_taken);
    told.accept(Removed{id(3), key(3)});
    CHECK(told.state.key_waiting == KeyNumber{3});
    CHECK(told.tell(KeyTakesOver{KeyNumber{2}}) == Refusal::no_key);
    told.accept(KeyTakesOver{KeyNumber{3}});
    CHECK(told.state.keys.front().number == KeyNumber{3});
}

TEST_CASE("cluster rules: a key takes over only where there is one") {
    Told told;
    told.accept(Founded{"lab", {}, {}});
    CHECK(told.tell(KeyTakesOver{KeyNumber{1}}) == Refusal::no_key);
}

TEST_CASE("cluster rules: arming and maintenance") {
    check_rows(
        {
            {"armed", ArmedSet{Armed::yes}, Refusal::none},
            {"not armed, as it is", ArmedSet{Armed::no}, Refusal::already},
            {"maintenance", MaintenanceSet{id(2), Maintenance::on}, Refusal::none},
            {"none, as it is", MaintenanceSet{id(2), Maintenance::off}, Refusal::already},
            {"of nobody", MaintenanceSet{id(9), Maintenance::on}, Refusal::no_member},
        },
        cluster_of(3));
    Told told = cluster_of(2);
    told.accept(ArmedSet{Armed::yes});
    told.accept(MaintenanceSet{id(2), Maintenance::on});
    CHECK(told.state.armed == Armed::yes);
    CHECK(told.state.member(id(2))->maintenance == Maintenance::on);
    told.accept(ArmedSet{Armed::no});
    told.accept(MaintenanceSet{id(2), Maintenance::off});
}

TEST_CASE("cluster rules: incarnations rise, and one belongs to one boot") {
    Told told = cluster_of(2);
    AgreedMember member = newcomer(3);
    member.incarnation = Incarnation(7);
    told.accept(Invited{member});
    const auto begun = [](int number, std::uint32_t boot) {
        return IncarnationBegun{id(3), Incarnation(static_cast<std::uint32_t>(number)), boot};
    };
    check_rows(
        {
            {"below the floor", begun(6, 50), Refusal::old_incarnation},
            {"at the floor", begun(7, 50), Refusal::old_incarnation},
            {"above the floor", begun(8, 50), Refusal::none},
            {"none", begun(0, 50), Refusal::malformed},
            {"no boot", begun(8, 0), Refusal::malformed},
            {"nobody's", IncarnationBegun{id(9), Incarnation(8), 50}, Refusal::no_member},
        },
        told);
    told.accept(begun(8, 50));
    check_rows(
        {
            {"the same boot again", begun(8, 50), Refusal::already},
            {"another boot with its number", begun(8, 51), Refusal::other_boot},
            {"an older one", begun(7, 51), Refusal::old_incarnation},
            {"the next one", begun(9, 51), Refusal::none},
        },
        told);
}

}  // namespace inquest::test::cluster_rules_test
