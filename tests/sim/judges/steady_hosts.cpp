#include "tests/sim/judges/steady_hosts.hpp"

#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/vms.hpp"

#include <algorithm>

namespace inquest::sim {

std::vector<ClusterEntry> decided_entries(const World& world, std::size_t host,
                                          const agreement::Action& action) {
    std::vector<ClusterEntry> entries;
    const auto* persist = std::get_if<ledger::Persist>(&action);
    if (persist == nullptr || !world.host(host).scribe().agreement().coordinates()) return entries;
    for (const ledger::Entry& appended : persist->appended) {
        if (auto entry = wire::decode_entry(appended.bytes)) entries.push_back(std::move(*entry));
    }
    return entries;
}

bool SteadyHosts::is_steady(const World& world, std::size_t host) const {
    const Host& machine = world.host(host);
    const ClusterState& state = truth_.state();
    if (!truth_.is_in_quorum(host) || machine.guard() == nullptr || !machine.guard()->runs())
        return false;
    const AgreedMember* member = state.member(machine.self());
    const Hypervisor& hypervisor = hypervisor_at(world, host);
    const bool needs_unfencing =
        !truth_.is_unfenced(host) &&
        std::ranges::count(state.devices, FenceProof::storage, &FenceDevice::proves) > 0;
    // A node that has booted in a disarmed cluster opens its watchdog only after `arm`.
    if (member != nullptr && state.armed == Armed::yes && !member->self_fencing) return false;
    return member != nullptr && !member->condemnation && !member->pending_fence &&
           member->incarnation == machine.life().incarnation &&
           truth_.lease_lapsed(host) < world.now() && machine.shutdown() == Host::Shutdown::none &&
           !hypervisor.is_blocked(world.now()) && hypervisor.cut().empty() && !needs_unfencing;
}

void SteadyHosts::sampled(const World& world) {
    if (world.vms() == 0) return;
    const auto leader = world.coordinator();
    const auto term = leader && truth_.is_in_quorum(*leader)
                          ? std::optional(world.host(*leader).scribe().ledger().term())
                          : std::nullopt;
    if (std::exchange(term_, term) != term || !term) coordinator_since_ = world.now();
    for (std::size_t host = 0; host < world.size(); ++host) {
        OfHost& known = hosts_[host];
        const Host& machine = world.host(host);
        if (std::exchange(known.run, machine.run()) != machine.run() || !is_steady(world, host)) {
            known.unsteady = known.inhospitable = world.now();
            continue;
        }
        const Hypervisor& hypervisor = hypervisor_at(world, host);
        if (!hypervisor.has_bridge || !hypervisor.has_emulator || hypervisor.has_look_alikes ||
            hypervisor.uplink_outage().has(world.now()) ||
            hypervisor.memory_free_mib() < world.vms() * vm_mib ||
            truth_.is_in_maintenance(*truth_.state().member(machine.self())))
            known.inhospitable = world.now();
    }
}

Duration SteadyHosts::steady_for(const World& world, std::size_t host) const {
    const auto known = hosts_.find(host);
    if (known == hosts_.end() || !is_steady(world, host)) return {};
    return std::max(world.now() - known->second.unsteady - sample_interval, Duration::zero());
}

Duration SteadyHosts::hospitable_for(const World& world, std::size_t host) const {
    const Duration steady = steady_for(world, host);
    if (steady == Duration::zero()) return {};
    return std::min(steady, world.now() - hosts_.at(host).inhospitable);
}

}  // namespace inquest::sim
