#include "tests/sim/judges/way_back_judge.hpp"

#include "tests/sim/judges/outage_causes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// A node that has worked with the quorum for this long has reported that it is ready.
constexpr Duration arriving_takes = 5s;
/// The manual's 20 s, less a margin.
constexpr Duration home_awaited = 18s;

}  // namespace

void WayBackJudge::sampled(const World& world) {
    if (departures_.calm_from() == end_of_time) return;
    for (const GuardedVm& vm : truth_.state().vms.list) {
        const GuestHistory::OfVm& guest = guests_.of(vm.uuid);
        if (!guest.service.host) {
            if (is_hindered(world, vm)) vms_[vm.uuid] = {world.now(), guest.home};
        } else if (const auto home = std::exchange(vms_[vm.uuid].home, std::nullopt)) {
            judge_place(world, vm, *home);
            judge_turn(world, vm);
        }
    }
}

void WayBackJudge::applied(const World& world, std::size_t) {
    for (const AgreedMember& member : truth_.state().members) {
        if (member.maintenance == Maintenance::on) in_maintenance_[member.id] = world.now();
    }
}

bool WayBackJudge::is_hindered(const World& world, const GuardedVm& vm) const {
    const auto owner = owner_of(world, truth_.state(), vm);
    const FencesBegun no_fences;
    return vm.target_role != TargetRole::running || (owner && !truth_.is_in_quorum(*owner)) ||
           departures_.doomed(vm.uuid).has(world.now()) ||
           OutageCauses(world, truth_, guests_, no_fences).cause(vm);
}

/// A wish for placement ranks higher, and `wishes` judges it.
void WayBackJudge::judge_place(const World& world, const GuardedVm& vm, std::size_t home) {
    const GuestHistory::OfVm& guest = guests_.of(vm.uuid);
    const ServiceOptions& asked = guest.asked;
    const auto back = truth_.in_quorum_since(home);
    if (!back || *back + arriving_takes > world.now() || departures_.leaving(home).end > *back ||
        in_maintenance_[world.host(home).self()] + arriving_takes > guest.owner_changed ||
        !asked.prefer.empty() || !asked.spread.empty() || !asked.together.empty() ||
        !is_wanted_on(truth_.state(), vm, world.host(home).self()))
        return;
    ++findings_.availability.returns;
    if (guest.service.host == home) return;
    // A device may answer one node much later than another, or long after the storage is back.
    const std::size_t host = guest.service.host.value();
    const Moment able = std::max(unfenced_[host], guest.at[host].outage.end);
    if (able > vms_[vm.uuid].hindered - home_awaited && world.now() > able + home_awaited &&
        (!truth_.is_unfenced(home) || unfenced_[home] > able + home_awaited))
        return;
    findings_.note({world.now(), "way-back",
                    fmt::format("{} starts on {}, although its last node {} is back", vm.name,
                                host_name(world, host), host_name(world, home))});
}

/// A VM need not wait for one that has been hindered for longer than itself.
void WayBackJudge::judge_turn(const World& world, const GuardedVm& vm) {
    if (guests_.of(vm.uuid).startup.order == no_start_order) return;
    const Moment free_since = vms_[vm.uuid].hindered;
    for (const GuardedVm& earlier : truth_.state().vms.list) {
        const GuestHistory::OfVm& guest = guests_.of(earlier.uuid);
        if (!guests_.has_lower_order(earlier.uuid, vm.uuid) ||
            earlier.settings.priority < vm.settings.priority ||
            vms_[earlier.uuid].hindered > free_since ||
            vms_[earlier.uuid].hindered >= world.now() - sample_interval)
            continue;
        const Duration up = std::chrono::seconds(guest.startup.up_seconds);
        if (guest.executed > free_since && guest.executed - guest.booted >= up * 9 / 10) continue;
        findings_.note({world.now(), "way-back",
                        fmt::format("{} starts before {} is up, whose order is lower", vm.name,
                                    earlier.name)});
    }
}

}  // namespace inquest::sim
