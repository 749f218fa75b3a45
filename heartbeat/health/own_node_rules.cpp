// What a node knows only of itself: its place in the cluster, and its watchdog.
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

namespace inquest::health {
namespace {

bool has_lease(const api::Status& status) {
    return status.lease_remaining.value_or(Duration::zero()) > Duration::zero();
}

Finding own_condemnation(const std::string& self, const api::CondemnedState& condemned) {
    Finding finding{.what = self + " is condemned",
                    .cause = "the cluster lost contact with it",
                    .remedy = "It gets no lease until it is acquitted or reboots."};
    if (condemned.receipt == Receipt::storage_cut) {
        finding.cause = "it is fenced from its storage";
        finding.remedy =
            "Reboot it to rejoin. On new hardware, switch the old machine off, and run `inquest "
            "confirm-off " +
            self + "` on another node.";
    } else if (condemned.receipt == Receipt::power_off) {
        finding.cause = "a fence device reported it off";
        finding.remedy = "Check the device, then reboot this node.";
    } else if (!condemned.wished_by.empty()) {
        finding.cause = condemned.wished_by + " requested fencing";
    }
    return finding;
}

/// The bus notices a peer's death some seconds after its last heartbeat.
bool is_bus_up(const api::Paths& paths) {
    return std::ranges::any_of(paths.paths, [](const api::Path& path) {
        return std::ranges::any_of(path.peers, [](const api::PathPeer& peer) {
            return peer.bus && peer.bus->up && (!peer.age || *peer.age > 15s);
        });
    });
}

/// After a start the bus may connect before the first heartbeat counts.
bool awaits_first_beats(const Replies& replies) {
    const std::vector<api::Onset>& onsets = replies.findings.onsets;
    const auto onset = std::ranges::find(onsets, "node:" + replies.status.node, &api::Onset::topic);
    const auto is_unheard = [](const api::Peer& peer) { return peer.verdict == Verdict::unknown; };
    return std::ranges::all_of(replies.status.peers, is_unheard) &&
           (onset == onsets.end() || time_since(replies.status, onset->since) < 10s);
}

/// Half of the votes renew a lease, though they are no quorum.
bool is_renewed(const api::LeaseState& lease) {
    const Duration age_max = std::min<Duration>(2s, lease.length / 4);
    const auto is_fresh = [&](const api::LeaseGrant& one) { return one.age && *one.age < age_max; };
    const auto fresh = std::ranges::count_if(lease.grants, is_fresh);
    return lease.needed > 0 && static_cast<std::uint64_t>(fresh) >= lease.needed;
}

/// This node's VMs that it has seen running, and has stopped or paused for lack of a lease.
std::vector<std::string> halted_vms(const Replies& replies) {
    std::vector<std::string> names;
    if (!replies.status.armed || has_lease(replies.status)) return names;
    for (const api::Vm& vm : replies.vms.vms) {
        const bool is_paused =
            vm.state == api::VmState::paused && vm.on_isolation == OnIsolation::pause;
        if (vm.owner == replies.status.node && vm.wanted != TargetRole::stopped &&
            vm.on_isolation != OnIsolation::keep_running &&
            (is_paused || (vm.has_ended && vm.seen)))
            names.push_back(vm.name);
    }
    return names;
}

/// What becomes of the VMs of a node without quorum.
std::string quorum_impact(const Replies& replies, const std::vector<std::string>& halted) {
    const api::Status& status = replies.status;
    if (!status.armed) return "";
    if (!halted.empty())
        return fmt::format(
            "{} has halted {}, because its lease has ended. It starts no guarded VM until the "
            "quorum returns.",
            status.node, vm_listing(status, halted));
    const auto at_risk = std::ranges::count_if(replies.vms.vms, [&](const api::Vm& vm) {
        return vm.owner == status.node && vm.state == api::VmState::running &&
               vm.on_isolation != OnIsolation::keep_running;
    });
    if (!has_lease(status) || at_risk == 0)
        return status.node + " starts no guarded VM until the quorum returns.";
    if (is_renewed(status.lease))
        return "The VMs of " + status.node +
               " keep running only while the remaining voters renew its lease. No guarded VM "
               "starts "
               "until the quorum returns.";
    const Duration left = status.lease_remaining.value_or(Duration::zero());
    return fmt::format("Unless the quorum returns, {} halts {} VM{} within {} s.", status.node,
                       at_risk, at_risk == 1 ? "" : "s",
                       std::chrono::ceil<std::chrono::seconds>(left).count());
}

Finding lack_of_quorum(const Replies& replies) {
    const api::Status& status = replies.status;
    const std::vector<std::string> halted = halted_vms(replies);
    Finding finding{.what = status.node + " has no quorum",
                    .cause = fmt::format("{} of {} votes are present, {} are needed",
                                         status.votes_together, status.voters, status.votes_needed),
                    .remedy = "Check the network, and boot the nodes that are off.",
                    .impact = quorum_impact(replies, halted),
                    .vms = halted};
    if (have_others_left(status)) {
        finding.cause = "the other voters were stopped in order";
        finding.remedy = "Boot them, unless " + status.node + " is to be shut down too.";
        return finding;
    }
    if (status.isolated) {
        finding.what = status.node + " is isolated, and has no quorum";
        finding.cause = "it receives no heartbeats on any path";
        finding.remedy = "Check its links, and boot the nodes that are off.";
        if (is_bus_up(replies.paths) && !awaits_first_beats(replies))
            finding.remedy += " The bus works, so open the firewall for heartbeats too (UDP 7740).";
    }
    finding.remedy +=
        " If the other nodes have a quorum, ask one of them; if it no longer lists this node, run "
        "`inquest reset-node` here. If they are lost for good, see `inquest recover-quorum "
        "--help`.";
    return finding;
}

Finding lack_of_lease(const api::Status& status) {
    const api::LeaseState& lease = status.lease;
    return finding_of(
        "no-lease",
        {.subject = status.node,
         .node = status.node,
         .what = status.node + " has no lease",
         .cause = fmt::format("fewer than {} of {} voters have renewed it in the last {}",
                              lease.needed, lease.grants.size(), format_duration(lease.length)),
         .remedy = "See `inquest explain self` on " + status.node + "."});
}

/// The list has only the first of these faults. `doctor` shows a lost lease beside any of them.
void check_standing(const Replies& replies, Raised& raise) {
    const api::Status& status = replies.status;
    const std::string& self = status.node;
    if (status.lease_remaining && !has_lease(status)) raise.show("lease", lack_of_lease(status));
    if (status.isolated || !status.quorate)
        raise.show(status.isolated ? "hearing" : "quorum",
                   raise.on(self, "no-quorum", lack_of_quorum(replies)));
    else if (status.condemned)
        raise.on(self, "node-condemned", own_condemnation(self, *status.condemned));
    else if (status.ledger && !has_lease(status))
        raise.all.push_back(lack_of_lease(status));
    else if (status.ledger && !status.coordinator)
        raise.on(self, "no-coordinator",
                 {.what = self + " has no coordinator",
                  .cause = "an election is running, or the ledger's messages do not arrive",
                  .remedy = "If this lasts, see `inquest doctor` on " + self + "."});
}

void check_watchdog(const api::Status& status, Raised& raise) {
    const std::string& self = status.node;
    const api::WatchdogState& watchdog = status.watchdog;
    const std::string drain = "Move its VMs away with `inquest maintenance on " + self + "`";
    if (!watchdog.feed_error.empty()) {
        raise.on(self, "watchdog-not-fed",
                 {.what = self + " does not feed its watchdog",
                  .cause = "the write fails (" + watchdog.feed_error + "), so it may be reset",
                  .remedy = drain + ", then check the device or watchdog-mux."});
        raise.show_last("watchdog");
    } else if (watchdog.open && !watchdog.fed) {
        raise.on(
            self, "watchdog-not-fed",
            {.what = self + " does not feed its watchdog",
             .cause = fmt::format(
                 "it has no lease while VMs may run, so it is reset within {} of the last feed",
                 format_duration(watchdog.reset_within.value_or(Duration::zero()))),
             .remedy = "Restore its network."});
        raise.show_last("watchdog");
    }
    if (!watchdog.trouble.empty()) {
        raise.on(self, "watchdog-not-open",
                 {.what = self + " has no watchdog",
                  .cause = watchdog.trouble,
                  .remedy = "Correct that, or choose another one with `inquest setup` on " + self +
                            ". No guarded VM runs there until it is open."});
        raise.show_last("watchdog");
    }
    if (!watchdog.holder_error.empty()) {
        raise.on(self, "watchdog-no-holder",
                 {.what = self + " has no holder for its watchdog",
                  .cause = watchdog.holder_error,
                  .remedy = drain + " before you restart inquestd there."});
        if (watchdog.open) raise.show_last("holder");
    }
}

}  // namespace

bool is_in_cluster(const api::Status& status) {
    return status.quorate && status.coordinator && has_lease(status) && !status.condemned;
}

bool have_others_left(const api::Status& status) {
    const auto has_left = [](const api::Peer& peer) { return peer.verdict == Verdict::left; };
    return !status.quorate && std::ranges::any_of(status.peers, has_left) &&
           std::ranges::all_of(
               status.peers, [&](const api::Peer& peer) { return !peer.votes || has_left(peer); });
}

void check_own_node(const Replies& replies, Raised& raise) {
    const api::Status& status = replies.status;
    const std::string& self = status.node;
    if (status.removed) {
        raise.on(self, "node-removed",
                 {.what = self + " was removed from the cluster",
                  .cause = status.trouble,
                  .remedy = "Run `inquest reset-node` on it before you invite it again."});
        raise.show_last("member");
        return;
    }
    check_standing(replies, raise);
    check_watchdog(status, raise);
    if (!status.trouble.empty())
        raise.on(self, "ledger-trouble",
                 {.what = self + " takes no full part in the ledger",
                  .cause = status.trouble,
                  .remedy = "See `journalctl -u inquestd` on " + self + "."});
    if (replies.findings.check_age > 2h)
        raise.on(self, "check-overdue",
                 {.what = "the checks of " + self + " are outdated",
                  .cause = "inquest-notifyd does not run, or `inquest doctor` hangs",
                  .remedy = "Run `inquest doctor` on " + self +
                            ", and see `journalctl -u inquest-notifyd`."});
    if (status.cannot_testify) {
        raise.on(self, "node-overloaded",
                 {.what = self + " is too busy to monitor its peers",
                  .cause = "it " + *status.cannot_testify,
                  .remedy = "Lower its load. `inquest doctor` there shows whether inquestd has "
                            "real-time priority."});
        raise.show_last("waking in time");
    }
}

}  // namespace inquest::health
