#include "heartbeat/daemon/node/guard_link.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/core/detector/full_size.hpp"
#include "heartbeat/fencing/vm_holds.hpp"
#include "heartbeat/guests/migration_paths.hpp"
#include "heartbeat/guests/restart_budget.hpp"
#include "heartbeat/guests/service_report.hpp"
#include "heartbeat/guests/shutdown_report.hpp"

namespace inquest::daemon {

GuardLink::GuardLink(const Parts& parts)
    : self_(parts.core.identity().self),
      membership_(parts.membership),
      lease_(parts.lease),
      core_(parts.core),
      traffic_(parts.traffic),
      detours_(parts.detours),
      speed_of_(parts.speed_of),
      uplink_monitor_({parts.core.identity(), parts.core.node(), parts.links, parts.traffic,
                       parts.membership, parts.journal},
                      parts.socket.parent_path()),
      client_(parts.io, parts.socket, parts.journal,
              {self_, parts.core.identity().incarnation, parts.core.identity().boot_tag},
              parts.lease_length, callbacks()) {}

/// The client calls those that use runner() unchecked only while current_state() is not null.
GuardClient::Callbacks GuardLink::callbacks() {
    return {.state = [this] { return current_state(); },
            .lease = [this] { return lease_.vm_lease(); },
            .lease_without_ledger = [this] { return lease_.lease_without_ledger(); },
            .complete =
                [this](auto& desired) {
                    membership_.runner()->acknowledge_failures(desired);
                    fencing::bar_held_starts(membership_.runner()->storage_access(),
                                             membership_.runner()->agreement().state(), desired);
                    add_migration_paths(desired);
                    guests::mark_ended_guests(membership_.runner()->agreement().state(),
                                              membership_.runner()->vm_view(), read_clocks().now,
                                              desired);
                    desired.may_unmark = membership_.runner()->agreement().follows_coordinator() &&
                                         core_.node().guests() == RunningVms::none;
                    guests::mark_spent_restarts(membership_.runner()->agreement().state(),
                                                read_clocks().realtime / std::chrono::seconds(1),
                                                desired);
                    if (const wire::Preflight* preflight = client_.newest_preflight())
                        guests::mark_lost_uplinks(*preflight, uplink_monitor_.uplinks(), desired);
                },
            .on_status = [this](const auto& status) { return take_status(status); },
            .on_preflight = [this] { report_hypervisor(client_.status()); },
            .hosts = [this] { return membership_.runner()->agreement().vm_hosts(); },
            .on_proposal = [this](const auto& proposal) { membership_.propose(proposal); },
            .disk_report =
                [this] {
                    return membership_.runner()->vm_view().disk_report_for(self_,
                                                                           read_clocks().now);
                },
            .vote_needed =
                [this] {
                    const auto& runner = *membership_.runner();
                    return runner.vm_view().is_another_stopping(
                        self_, runner.agreement().vm_hosts(), read_clocks().now);
                }};
}

const ClusterState* GuardLink::current_state() const {
    if (!membership_.follows_ledger() || membership_.removed()) return nullptr;
    const agreement::Agreement& agreement = membership_.runner()->agreement();
    return agreement.is_caught_up() ? &agreement.state() : nullptr;
}

void GuardLink::add_migration_paths(wire::DesiredState& desired) const {
    if (desired.vms.empty()) return;
    const ClusterState& state = membership_.runner()->agreement().state();
    const auto facts_of = [&](PathId path, MemberId peer) {
        return guests::PathFacts{speed_of_(state.paths[path.value].name),
                                 traffic_.full_size().state(path, peer) == FullSize::lost,
                                 traffic_.full_size().outbound_loss(path, peer),
                                 detours_.over(peer, path)};
    };
    guests::add_migration_paths(state, core_.node().report(read_clocks().now), facts_of, desired);
}

tl::expected<void, std::string> GuardLink::take_status(
    const std::optional<wire::GuardStatus>& status) {
    auto trusted = lease_.take_guard_status(status);
    report_hypervisor(trusted ? status : std::nullopt);
    return trusted;
}

void GuardLink::report_hypervisor(const std::optional<wire::GuardStatus>& status) {
    uplink_monitor_.update(client_.newest_preflight(), read_clocks().now);
    membership_.take({.status = status,
                      .preflight = client_.newest_preflight(),
                      .is_leased = !is_shutting_down_ && lease_.vm_lease().left > Duration::zero(),
                      .uplinks = &uplink_monitor_.uplinks()});
}

}  // namespace inquest::daemon
