#include "tests/sim/world/ceph_cluster.hpp"

#include <algorithm>
#include <utility>

namespace inquest::sim {

CephCluster::CephCluster(std::size_t hosts) : daemons_(hosts) {
    for (std::size_t place = 0; place < hosts; ++place) {
        up_.set(place);
        monitors_[place] = place < 3;
    }
    working_ = up_;
    mesh_.assign(hosts, up_);
}

/// A mark does not outlast daemons that go on working.
Moment CephCluster::Daemons::given_up_at() const {
    const auto counts = [this](Moment mark) {
        return mark != Moment{} && mark + ceph_up_time >= changed;
    };
    if (!counts(marked_down)) return changed + ceph_down_time;
    const Moment leases_end =
        std::min(changed + ceph_read_lease, counts(marked_dead) ? marked_dead : end_of_time);
    return std::min(changed + ceph_down_time,
                    std::max(std::max(marked_down, changed) + ceph_marked_time, leases_end));
}

void CephCluster::update(Mesh mesh, HostSet living, Moment now) {
    mesh_ = std::move(mesh);
    for (std::size_t place = 0; place < daemons_.size(); ++place) {
        if (now < daemons_[place].stopped_until) living.reset(place);
    }
    const HostSet before = std::exchange(working_, {});
    for (const HostSet& group : groups_in(mesh_, living)) {
        if (2 * (group & monitors_).count() > monitors_.count()) working_ = group;
    }
    for (std::size_t place = 0; place < daemons_.size(); ++place) {
        const bool works = working_[place];
        Moment& changed = daemons_[place].changed;
        if (works != before[place]) changed = now;
        if (now >= (works ? changed + ceph_up_time : daemons_[place].given_up_at()))
            up_[place] = works;
    }
    std::erase_if(watches_, [&](const ImageWatch& watch) {
        return watch.silent_since && now - *watch.silent_since >= ceph_watch_time;
    });
}

void CephCluster::stop(std::size_t place, Moment until) {
    if (working_[place]) leave(place);
    daemons_[place].stopped_until = until;
}

/// A client that has ended while it was cut off could not close its watch. Any other watch ends
/// with its QEMU, as if vmguard/rbd_clients.cpp always knew the client.
void CephCluster::renew_watches(std::size_t place, const std::vector<VmUuid>& vms) {
    std::erase_if(watches_, [&](const ImageWatch& watch) {
        return watch.place == place &&
               (!watch.silent_since || std::ranges::count(vms, watch.vm) > 0);
    });
    for (const VmUuid& vm : vms) watches_.push_back({vm, place});
}

void CephCluster::miss_watches(std::size_t place, Moment now) {
    for (ImageWatch& watch : watches_) {
        if (watch.place == place && !watch.silent_since) watch.silent_since = now;
    }
}

void CephCluster::blocklist(std::size_t place) {
    std::erase_if(watches_, [&](const ImageWatch& watch) { return watch.place == place; });
}

bool CephCluster::has_stale_watch(const VmUuid& vm) const {
    return std::ranges::any_of(
        watches_, [&](const ImageWatch& watch) { return watch.vm == vm && watch.silent_since; });
}

bool CephCluster::has_copies(const HostSet& hosts) const {
    return hosts.count() >= 2 && hosts.count() + 1 >= daemons_.size();
}

bool CephCluster::serves(std::size_t place) const {
    return has_copies(up_) && is_within(up_, working_ & mesh_[place]);
}

bool CephCluster::reaches_monitors(std::size_t place) const {
    return (working_ & monitors_ & mesh_[place]).any();
}

CephView CephCluster::view(std::size_t place) const {
    CephView seen{.exists = true,
                  .has_monitors = reaches_monitors(place),
                  .self = place,
                  .hosts = daemons_.size(),
                  .watches = watches_};
    for (std::size_t other = 0; other < daemons_.size(); ++other) {
        if (monitors_[other]) seen.monitors.push_back(other);
        if (up_[other]) seen.up.push_back(other);
    }
    return seen;
}

}  // namespace inquest::sim
