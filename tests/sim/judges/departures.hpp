// What the hosts that shut down take with them: the leases of all guests, or Ceph. It also tells
// whether people have only switched things off and on, or whether a fault has had a part.
#pragma once

#include "tests/sim/judges/guest_history.hpp"

#include <map>
#include <set>

namespace inquest::sim {

/// It must come after GuestHistory, and before the judges, among the watchers.
class Departures : public Watcher {
 public:
    /// Both must outlive it.
    Departures(const Circumstances& circumstances, const GuestHistory& guests)
        : truth_(circumstances), guests_(guests) {}

    void sampled(const World& world) override;
    void planned(const World& world, const Event& event) override;

    /// The newest time in which the host was shutting down.
    Period leaving(std::size_t host) const {
        return leaving_.contains(host) ? leaving_.at(host) : Period{};
    }
    /// The newest time in which the hosts that stay could not keep the VM's lease or its disks.
    Period doomed(const VmUuid& vm) const {
        return doomed_.contains(vm) ? doomed_.at(vm) : Period{};
    }
    /// Does the host reboot while another one has yet to come back from its reboot?
    bool follows_reboot(const World& world, std::size_t host) const;
    /// Has a person said that the VM shall run on without a lease?
    bool may_run_on(const GuardedVm& vm) const;
    /// When the effects of the last fault were over; end_of_time: they may last.
    Moment calm_from() const { return calm_from_; }

 private:
    bool stays(const World& world, std::size_t host) const;
    bool is_expected_back(const World& world, std::size_t host, Duration within) const;
    bool may_boot(const World& world, std::size_t host, std::size_t observer,
                  Duration within) const;
    bool ends_leases(const World& world) const;
    bool hangs_on_leaving_hosts(const World& world, const VmUuid& vm) const;
    bool ends_ceph(const World& world) const;

    const Circumstances& truth_;
    const GuestHistory& guests_;
    std::map<std::size_t, Period> leaving_;
    std::set<std::size_t> rebooting_;  ///< from their reboot's first moment until they are back
    std::map<std::size_t, Moment> was_in_quorum_;  ///< of hosts that have not shut down since
    std::map<VmUuid, Period> doomed_;
    Moment calm_from_{};
};

}  // namespace inquest::sim
