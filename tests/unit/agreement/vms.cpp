// Guarded VMs between the members: how one comes to be guarded, to whom the coordinator gives it,
// and what a loss makes of that.
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "tests/unit/agreement/armed.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::test::vms_test {
namespace {

constexpr VmUuid web{std::byte{1}};

/// Every member enforces, and has a guard that says each second what there is.
class VmWorld : public ArmedWorld {
 public:
    VmWorld() {
        for (int number = 1; number <= 3; ++number) {
            const Watchdog card{WatchdogKind::hardware, Trusted::yes, 10s};
            const SelfFencingSet settings{id(number), Incarnation(1), state(number).timing_index,
                                          card};
            REQUIRE(fate(ask(id(number), settings)) == "accepted");
        }
    }

    /// The guards look each half second; `done` is asked in between.
    template <typename Done>
    bool guards_until(Duration longest, const Done& done) {
        for (const Instant end = now() + longest; now() < end && !done();) {
            for (const MemberId member : running()) {
                placement::HypervisorStatus seen{
                    .ready = true, .memory = {free_mib, free_mib}, .vcpus = 4};
                const GuardedVm* vm = state(member.value).vms.vm(web);
                if (vm != nullptr && vm->owner && vm->owner->member == member) seen.running = {web};
                see(member, seen);
            }
            run_until(500ms, done);
        }
        return done();
    }

    /// As whoever is asked for `inquest vm guard` does: one sentence after the other.
    void guard(MemberId asked, const std::string& xml) {
        VmGuarded wanted{web, "web", {}};
        wanted.settings.memory_mib = 1024;
        wanted.settings.vcpus = 1;
        wanted.settings.definition = VmDefinition(xml);
        for (bool guarded = false; !guarded;) {
            const auto next = next_to_guard(state(asked.value).vms, wanted);
            guarded = std::holds_alternative<VmGuarded>(next);
            ClusterEntry::Body body;
            std::visit([&](const auto& said) { body = said; }, next);
            REQUIRE(fate(ask(asked, std::move(body))) == "accepted");
        }
        REQUIRE(fate(ask(asked, VmTargetSet{web, TargetRole::running})) == "accepted");
    }

    /// As the coordinator knows it; nobody: nobody owns it, or nobody coordinates.
    MemberId owner() const {
        const MemberId leads = coordinator();
        const GuardedVm* vm = leads == no_member_id ? nullptr : state(leads.value).vms.vm(web);
        return vm != nullptr && vm->owner ? vm->owner->member : no_member_id;
    }
    std::uint64_t epoch() const { return state(coordinator().value).vms.vm(web)->epoch; }

    std::uint32_t free_mib = 4096;
};

}  // namespace

TEST_CASE("agreement: a VM is guarded, with a long XML, and belongs to somebody soon") {
    VmWorld world;
    const std::string xml(5 * definition_part_bytes_max + 7, 'x');
    world.guard(world.follower(), xml);
    CHECK(world.owner() == no_member_id);
    CHECK(world.guards_until(5s, [&] { return world.owner() != no_member_id; }));
    world.run(1s);
    for (int number = 1; number <= 3; ++number) {
        CHECK(world.state(number).vms.vm(web)->settings.definition.text() == xml);
        CHECK(world.state(number).vms.partial.empty());
        CHECK(world.member(number).vm_hosts().size() == 3);
    }
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: a lost owner's VM is given away once, and not before a proof") {
    VmWorld world;
    world.guard(world.coordinator(), "<domain/>");
    REQUIRE(world.guards_until(5s, [&] { return world.owner() != no_member_id; }));
    const MemberId lost = world.owner();
    world.crash(lost);
    const auto is_condemned = [&] {
        const MemberId leads = world.coordinator();
        if (leads == no_member_id) return false;
        world.move(leads, world.missed({lost}));
        return world.state(leads.value).member(lost)->condemnation.has_value();
    };
    REQUIRE(world.guards_until(15s, is_condemned));
    CHECK_FALSE(world.guards_until(5s, [&] { return world.owner() != lost; }));
    const std::uint64_t condemnation = world.condemnation(lost).index;
    REQUIRE(world.fate(world.ask(world.coordinator(), ConfirmedOff{lost, condemnation, "root"})) ==
            "accepted");
    CHECK(world.guards_until(2s, [&] { return world.owner() != lost; }));
    CHECK(world.owner() != no_member_id);
    CHECK(world.epoch() == 2);
    world.guards_until(5s, [] { return false; });
    CHECK(world.epoch() == 2);
    CHECK(world.fault() == "");
}

TEST_CASE("agreement: nobody is given a VM whose guard is silent, or who has no room") {
    VmWorld world;
    world.free_mib = 1023;
    world.guard(world.coordinator(), "<domain/>");
    CHECK_FALSE(world.guards_until(5s, [&] { return world.owner() != no_member_id; }));
    world.free_mib = 1024;
    CHECK(world.guards_until(5s, [&] { return world.owner() != no_member_id; }));
    const MemberId owner = world.owner();
    const VmReleased released{web, owner, Incarnation(1), 1};
    world.run(placement::report_age_max + 2s);
    for (const placement::Host& host : world.member(1).vm_hosts())
        CHECK_FALSE(host.resources.ready);
    REQUIRE(world.fate(world.ask(owner, released)) == "accepted");
    world.run(5s);
    CHECK(world.owner() == no_member_id);
    CHECK(world.guards_until(5s, [&] { return world.owner() != no_member_id; }));
    CHECK(world.epoch() == 2);
}

}  // namespace inquest::test::vms_test
