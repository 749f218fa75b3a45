// What a host that shuts down announces, and what each guard learns of such announcements
// (placement/going_down.hpp).
#pragma once

#include "heartbeat/guests/vm_view.hpp"
#include "heartbeat/placement/host_report.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <optional>

namespace inquest::guests {

/// Of the kinds `shuts_down`, `ends_quorum` and `ends_storage`. A reboot ends no storage: a guest
/// waits for its disks, and keeps its memory.
placement::Findings shutdown_findings(const ClusterState& state, MemberId self,
                                      const placement::Hosts& hosts,
                                      const wire::GuardStatus& status);

/// Sets the announcement, the VMs that go down or depart, and the order of all VMs.
void add_shutdowns(const ClusterState& state, const placement::Hosts& hosts,
                   wire::DesiredState& desired);

/// Clears DesiredVm::is_departing where the owner reports the guest as gone. Half of the votes
/// cannot commit its release.
void mark_ended_guests(const ClusterState& state, const VmView& view, Instant now,
                       wire::DesiredState& desired);

struct WitnessShutdown {
    Duration elapsed{};
    bool is_reboot = false;
};

/// A witness has no guard, so its inquestd announces the shutdown and stays. Returns its report, or
/// nothing once it may leave.
std::optional<placement::HypervisorStatus> witness_report(const ClusterState& state, MemberId self,
                                                          const placement::Hosts& hosts,
                                                          const WitnessShutdown& shutdown);

}  // namespace inquest::guests
