// A simulated daemon's end of the line to its guard, for one run of that daemon. It does what
// daemon/clients/guard_client.cpp does, with the real duties and reports of heartbeat/guests.
#pragma once

#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/core/detector/full_size.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/fencing/vm_holds.hpp"
#include "heartbeat/guests/desired_state.hpp"
#include "heartbeat/guests/outage_watch.hpp"
#include "heartbeat/guests/port_evidence.hpp"
#include "heartbeat/guests/uplinks.hpp"
#include "heartbeat/guests/vm_reports.hpp"
#include "heartbeat/guests/vm_view.hpp"
#include "tests/sim/world/guard.hpp"

#include <cstdint>
#include <optional>
#include <set>

namespace inquest::sim {

class GuardLine {
 public:
    /// They live while the daemon runs.
    struct Links {
        const Node& node;
        const FullSizeWatch& sizes;
        const BondState& bond;
    };
    /// Until `silent_until` the guard may hold a lease from an earlier run of the daemon.
    GuardLine(guests::ThisBoot here, guests::VmReports::Requests requests, Links links,
              Instant silent_until);

    struct Leases {
        wire::LeaseUpdate for_duty;
        wire::LeaseUpdate bare;  ///< whatever the ledger says
    };
    /// Reads the guard's reports, and sends it a duty or the bare lease if one is due.
    void exchange(Moment now, Guard& guard, const agreement::Agreement& agreement,
                  const Leases& leases, const fencing::Unfencing& access, Duration realtime);
    bool has_only_own_vms(const ClusterState& state) const {
        return reports_.has_only_own_vms(state);
    }
    void guard_left();
    const std::optional<wire::GuardStatus>& presence() const { return presence_; }

    /// The state of the hypervisor for the agreement, once after each report.
    std::optional<placement::HypervisorStatus> take_news();
    /// A member's guard, or this node's, asks or answers about disks.
    void hear(MemberId from, const wire::DiskReport& news, Instant now);
    wire::HypervisorReport sight() const { return reports_.status(); }
    void hear(MemberId from, const wire::HypervisorReport& sight, Instant now) {
        view_.take(from, sight, now);
    }
    const guests::VmView& view() const { return view_; }
    /// Lets the outage watch look, once a second.
    void watch_outages(const agreement::Agreement& agreement, Instant now, Duration realtime);
    /// As inquestd on a host with libvirt, once a second.
    void watch_guard(const agreement::Agreement& agreement, Instant now);
    /// Has this daemon raised an alert for the VM, and not cleared it?
    bool has_alerted(const VmUuid& vm) const { return alerted_.contains(vm); }
    /// Proposes the reports that the agreed state does not show yet.
    void submit_pending(const agreement::Agreement& agreement, Instant now);

 private:
    void observe_uplink(const Hypervisor& hypervisor, Moment now, Instant local);
    guests::Uplink judge_silent_bond(Instant local);
    void send_duty(Moment now, Guard& guard, const agreement::Agreement& agreement,
                   const wire::LeaseUpdate& lease, const fencing::Unfencing& access,
                   Duration realtime);

    guests::ThisBoot here_;
    guests::VmReports reports_;
    Links links_;
    guests::PortEvidence port_evidence_;
    guests::VmView view_;
    guests::OutageWatch outages_;
    Instant outages_due_{};
    Instant watch_due_{};
    std::set<VmUuid> alerted_;
    guests::DefinitionDigests digests_;
    std::optional<wire::GuardStatus> presence_;
    wire::Preflight preflight_;
    guests::Uplinks uplinks_;
    std::optional<placement::HypervisorStatus> news_;
    Instant silent_until_;
    Instant duty_due_{};
    bool told_enforced_ = true;
    std::uint64_t duty_index_ = 0;     ///< of the state that the last duty was made of
    std::uint64_t pressed_index_ = 0;  ///< the same of the last proposals; 0: a report has come
};

}  // namespace inquest::sim
