#include "tests/sim/whatif/vm_effects.hpp"

#include "tests/sim/world/vms.hpp"
#include "tests/sim/world/world.hpp"

#include <algorithm>
#include <chrono>

namespace inquest::sim {
namespace {

bool has_quorate_host(const World& world) {
    for (std::size_t place = 0; place < world.size(); ++place) {
        if (world.host(place).is_member() && world.host(place).node().is_quorate()) return true;
    }
    return false;
}

/// Follows the VM that begins on one node.
struct FollowedVm {
    VmUuid uuid{};
    VmEffect effect{};

    /// Returns whether it has settled: it runs under a renewed lease, or nobody can start it.
    bool look(const World& world, Duration since_faults) {
        const Nodes where = world.executing(uuid);
        effect.runs_on = where.empty() ? "" : host_name(world, where.front());
        if (effect.runs_on != effect.node && !effect.stops_after) effect.stops_after = since_faults;
        if (where.empty()) {
            effect.starts_after.reset();
            return !has_quorate_host(world);
        }
        if (effect.stops_after && !effect.starts_after) effect.starts_after = since_faults;
        const Host& host = world.host(where.front());
        const Timing& timing = world.cluster().timing;
        const Duration age = std::min(since_faults, timing.lease) / 2;
        return host.is_member() && host.lease_remaining(world.now()) > timing.lease - age;
    }
};

/// The simulated devices answer at once. A deaf node's lease may have to end twice over.
Duration longest_failover(const Timing& timing) {
    return timing.boot_grace + timing.condemn_after + 2 * (timing.lease + timing.watchdog);
}

}  // namespace

std::vector<VmEffect> vm_effects(const ClusterConfig& cluster, const Faults& faults) {
    // By then the VMs run, and each fence device has reported that its node is on.
    constexpr Duration warm_up = std::chrono::seconds(10);
    World world({.cluster = cluster,
                 .guests = static_cast<int>(cluster.members.size()),
                 .authentication = Authentication::sampled,
                 .with_clients = false},
                {});
    const Timing& timing = cluster.timing;
    world.power_on_all();
    world.run(dawn + warm_up + 10 * timing.path_limit);
    std::vector<FollowedVm> followed;
    for (std::size_t place = 0; place < world.size(); ++place) {
        if (cluster.members[place].role != Role::witness)
            followed.push_back({vm_uuid(place + 1), {.node = host_name(world, place)}});
    }
    const Moment began = world.now();
    for (const Fault& fault : faults) world.apply(event_of(cluster, fault));
    for (Duration since{}; since < longest_failover(timing); since += sample_interval) {
        world.run(began + since);
        bool is_settled = since > timing.condemn_after + 4 * timing.path_limit;
        for (FollowedVm& vm : followed) is_settled = vm.look(world, since) && is_settled;
        if (is_settled) break;
    }
    std::vector<VmEffect> effects(followed.size());
    std::ranges::transform(followed, effects.begin(), &FollowedVm::effect);
    return effects;
}

}  // namespace inquest::sim
