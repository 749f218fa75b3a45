// Why a wanted VM may be down now, and how long its recovery may take where nothing is in its way.
//
// The bound is computed here from the settings and the true state of the devices. It shares no code
// with the product's own bound (heartbeat/guests/outage_watch.hpp).
#pragma once

#include "tests/sim/judges/availability.hpp"
#include "tests/sim/judges/guest_history.hpp"

#include <map>
#include <optional>

namespace inquest::sim {

/// When a device was first asked, for each condemnation that counts towards `fence.limit`.
using FencesBegun = std::map<std::uint64_t, Moment>;

class OutageCauses {
 public:
    /// All of them must outlive it. It answers for the present moment.
    OutageCauses(const World& world, const Circumstances& circumstances, const GuestHistory& guests,
                 const FencesBegun& fences)
        : world_(world),
          truth_(circumstances),
          state_(circumstances.state()),
          guests_(guests),
          fences_(fences) {}

    /// A cause of the closed list that is true now. Pre: the VM is wanted, and lacks something
    /// that a host gives.
    std::optional<Downtime> cause(const GuardedVm& vm) const;
    /// From `since` until the VM must run, if no cause and no further fault comes up.
    Duration bound(const GuardedVm& vm, Moment since) const;

 private:
    /// What one level of a plan can do for a VM.
    struct LevelOutlook {
        bool can_prove = true;
        bool needs_person = false;
        bool is_covering_cut = false;  ///< it has only storage devices, which cover the VM's disks
        int failing_askers = 0;
        Duration attempt{};    ///< the longest that one attempt takes
        Duration own_reset{};  ///< of a level with `self`
    };

    std::optional<Downtime> cause_at_owner(const GuardedVm& vm, std::size_t owner) const;
    std::optional<Downtime> cause_without_owner(const GuardedVm& vm) const;
    std::optional<Downtime> cause_of_proof(const GuardedVm& vm, std::size_t owner) const;
    bool fits(const GuardedVm& vm, std::size_t host) const;
    /// Pre: the VM fits the host.
    bool is_reserved(const GuardedVm& vm, std::size_t host) const;
    bool needs_unfencing(const GuardedVm& vm, std::size_t host) const;
    bool stays_cut_off(const GuardedVm& vm, std::size_t host) const;
    bool is_rightly_held(const AgreedMember& member) const;
    bool is_missing(const AgreedMember& member) const;
    LevelOutlook outlook(const GuardedVm& vm, std::size_t owner, const FenceLevel& level) const;
    std::optional<Duration> own_reset_time(const AgreedMember& member) const;
    std::optional<Duration> devices_time(const GuardedVm& vm, std::size_t owner,
                                         Moment since) const;
    Duration cold_start_time(std::size_t owner, Moment since) const;
    Duration detection_time(std::size_t owner, Moment since) const;
    Duration open_orders_time() const;
    Duration unfencing_time(const GuardedVm& vm) const;
    bool has_long_had_a_host(const GuardedVm& vm) const;
    bool comes_earlier(const GuardedVm& other, const GuardedVm& vm) const;
    Duration last_node_time(const GuardedVm& vm) const;
    Duration turn_time(const GuardedVm& vm) const;
    Duration destination_time(const GuardedVm& vm, Moment since) const;
    Duration restart_delay_time(const GuardedVm& vm) const;
    Duration priority_time(const GuardedVm& vm) const;
    Duration longest_timeout() const;
    Duration proof_time(const GuardedVm& vm, std::size_t owner, Moment since) const;
    std::ptrdiff_t fences_lately(std::uint64_t but_for) const;

    // A note beside the disks holds the VM (outage_notes.cpp).
    bool awaits_author_of_note(const GuardedVm& vm) const;
    Duration author_time(const GuardedVm& vm, Moment since) const;

    // The owner lives, and lacks the VM's disks or uplink (outage_remedies.cpp).
    std::optional<Downtime> cause_of_staying(const GuardedVm& vm, std::size_t owner,
                                             MoveCause cause) const;
    std::optional<Downtime> cause_without_disks(const GuardedVm& vm, std::size_t owner) const;
    std::optional<Downtime> cause_without_fence(const GuardedVm& vm, std::size_t owner) const;
    std::optional<Downtime> cause_without_uplink(const GuardedVm& vm, std::size_t owner) const;
    bool has_refuge(const GuardedVm& vm, std::size_t owner) const;
    bool shows_writes(const GuardedVm& writer, const std::string& storage, const GuardedVm& vm,
                      std::size_t owner) const;
    std::optional<Moment> writes_pass_since(const GuardedVm& vm, std::size_t owner) const;
    Duration write_evidence_time(const GuardedVm& vm, std::size_t owner, Moment since) const;
    bool can_leave_live(const GuardedVm& vm, std::size_t owner) const;
    bool can_be_spared(std::size_t host) const;
    bool has_room_for_guests_of(std::size_t host) const;
    bool is_migrating_in_time(const GuardedVm& vm, std::size_t host) const;
    bool would_die_with(const GuardedVm& vm, std::size_t host) const;
    std::ptrdiff_t hosts_lately_off_for_storage() const;
    bool has_moved_thrice(const GuardedVm& vm, MoveCause cause) const;
    Duration remedy_time(const GuardedVm& vm, std::size_t owner, Moment since) const;
    Duration reconnection_time(const GuardedVm& vm, std::size_t owner, Moment since) const;

    const World& world_;
    const Circumstances& truth_;
    const ClusterState& state_;
    const GuestHistory& guests_;
    const FencesBegun& fences_;
};

}  // namespace inquest::sim
