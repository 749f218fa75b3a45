#include "tests/sim/judges/vm_oracle.hpp"

#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/world.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// `receipt-is-true` and `one-owner` still object if the cluster takes such a guest for ended.
bool runs_only_exempt_guests(const Host& machine) {
    const ClusterState& state = machine.scribe().agreement().state();
    const AgreedMember* member = state.member(machine.self());
    if (member == nullptr || member->fence.levels.empty()) return false;
    const auto cuts_power = [&](const FenceLevel& level) {
        return std::ranges::any_of(level, [&](const FenceMethod& part) {
            const FenceDevice* device = state.device(part.device);
            return device != nullptr && device->proves == FenceProof::power;
        });
    };
    const auto keeps_running = [&](const VmUuid& uuid) {
        const GuardedVm* vm = state.vms.vm(uuid);
        return vm != nullptr && vm->settings.on_isolation == OnIsolation::keep_running;
    };
    const Hypervisor& hypervisor = machine.guard()->hypervisor();
    return !hypervisor.has_late_writes() && std::ranges::all_of(member->fence.levels, cuts_power) &&
           std::ranges::all_of(hypervisor.guests(), keeps_running);
}

}  // namespace

/// Guests that go on after a lease are the watchdog's to end, and it keeps its time by itself.
void VmOracle::woke(const World& world, std::size_t host) {
    const Host& machine = world.host(host);
    const auto known = std::find_if(leased_.begin(), leased_.end(),
                                    [&](const Leased& each) { return each.host == host; });
    Leased& leased =
        known == leased_.end() ? leased_.emplace_back(Leased{host, world.now()}) : *known;
    const Duration left = machine.lease_remaining(world.now());
    const bool holds = left > Duration::zero();
    const bool in_time = world.now() - leased.woke < 1s && leased.run == machine.run();
    if (!holds || !in_time) leased.well = world.now();
    leased.woke = world.now();
    leased.run = machine.run();
    const auto waiver = waivers_.find(machine.self());
    const bool has_waived =
        waiver != waivers_.end() && waiver->second == machine.life().incarnation;
    if (!machine.runs_vms() || holds || has_waived ||
        (machine.runs() && runs_only_exempt_guests(machine))) {
        leased.last = world.now() + left;
        return;
    }
    // A condemnation can end a lease early.
    leased.last = std::min(leased.last, world.now());
    const Duration most = machine.own_status().watchdog->reset_within;
    if (world.now() - leased.last <= most) return;
    broken(world, "no-guests-without-lease",
           fmt::format("{} runs guests, and has had no lease for longer than its watchdog allows",
                       host_name(world, host)));
}

/// Each entry as the first member tells of it.
void VmOracle::agreed(const World& world, std::size_t, const agreement::Action& action) {
    const auto* told = std::get_if<agreement::Applied>(&action);
    if (told == nullptr || told->outcome != EntryRefusal::none || told->index <= told_of_) return;
    told_of_ = told->index;
    const auto& body = told->entry.body;
    if (const auto* said = std::get_if<EnforcementSet>(&body))
        waivers_[said->member] =
            said->enforcement == Enforcement::on ? Incarnation{} : said->incarnation;
    if (const auto* said = std::get_if<inquest::Condemned>(&body))
        condemned_.push_back({said->member, said->incarnation, told->index});
    if (const auto* said = std::get_if<SelfFenceElapsed>(&body))
        judge_receipt(world, said->member, said->condemnation);
    if (const auto* said = std::get_if<NoVmsDeclared>(&body))
        judge_receipt(world, said->member, said->condemnation);
}

void VmOracle::judge_receipt(const World& world, MemberId member, std::uint64_t condemnation) {
    const auto place = world.place(member);
    const auto known =
        std::find_if(condemned_.begin(), condemned_.end(),
                     [&](const Condemned& each) { return each.index == condemnation; });
    if (!place || known == condemned_.end()) return;
    const Host& machine = world.host(*place);
    const bool is_it =
        machine.self() == member && machine.stored().incarnation == known->incarnation;
    if (is_it && machine.runs_vms())
        broken(world, "receipt-is-true",
               fmt::format("{} is taken for proven off, and its guests run",
                           host_name(world, *place)));
}

void VmOracle::resetting(const World& world, std::size_t host) {
    const Host& machine = world.host(host);
    const auto known = std::find_if(leased_.begin(), leased_.end(),
                                    [&](const Leased& each) { return each.host == host; });
    const Duration enough = machine.runs() && machine.own_status().watchdog
                                ? machine.own_status().watchdog->reset_within
                                : Duration::max();
    if (machine.awake(world.now()) && known != leased_.end() && known->run == machine.run() &&
        world.now() - known->woke < 1s && world.now() - known->well > enough)
        broken(world, "leased-is-not-reset",
               fmt::format("{} is reset by its watchdog, and holds its lease",
                           host_name(world, host)));
}

void VmOracle::broken(const World& world, std::string rule, std::string what) {
    const bool told = std::any_of(violations_.begin(), violations_.end(),
                                  [&](const Violation& each) { return each.rule == rule; });
    if (!told) violations_.push_back({world.now(), std::move(rule), std::move(what)});
}

}  // namespace inquest::sim
