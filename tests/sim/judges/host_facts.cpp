#include "tests/sim/judges/host_facts.hpp"

#include "tests/sim/world/guard.hpp"

#include <algorithm>

namespace inquest::sim {

const Hypervisor& hypervisor_at(const World& world, std::size_t host) {
    return world.host(host).guard()->hypervisor();
}

Disks disks_at(const World& world, std::size_t host, const Images& images) {
    const Hypervisor& hypervisor = hypervisor_at(world, host);
    const Moment now = world.now();
    const bool is_blocked = std::ranges::any_of(images, [&](const std::string& image) {
        return is_on_ceph(image) && !hypervisor.reaches(image);
    });
    if (!hypervisor.disks_stall(images, now))
        return is_blocked || hypervisor.disks_fail(images, now) ? Disks::fail : Disks::answer;
    const bool holds_reads = std::ranges::any_of(images, [&](const std::string& image) {
        return hypervisor.storage().holds_reads(storage_of(image), now);
    });
    return holds_reads ? Disks::hang : Disks::hold_writes;
}

bool has_uplink(const World& world, std::size_t host) {
    return !hypervisor_at(world, host).uplink_outage().has(world.now());
}

bool takes_orders(const World& world, std::size_t host) {
    const Hypervisor& hypervisor = hypervisor_at(world, host);
    return !hypervisor.hangs(world.now()) && hypervisor.has_corosync_quorum(world.now());
}

bool platform_survives_on(const World& world, const Nodes& hosts) {
    const auto count_in = [&](const auto& cluster) {
        return static_cast<std::size_t>(
            std::ranges::count_if(hosts, [&](std::size_t host) { return cluster.has(host); }));
    };
    // Each placement group has three copies and needs two, so Ceph bears the loss of one host.
    if (world.ceph() != nullptr && count_in(*world.ceph()) + 1 < world.size()) return false;
    return world.corosync() == nullptr || 2 * count_in(*world.corosync()) > world.size();
}

bool is_locked_by_person(const World& world, const VmUuid& vm) {
    if (world.corosync() == nullptr || world.host(0).guard() == nullptr) return false;
    const auto lock = hypervisor_at(world, 0).proxmox_lock(vm);
    return lock && !lock->has_boot_ended && lock->word != "migrate";
}

bool can_migrate(const World& world, const VmUuid& vm, std::size_t from, std::size_t to) {
    const Hypervisor& source = hypervisor_at(world, from);
    const Hypervisor::Domain* domain = source.active_domain(vm);
    if (!source.executes(vm) || source.is_container(vm) || !domain->mirror.empty() ||
        domain->qemu_hang.has(world.now()) || domain->guest.backup.has(world.now()) ||
        !takes_orders(world, from) || !takes_orders(world, to) || is_locked_by_person(world, vm))
        return false;
    const ClusterConfig& cluster = world.cluster();
    return std::ranges::any_of(cluster.members[from].paths, [&](PathId path) {
        return is_ip(cluster.paths[path.value].kind) &&
               std::ranges::count(cluster.members[to].paths, path) > 0 &&
               world.network().carries_migration(from, to, path);
    });
}

}  // namespace inquest::sim
