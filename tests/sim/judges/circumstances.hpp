// The true situation of a world, as the judges Runs, No harm and Truth need it: which hosts could
// form a quorum, which could hold a lease, and what the ledger has committed.
//
// It follows from power, wires, disks and devices. No verdict of a daemon enters it.
#pragma once

#include "tests/sim/world/watcher.hpp"
#include "tests/sim/world/world.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::sim {

/// It must come before the judges among the watchers.
class Circumstances : public Watcher {
 public:
    void sampled(const World& world) override;
    void happened(const World& world, const Event& event) override;
    void applied(const World& world, std::size_t host) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;
    void power_reported(const World& world, const FenceWork& work, agreement::Power power) override;
    void fencing(const World& world, const FenceWork& work) override;
    void unfencing(const World& world, const StorageWork& work) override;

    /// The newest state that any member has applied.
    const ClusterState& state() const { return state_; }
    /// Does a majority of the voters run, write its disks, and reach each other?
    bool has_quorum() const { return has_quorum_; }
    /// Would there be one with the hosts that the cluster has switched off, and could have powered
    /// on long ago?
    bool lacks_host_left_off(const World& world) const;
    /// Since when the host has worked with such a majority; nothing: it does not.
    std::optional<Moment> in_quorum_since(std::size_t host) const { return at(host).in_quorum; }
    bool is_in_quorum(std::size_t host) const { return at(host).in_quorum.has_value(); }
    Moment last_in_quorum(std::size_t host) const { return at(host).last_in_quorum; }
    /// The last time at which a host returned to the quorum, after an absence that was as long as
    /// a switch's reboot, and that this host has outlasted.
    Moment others_returned(std::size_t host) const;
    /// Can any of its heartbeats reach a host of that majority?
    bool is_heard(const World& world, std::size_t host) const;
    /// Can a message of the bus from one host reach the other?
    bool reports_to(const World& world, std::size_t from, std::size_t to) const;
    /// Can heartbeats go to and from so many voters that the others cannot condemn it?
    bool reaches_grantors(const World& world, std::size_t host, const Nodes& without = {}) const;
    /// The last moment at which its lease may rightly have been over.
    Moment lease_lapsed(std::size_t host) const { return at(host).lease_lapsed; }
    /// When the end of its lease last moved on.
    Moment lease_renewed(std::size_t host) const { return at(host).lease_renewed; }
    /// Has it had the time to stop enforcing its lease, in a cluster that is still disarmed?
    bool is_disarmed(std::size_t host) const { return at(host).is_disarmed; }
    /// Has its daemon said goodbye, and no other one started?
    bool has_left(std::size_t host) const { return at(host).has_left; }
    /// Is a daemon in the quorum that heard that goodbye? No node stores one.
    bool is_goodbye_remembered(std::size_t host) const;
    /// Its daemon may run again, but the quorum has heard nothing after its goodbye.
    bool is_unheard_since_goodbye(std::size_t host) const {
        return unheard_since_goodbye_.contains(host);
    }
    Moment daemon_started(std::size_t host) const { return at(host).daemon_started; }
    /// The start of the newest daemon that has been the coordinator.
    Moment coordinator_started() const { return coordinator_started_; }
    /// Until when the host's daemon waits for the first direct heartbeat of the peer's boot.
    Moment first_beat_awaited(std::size_t host, std::size_t peer) const;
    Moment booted(std::size_t host) const { return at(host).booted; }
    /// A device has told a member that the host is off, since it lost its power.
    bool has_answered_off(std::size_t host) const { return at(host).has_answered_off; }
    /// When it was last in the quorum, with a guard and a hypervisor that answer.
    Moment last_ready(std::size_t host) const { return last_ready_[host]; }
    Moment last_powered(std::size_t host) const { return at(host).last_powered; }
    /// Has it booted after that entry was committed, and less than boot_grace ago?
    bool is_in_boot_grace(const World& world, std::size_t host, std::uint64_t index) const {
        return at(host).index_at_boot >= index &&
               world.now() - at(host).booted < state_.timing.boot_grace * 9 / 10;
    }
    /// Has a device restored its storage access since its boot, and since the last attempt on it?
    bool is_unfenced(std::size_t host) const { return at(host).is_unfenced; }
    /// Is it off, and would all power devices of one level say so, to a daemon that has heard
    /// their "on" in this boot? The ledger does not keep that "on".
    bool is_reported_off(const World& world, const AgreedMember& member) const;
    /// The maintenance that the world's clients toggle all the time does not count.
    bool is_in_maintenance(const AgreedMember& member) const;
    /// Has its last ownership ended by a release?
    bool was_released(const GuardedVm& vm) const { return released_.contains({vm.uuid, vm.epoch}); }

 private:
    struct PowerAnswer {
        std::uint32_t run = 0;  ///< of the daemon that got it
        Moment when{};
    };
    struct OfHost {
        std::optional<Moment> in_quorum;
        Moment last_in_quorum{};
        Moment returned{};
        std::optional<Moment> granted_since;
        Moment lease_certain_until{};
        Moment lease_lapsed{};
        Moment lease_renewed{};
        Moment lease_ends{};
        Moment daemon_started{};
        Moment last_powered{};
        bool has_answered_off = false;
        bool was_switched_off = false;  ///< by a fence device
        bool is_left_off = false;
        Moment power_on_hindered{};
        Moment booted{};
        std::uint64_t index_at_boot = 0;
        std::uint32_t run = 0;
        std::uint32_t boot_tag = 0;
        bool is_disarmed = false;
        bool has_left = false;
        bool is_unfenced = false;
        /// The hosts that its goodbye reached, each with the run of its daemon then.
        std::map<std::size_t, std::uint32_t> goodbye_heard_by;
        /// The hosts that its heartbeats could reach in this boot, as in goodbye_heard_by.
        std::map<std::size_t, std::uint32_t> heard_by;
        /// Each "on" of this boot, by device and asking host.
        std::map<std::pair<std::string, std::size_t>, PowerAnswer> reported_on;
        /// The devices whose "on" the asker has had time to commit: no restart excuses forgetting.
        std::set<std::string> known_on;
    };
    /// What two hosts can exchange in both directions, on some path.
    struct Link {
        bool beats = false;
        bool bus = false;
    };

    const OfHost& at(std::size_t host) const { return hosts_[host]; }
    void begin(const World& world);
    void survey_links(const World& world);
    void follow_boot(const World& world, std::size_t host);
    void find_quorum(const World& world);
    void follow_heartbeats(const World& world, std::size_t host);
    void follow_lease(const World& world, std::size_t host);
    void follow_power(const World& world, std::size_t host);
    void follow_power_on(const World& world, std::size_t host);
    bool is_working(const World& world, std::size_t host) const;
    bool cooperate(const World& world, std::size_t a, std::size_t b) const;

    ClusterState state_;
    std::vector<OfHost> hosts_;
    std::vector<Moment> last_ready_;
    std::vector<Link> links_;  ///< [a][b]
    Nodes voters_;             ///< those whose machines are still these members
    bool has_quorum_ = false;
    Moment disarmed_at_{};
    Moment coordinator_started_{};
    std::uint64_t entry_seen_ = 0;
    std::set<MemberId> toggled_by_clients_;
    std::set<std::size_t> unheard_since_goodbye_;
    std::set<std::pair<VmUuid, std::uint64_t>> released_;  ///< with the epoch
};

/// The manual's time for which a running owner may go without a renewal of its lease.
Duration deafness_borne(const Timing& timing);

/// Would that device do its work within its timeout, if `asker` asked it about `target`?
bool device_works(const World& world, std::size_t asker, std::size_t target,
                  const FenceDevice& device);

/// Do the `--nodes` and the `--group` that a person has set let the VM go to that member?
bool is_wanted_on(const ClusterState& state, const GuardedVm& vm, MemberId member);

/// The host that owns the VM by that state; nothing: none does.
std::optional<std::size_t> owner_of(const World& world, const ClusterState& state,
                                    const GuardedVm& vm);

}  // namespace inquest::sim
