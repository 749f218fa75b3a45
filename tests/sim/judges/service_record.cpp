#include "tests/sim/judges/service_record.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "tests/sim/judges/service.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/vms.hpp"
#include "tests/sim/world/world.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace inquest::sim {
namespace {

constexpr Duration longest_switchover = std::chrono::seconds(2);
/// No remedy may end a guest for a shorter break, whatever it lacks.
constexpr Duration longest_blip = std::chrono::seconds(8);
/// The manual's wait before a restart for a lost uplink.
constexpr Duration longest_uplink_break = std::chrono::seconds(30);
/// No host need notice a shorter return between two breaks.
constexpr Duration steady_service = std::chrono::seconds(10);

/// A tenth is for clocks that drift.
Duration longest_hiccup(const World& world, const Service& service, Duration storage_timeout) {
    if (!service.host) return longest_switchover;
    if (service.lack > Lack::uplink) return longest_blip;
    const bool lacks_uplink =
        world.host(*service.host).guard()->hypervisor().uplink_outage().has(world.now());
    const Duration for_disks = service.lack == Lack::disks ? storage_timeout : storage_timeout_max;
    return std::min(for_disks, lacks_uplink ? longest_uplink_break : for_disks) * 9 / 10;
}

Remedy remedy_of(MoveCause cause) {
    switch (cause) {
        case MoveCause::storage: return Remedy::restart_for_errors;
        case MoveCause::network: return Remedy::uplink;
        case MoveCause::failback:
        case MoveCause::affinity: return Remedy::wish;
        case MoveCause::evacuation:
        case MoveCause::request: break;
    }
    return Remedy::other;
}

}  // namespace

Nodes hosts_at(const HostsOverTime& hosts, Moment when) {
    const auto later = hosts.upper_bound(when);
    return later == hosts.begin() ? Nodes{} : std::prev(later)->second;
}

void ServiceRecord::planned(const World&, const Event& event) {
    if (is_fault(event.verb)) events_.push_back(event);
}

void ServiceRecord::applied(const World& world, std::size_t host) {
    const ClusterState& state = world.host(host).scribe().agreement().state();
    if (state.index <= index_) return;
    index_ = state.index;
    shortest_timeout_ = std::min(shortest_timeout_, recovery_policy(state).storage_timeout);
    for (const GuardedVm& vm : state.vms.list)
        is_stopped_[vm.uuid] = vm.target_role != TargetRole::running;
}

void ServiceRecord::agreed(const World& world, std::size_t host, const agreement::Action& action) {
    const auto* applied = std::get_if<agreement::Applied>(&action);
    if (applied == nullptr || applied->index <= entry_seen_) return;
    entry_seen_ = applied->index;
    if (applied->outcome != EntryRefusal::none) return;
    const ClusterEntry::Body& body = applied->entry.body;
    const auto* move = std::get_if<VmMoveOrdered>(&body);
    if (move != nullptr && remedy_of(move->move.cause) != Remedy::other)
        remedies_.push_back({remedy_of(move->move.cause), world.now(), 0, {move->uuid}});
    const auto* failed = std::get_if<VmFailed>(&body);
    if (failed != nullptr && failed->what == VmFailure::What::unhealthy)
        remedies_.push_back({Remedy::health_check, world.now(), 0, {failed->uuid}});
    const auto* condemned = std::get_if<Condemned>(&body);
    if (condemned == nullptr || condemned->cause != Cause::lost_storage) return;
    UsedRemedy fence{Remedy::fence_for_lasting_stall, world.now(),
                     world.place(condemned->member).value_or(0)};
    for (const GuardedVm& vm : world.host(host).scribe().agreement().state().vms.list) {
        if (vm.owner && vm.owner->member == condemned->member) fence.vms.push_back(vm.uuid);
    }
    remedies_.push_back(std::move(fence));
}

void ServiceRecord::ordered(const World& world, const StorageWork& work) {
    if (work.order.action == fencing::DeviceCommand::Action::power_on)
        remedies_.push_back({Remedy::power_on, world.now(), work.target});
}

void ServiceRecord::sampled(const World& world) {
    for (std::size_t vm = 1; vm <= world.vms(); ++vm) {
        follow_guest(world, vm);
        follow_service(world, vm);
    }
}

void ServiceRecord::follow_service(const World& world, std::size_t vm) {
    const Moment now = world.now();
    ServiceHistory& history = vms_[vm];
    Break& gap = breaks_[vm];
    const Service service = service_of(world, vm_uuid(vm));
    history.serves = service.lack == Lack::nothing;
    if (history.serves) {
        if (!history.first_served) history.first_served = now;
        if (!gap.is_too_long && !history.has_rebooted) history.served_until = now;
        return;
    }
    if (!is_stopped_[vm_uuid(vm)]) history.loss.downtime += sample_interval;
    if (!history.first_served || gap.is_too_long) return;
    if (now - gap.seen > steady_service || gap.seen == Moment{})
        gap = {.began = now, .allowed = storage_timeout_max};
    gap.seen = now;
    gap.allowed = std::min(gap.allowed, longest_hiccup(world, service, storage_timeout_));
    gap.is_too_long =
        now - gap.began > gap.allowed && now - history.served_until > longest_switchover;
}

void ServiceRecord::follow_guest(const World& world, std::size_t vm) {
    ServiceHistory& history = vms_[vm];
    const VmUuid uuid = vm_uuid(vm);
    Nodes hosts;
    for (std::size_t host = 0; host < world.size(); ++host) {
        const Guard* guard = world.host(host).guard();
        const auto* process = guard == nullptr ? nullptr : guard->hypervisor().active_domain(uuid);
        if (process == nullptr) continue;
        hosts.push_back(host);
        if (!world.host(host).executes(uuid, world.now())) continue;
        Moment& booted = booted_.try_emplace(vm, process->guest.booted).first->second;
        if (process->guest.booted > booted) {
            booted = process->guest.booted;
            ++history.loss.reboots;
            history.has_rebooted = history.first_served.has_value();
        }
        if (!history.has_rebooted) history.lived_until = world.now();
    }
    for (const FormerMachine& former : world.former_machines()) {
        if (!history.has_rebooted && former.is_up(world.now()) &&
            former.guard->hypervisor().executes(uuid))
            history.lived_until = world.now();
    }
    if (hosts != hosts_at(history.hosts, world.now()))
        history.hosts[world.now()] = std::move(hosts);
}

}  // namespace inquest::sim
