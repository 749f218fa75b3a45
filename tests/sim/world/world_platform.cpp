// corosync and Ceph follow the machines' power and wires, and each hypervisor follows them.
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/other_traffic.hpp"
#include "tests/sim/world/world.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

constexpr Duration platform_step = std::chrono::milliseconds(100);

template <typename Passes>
Mesh mesh_of(std::size_t hosts, const Passes& passes) {
    Mesh mesh(hosts);
    for (std::size_t a = 0; a < hosts; ++a) {
        mesh[a].set(a);
        for (std::size_t b = 0; b < a; ++b) mesh[a][b] = mesh[b][a] = passes(a, b) && passes(b, a);
    }
    return mesh;
}

std::vector<VmUuid> ceph_clients(const Hypervisor& hypervisor) {
    std::vector<VmUuid> vms;
    for (const auto& [uuid, domain] : hypervisor.domains()) {
        if (is_active(domain.seen.run_state) && !domain.is_blocklisted &&
            !domain.opens_disks_until && std::ranges::any_of(domain.images, is_on_ceph))
            vms.push_back(uuid);
    }
    return vms;
}

}  // namespace

void World::begin_ceph() {
    ceph_.emplace(hosts_.size());
    for (const std::size_t place : setup_.absent) ceph_->leave(place);
    put(Due::Kind::platform, dawn + platform_step);
}

void World::befall_platform(const Event& event) {
    if (event.verb == Verb::proxmox && !corosync_) {
        corosync_.emplace(setup_.cluster);
        if (!ceph_) put(Due::Kind::platform, now_ + platform_step);
    }
    for (const std::size_t place : event.nodes) {
        if (event.verb == Verb::ceph_stop && ceph_) ceph_->stop(place, now_ + event.length);
        if (event.verb == Verb::power_off && corosync_) corosync_->reset(place);
    }
    // Before the first step the machines are still being switched on.
    if (now_ >= dawn + platform_step) follow_platform();
}

void World::leave_platform(std::size_t place) {
    if (corosync_) corosync_->leave(place);
    if (ceph_ && ceph_->has(place)) ceph_->leave(place);
}

void World::step_platform() {
    follow_platform();
    put(Due::Kind::platform, now_ + platform_step);
}

void World::follow_platform() {
    HostSet living;
    for (std::size_t place = 0; place < hosts_.size(); ++place) {
        if (!hosts_[place].is_up(now_)) continue;
        living[place] = !hosts_[place].stops_services();
        if (!living[place]) leave_platform(place);
    }
    if (corosync_) follow_corosync(*corosync_, living);
    if (!ceph_ || !setup_.ceph) return;
    // Ceph needs full-size frames, and loss only slows it down.
    const auto passes = [this, path = *setup_.ceph](std::size_t from, std::size_t to) {
        const PathId way = network_.route(from, to, path);
        return passes_others(network_, from, to, way) && network_.fits_full_size(from, to, way);
    };
    ceph_->update(mesh_of(hosts_.size(), passes), living, now_);
    for (std::size_t place = 0; place < hosts_.size(); ++place) follow_ceph(*ceph_, place);
}

/// corosync has a link on each udp path, and finds the MTU of each by itself.
void World::follow_corosync(Corosync& rings, const HostSet& living) {
    const auto passes = [this](std::size_t from, std::size_t to) {
        const Guard* guard = hosts_[from].guard();
        if (guard != nullptr && guard->hypervisor().is_corosync_cut(now_)) return false;
        return std::ranges::any_of(bus_.paths(from, to), [&](PathId path) {
            return setup_.cluster.paths[path.value].kind == PathKind::udp &&
                   passes_others(network_, from, to, network_.route(from, to, path)) &&
                   passes_others(network_, to, from, network_.route(to, from, path));
        });
    };
    rings.update(mesh_of(hosts_.size(), passes), living, now_);
    for (std::size_t place = 0; place < hosts_.size(); ++place) {
        if (Guard* guard = hosts_[place].guard()) guard->hypervisor().see(rings.view(place));
    }
}

void World::follow_ceph(CephCluster& servers, std::size_t place) {
    fences_.set_ceph_reached(place, servers.reaches_monitors(place));
    Guard* guard = hosts_[place].guard();
    if (guard == nullptr) return;
    Hypervisor& hypervisor = guard->hypervisor();
    if (hypervisor.storage().set_served(ceph_storage, servers.serves(place), now_))
        arm_guard(place);
    if (std::ranges::count(hypervisor.cut(), std::string_view(ceph_storage)) > 0)
        servers.blocklist(place);
    else if (hosts_[place].is_up(now_) && !hypervisor.storage().holds_reads(ceph_storage, now_))
        servers.renew_watches(place, ceph_clients(hypervisor));
    else
        servers.miss_watches(place, now_);
    hypervisor.see(servers.view(place));
}

}  // namespace inquest::sim
