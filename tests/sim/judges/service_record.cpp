#include "tests/sim/judges/service_record.hpp"

#include "tests/sim/judges/service.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/vms.hpp"
#include "tests/sim/world/world.hpp"

#include <iterator>
#include <utility>

namespace inquest::sim {
namespace {

constexpr Duration longest_switchover = std::chrono::seconds(2);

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
    for (const GuardedVm& vm : state.vms.list)
        is_stopped_[vm.uuid] = vm.target_role != TargetRole::running;
}

void ServiceRecord::sampled(const World& world) {
    Nodes down;
    for (std::size_t host = 0; host < world.size(); ++host) {
        if (world.host(host).power() != Host::Power::on) down.push_back(host);
    }
    if (down != hosts_at(hosts_down_, world.now())) hosts_down_[world.now()] = std::move(down);
    for (std::size_t vm = 1; vm <= world.vms(); ++vm) {
        follow_guest(world, vm);
        ServiceHistory& history = vms_[vm];
        if (!serving_host(world, vm_uuid(vm))) {
            if (!is_stopped_[vm_uuid(vm)]) history.loss.downtime += sample_interval;
        } else if (!history.first_served) {
            history.first_served = history.served_until = world.now();
        } else if (world.now() - history.served_until <= longest_switchover) {
            history.served_until = world.now();
        }
    }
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
