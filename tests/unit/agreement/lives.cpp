// Many lives of a cluster under random trouble: whatever is asked is done once or never, and all
// members agree on it, all along and in the end.
#include "tests/unit/lives.hpp"

#include "heartbeat/agreement/self_reports.hpp"
#include "tests/unit/agreement/world.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace inquest::test::lives_test {

using namespace agreement;

namespace {

struct Life {
    std::string fault;  ///< the first thing that went wrong; empty: nothing
    std::uint64_t handled = 0;
    std::uint64_t refused = 0;
    std::uint64_t expired = 0;
    std::uint64_t members = 0;
    std::uint64_t terms = 0;
    std::uint64_t snapshots = 0;
    std::uint64_t shut_out = 0;
    std::uint64_t steps = 0;
    std::uint64_t condemned = 0;
    std::uint64_t acquitted = 0;
    std::uint64_t self_fencing_said = 0;
    std::uint64_t proven = 0;
};

class Trouble {
 public:
    explicit Trouble(std::uint64_t seed) : random_(seed), world_(seed, settings(seed)) {}

    Life live() {
        world_.grow_to(3);
        if (draw(4) > 0) be_armed();
        for (int i = 0; i < 60 && world_.fault().empty(); ++i) {
            trouble();
            world_.run(10ms + random_.below(300ms));
        }
        calm();
        judge();
        return life_;
    }

 private:
    static Settings settings(std::uint64_t seed) {
        Settings settings;
        if (seed % 2 == 0) return settings;
        settings.ledger.log_bytes_max = 32 << 10;
        settings.ledger.log_bytes_compact = 4 << 10;
        settings.ledger.kept_entries = 4;
        settings.ledger.chunk_bytes_max = 500;
        return settings;
    }

    std::uint64_t draw(std::uint64_t below) { return random_.next() % below; }

    void be_armed() {
        world_.ask(world_.coordinator(), ArmedSet{Armed::yes});
        world_.ask(world_.coordinator(), TimingSet{Timing::fast()});
        for (int number = 1; number <= 3; ++number)
            world_.ask(world_.coordinator(), IncarnationBegun{id(number), Incarnation(1), 1});
    }

    MemberId anybody() {
        const std::vector<MemberId> known = known_members();
        return known[draw(known.size())];
    }

    /// All that were ever there and were not told that they are removed.
    std::vector<MemberId> known_members() const {
        std::vector<MemberId> known;
        for (int number = 1; number <= newest_; ++number) {
            if (world_.knows(id(number)) && world_.heard(number).dismissed == 0)
                known.push_back(id(number));
        }
        return known;
    }

    void trouble() {
        if (world_.coordinator() != no_member_id) {
            const ClusterState& state = world_.state(world_.coordinator().value);
            for (const AgreedMember& member : state.members)
                newest_ = std::max<int>(newest_, world_.knows(member.id) ? member.id.value : 0);
        }
        world_.weather.loss_percent = static_cast<int>(draw(25));
        world_.weather.repeat_percent = static_cast<int>(draw(25));
        world_.weather.delay_max = Duration(1ms) + random_.below(100ms);
        world_.weather.write_max = Duration(1ms) + random_.below(50ms);
        switch (draw(18)) {
            case 0: return crash(anybody());
            case 1:
            case 2: return start_all();
            case 3: return cut();
            case 4: return world_.heal();
            case 5: return freeze(anybody());
            case 6: return again();
            case 16: return say_self_fencing(anybody());
            case 7:
            case 8: return miss(anybody());
            case 9: return hear(anybody());
            case 17: return wait_long();
            default: return ask();
        }
    }

    void crash(MemberId member) {
        if (world_.runs(member)) world_.crash(member);
    }
    void start_all() {
        for (const MemberId member : known_members()) world_.start(member);
    }
    void cut() {
        const MemberId from = anybody();
        const MemberId to = anybody();
        world_.cut(from, to);
    }
    void freeze(MemberId member) {
        if (!world_.runs(member)) return;
        using Space = AgreementWorld::Space;
        const bool frozen = world_.member(member.value).is_suspended();
        world_.tell_space(member, frozen ? Space::enough : Space::low);
    }
    /// A member is missed by all that run, or so its observers say; now and then by two at once. It
    /// may be cut off, and somebody may die while it is condemned.
    void miss(MemberId member) {
        std::vector<MemberId> missed{member};
        const MemberId other = anybody();
        if (draw(8) == 0 && other != member) missed.push_back(other);
        std::sort(missed.begin(), missed.end());
        const Proposals proposals = world_.missed(missed);
        if (draw(2) == 0) world_.isolate(member);
        for (const MemberId observer : world_.running()) world_.move(observer, proposals);
        if (draw(2) > 0) return;
        world_.run(random_.below(150ms));
        const MemberId dies = anybody();
        crash(dies);
        world_.run(random_.below(60ms));
        world_.start(dies);
    }
    /// What a daemon says of itself as soon as it may (introduction.hpp).
    void say_self_fencing(MemberId member) {
        if (!world_.runs(member)) return;
        const Agreement& own = world_.member(member.value);
        OwnStatus oneself{.self = member};
        if (const AgreedMember* self = own.state().member(member)) {
            oneself.incarnation = self->incarnation;
            oneself.boot_tag = self->boot_tag;
        }
        oneself.watchdog = Watchdog{WatchdogKind::hardware, Trusted::yes, 5s};
        oneself.guests = draw(2) == 0 ? RunningVms::none : RunningVms::some;
        oneself.durable = own.is_durable();
        const auto owed = next_self_report(own.state(), oneself);
        if (owed && !std::holds_alternative<IncarnationBegun>(*owed)) world_.ask(member, *owed, 5s);
    }
    /// All stopwatches have run out.
    void wait_long() {
        for (const MemberId observer : world_.running()) {
            Proposals proposals;
            for (const KnownCondemnation& known :
                 world_.member(observer.value).ledger_view().condemned) {
                if (known.self_fence_wait)
                    proposals.elapsed.push_back(
                        {known.member, known.index, *known.self_fence_wait});
            }
            world_.move(observer, proposals);
        }
    }
    /// A condemned member is heard.
    void hear(MemberId member) {
        for (const MemberId observer : world_.running()) {
            Proposals proposals;
            for (const KnownCondemnation& known :
                 world_.member(observer.value).ledger_view().condemned) {
                if (known.member == member) proposals.acquit.push_back({member, known.index});
            }
            world_.move(observer, proposals);
        }
    }
    /// The same request, at another member perhaps, however it was answered.
    void again() {
        const std::vector<ClusterEntry> asked = world_.asked();
        if (asked.empty()) return;
        const std::uint64_t which = draw(asked.size());
        world_.ask_again(anybody(), asked[which], 5s);
    }

    void ask() {
        const MemberId at = anybody();
        if (!world_.runs(at) || world_.asked().size() > 60) return;
        const ClusterEntry::Body body = something(at);
        world_.ask(at, body, 1s + random_.below(5s));
    }

    /// One that nobody has seen before: no key ever comes back.
    AgreedKey fresh_key() { return key(++newest_key_); }

    ClusterEntry::Body something(MemberId at) {
        const ClusterState& state = world_.state(at.value);
        const MemberId whom = anybody();
        switch (draw(8)) {
            case 0: return ArmedSet{draw(4) > 0 ? Armed::yes : Armed::no};
            case 1: return KeyAdded{fresh_key()};
            case 2:
                if (state.members.size() > 2) return Removed{whom, fresh_key()};
                [[fallthrough]];
            case 3:
                if (state.founded() && state.members.size() < 6)
                    return Invited{newcomer(state.next_id().value)};
                [[fallthrough]];
            case 4: {
                const auto count = static_cast<std::uint32_t>(1 + draw(9));
                return IncarnationBegun{whom, Incarnation(count), count};
            }
            case 5: return TimingSet{draw(2) == 0 ? Timing{} : Timing::fast()};
            default: return MaintenanceSet{whom, draw(2) == 0 ? Maintenance::on : Maintenance::off};
        }
    }

    /// The trouble ends: everything must be done within a bound.
    void calm() {
        world_.weather = {};
        world_.heal();
        for (int round = 0; round < 2; ++round) {
            start_all();
            for (const MemberId member : world_.running())
                world_.tell_space(member, AgreementWorld::Space::enough);
            if (world_.run_until(10s, [&] { return world_.coordinator() != no_member_id; }))
                remedy();
            const bool settled = world_.run_until(40s, [&] { return world_.all_settled(); });
            if (!settled && round == 1 && world_.fault().empty())
                life_.fault = "it does not settle: " + where_it_stands();
            if (round == 0) world_.run(7s);
        }
    }

    /// What an administrator does about keys that changed while somebody was away: a token for who
    /// has not joined yet; who signs with a key that has gone is removed.
    void remedy() {
        const MemberId leader = world_.coordinator();
        const std::vector<AgreedMember> members = world_.state(leader.value).members;
        for (const AgreedMember& member : members) {
            if (member.join_state == AgreedMember::JoinState::invited) {
                world_.give_token(member.id, leader);
            } else if (world_.is_shut_out(member.id, leader)) {
                ++life_.shut_out;
                world_.ask(leader, Removed{member.id, fresh_key()});
            }
        }
    }

    std::string where_it_stands() const {
        const MemberId leader = world_.coordinator();
        std::string text = "leader " + std::to_string(leader.value) + " unsettled";
        for (const MemberId id : world_.unsettled()) {
            text += " " + std::to_string(id.value);
            if (leader == no_member_id) continue;
            const AgreedMember* member = world_.state(leader.value).member(id);
            if (member->join_state == AgreedMember::JoinState::invited) text += " invited";
            if (member->votes == Vote::yes) text += " votes";
        }
        for (const MemberId id : world_.running()) text += ", " + where_it_stands(id);
        return text;
    }

    /// "2 at 25 of 26 (26 committed) term 4 voters 1 2 3 before 1 2 keys 1 28".
    std::string where_it_stands(MemberId id) const {
        const Agreement& one = world_.member(id.value);
        const ledger::Ledger& ledger = one.ledger();
        std::string text = std::to_string(id.value) + " at " + std::to_string(one.state().index) +
                           " of " + std::to_string(ledger.log().last().value) + " (" +
                           std::to_string(ledger.committed().value) + " committed) term " +
                           std::to_string(ledger.term().value) + " voters";
        for (const MemberId voter : ledger.membership().now.voters)
            text += " " + std::to_string(voter.value);
        text += " before";
        for (const MemberId voter : ledger.membership().before)
            text += " " + std::to_string(voter.value);
        text += " keys";
        for (const AgreedKey& known : one.keys()) text += " " + std::to_string(known.number.value);
        return text;
    }

    void judge() {
        if (!world_.fault().empty()) life_.fault = world_.fault();
        if (!life_.fault.empty()) return;
        const ClusterState& state = world_.state(world_.coordinator().value);
        for (const ClusterEntry& asked : world_.asked()) judge(asked, state);
        life_.members = state.newest_id.value;
        life_.terms = world_.member(world_.coordinator().value).ledger().term().value;
        for (const MemberId member : known_members())
            life_.snapshots += static_cast<std::uint64_t>(world_.heard(member.value).replaced);
        life_.steps = world_.steps();
        for (const agreement::Applied& applied : world_.heard(1).applied) {
            if (applied.outcome != EntryRefusal::none) continue;
            life_.condemned += std::holds_alternative<Condemned>(applied.entry.body) ? 1 : 0;
            life_.acquitted += std::holds_alternative<Acquitted>(applied.entry.body) ? 1 : 0;
            life_.self_fencing_said +=
                std::holds_alternative<SelfFencingSet>(applied.entry.body) ? 1 : 0;
            life_.proven += std::holds_alternative<SelfFenceElapsed>(applied.entry.body) ? 1 : 0;
        }
    }

    /// Nothing waits any more, and what was answered stands in everybody's state.
    void judge(const ClusterEntry& asked, const ClusterState& state) {
        const auto answer = world_.answer(asked.request);
        if (!answer) return;
        switch (answer->stage) {
            case RequestStatus::Stage::waiting: life_.fault = "answered as waiting"; return;
            case RequestStatus::Stage::expired: ++life_.expired; return;
            case RequestStatus::Stage::refused: ++life_.refused; return;
            case RequestStatus::Stage::handled: break;
        }
        ++(answer->outcome == EntryRefusal::none ? life_.handled : life_.refused);
        for (const AgreedMember& member : state.members) {
            const HandledRequest* shown = world_.state(member.id.value).request(asked.request);
            if (shown == nullptr || shown->outcome != answer->outcome)
                life_.fault = "answered as handled, and not so in a member's state";
        }
    }

    Random random_;
    AgreementWorld world_;
    int newest_ = 1;
    int newest_key_ = 1;  ///< the founder's
    Life life_;
};

}  // namespace

TEST_CASE("agreement: whatever happens, requests are done once, and afterwards it goes on") {
    Life all;
    const Lives wanted = lives(1000);
    for (std::uint64_t seed = wanted.first; seed <= wanted.last; ++seed) {
        CAPTURE(seed);
        const Life life = Trouble(seed).live();
        CHECK(life.fault == "");
        all.handled += life.handled;
        all.refused += life.refused;
        all.expired += life.expired;
        all.members += life.members;
        all.terms += life.terms;
        all.snapshots += life.snapshots;
        all.shut_out += life.shut_out;
        all.condemned += life.condemned;
        all.acquitted += life.acquitted;
        all.self_fencing_said += life.self_fencing_said;
        all.proven += life.proven;
    }
    if (wanted.one()) return;
    // These lives have met what they are to show.
    CHECK(all.handled > 5'000);
    CHECK(all.refused > 1'000);
    CHECK(all.expired > 500);
    CHECK(all.members > 4'000);
    CHECK(all.terms > 3'000);
    CHECK(all.snapshots > 200);
    CHECK(all.condemned > 200);
    CHECK(all.acquitted > 30);
    CHECK(all.self_fencing_said > 200);
    CHECK(all.proven > 10);
    // Lost just as a key took over, and away during a removal: rare, and known (README).
    CHECK(all.shut_out < wanted.count() / 20);
}

TEST_CASE("agreement: one seed, one life") {
    const Life once = Trouble(42).live();
    const Life again = Trouble(42).live();
    CHECK(once.steps == again.steps);
    CHECK(once.handled == again.handled);
}

}  // namespace inquest::test::lives_test
