// A Ceph on the machines' own disks. The first three have a monitor, and all have OSDs.
//
// The pool keeps three copies and needs two. Every image is spread over all placement groups, so
// all images stop when two machines are gone, whatever the size of the cluster.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"
#include "tests/sim/world/mesh.hpp"
#include "tests/sim/world/moment.hpp"

#include <optional>
#include <vector>

namespace inquest::sim {

/// All clients wait so long for OSDs that have vanished: `osd_heartbeat_grace`, and peering.
inline constexpr Duration ceph_down_time = std::chrono::seconds(23);
/// Ceph's fence device marks them down, and the clients go on this long after its cut. With the
/// detection that makes the 3.7 s of docs/reference/benchmarks.md.
inline constexpr Duration ceph_marked_time = std::chrono::seconds(3);
/// Unless a power device has switched the machine off, they also wait for its read leases.
inline constexpr Duration ceph_read_lease = std::chrono::seconds(16);
inline constexpr Duration ceph_up_time = std::chrono::seconds(5);
/// `osd_client_watch_timeout`
inline constexpr Duration ceph_watch_time = std::chrono::seconds(30);

/// A client that has the image of a VM open.
struct ImageWatch {
    VmUuid vm{};
    std::size_t place = 0;
    std::optional<Moment> silent_since{};
};

/// What one machine learns when it asks Ceph.
struct CephView {
    bool exists = false;
    bool has_monitors = false;  ///< they have a quorum, and answer this machine
    std::size_t self = 0;
    std::vector<std::size_t> monitors{};
    std::vector<std::size_t> up{};  ///< the machines whose daemons the map counts
    std::size_t hosts = 0;
    std::size_t size = 3;
    std::size_t min_size = 2;
    std::vector<ImageWatch> watches{};
};

class CephCluster {
 public:
    /// All daemons begin as up.
    explicit CephCluster(std::size_t hosts);

    void update(Mesh mesh, HostSet living, Moment now);
    /// The machine's daemons say goodbye, so no client waits for them.
    void leave(std::size_t place) { up_.reset(place); }
    void stop(std::size_t place, Moment until);
    /// Ceph's fence device has cut the machine off.
    void mark_down(std::size_t place, Moment now) { daemons_[place].marked_down = now; }
    /// A power device has switched it off.
    void mark_dead(std::size_t place, Moment now) { daemons_[place].marked_dead = now; }

    /// The machine's clients are connected, and have exactly the images of these VMs open.
    void renew_watches(std::size_t place, const std::vector<VmUuid>& vms);
    void miss_watches(std::size_t place, Moment now);
    void blocklist(std::size_t place);
    /// Does Ceph still count a client of that VM that has gone silent?
    bool has_stale_watch(const VmUuid& vm) const;

    /// Do the requests of a client on that machine complete?
    bool serves(std::size_t place) const;
    bool reaches_monitors(std::size_t place) const;
    CephView view(std::size_t place) const;
    /// Do the machine's daemons truly work with the others?
    bool has(std::size_t place) const { return up_[place] && working_[place]; }
    /// Would the pool be served without the machine?
    bool can_spare(std::size_t place) const { return has_copies((up_ & working_).reset(place)); }

 private:
    struct Daemons {
        Moment changed{};  ///< when they last began or ceased to work
        Moment stopped_until{};
        Moment marked_down{};
        Moment marked_dead{};

        Moment given_up_at() const;
    };

    bool has_copies(const HostSet& hosts) const;

    std::vector<Daemons> daemons_;  ///< [place]
    Mesh mesh_;
    HostSet monitors_;
    HostSet working_;  ///< the group that has the monitors' quorum; empty: none has it
    HostSet up_;       ///< by the map
    std::vector<ImageWatch> watches_;
};

}  // namespace inquest::sim
