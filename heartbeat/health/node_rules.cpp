// Which nodes are missing, and which ones take no VMs.
#include "heartbeat/core/settings/level.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/rules.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::health {
namespace {

using wire::HostError;

/// A node's guard and its watchdog follow its first heartbeats within this time.
constexpr Duration startup_time = 20s;

std::string proof_of(const api::CondemnedState& condemned) {
    if (condemned.receipt == Receipt::operator_confirmed)
        return condemned.person + " confirmed that it is off";
    if (condemned.receipt == Receipt::self_fence_elapsed)
        return "its lease and its watchdog have run out";
    if (condemned.receipt == Receipt::storage_cut) return "it is cut off from its storage";
    if (condemned.receipt == Receipt::no_vms) return "it has reported that it runs no VMs";
    if (condemned.cause == api::CondemnedFor::power_off) return "its power was off already";
    return (condemned.switched_by.empty() ? "a fence device" : condemned.switched_by) +
           " switched it off";
}

Finding fenced_node(const api::Peer& peer) {
    const api::CondemnedState& condemned = *peer.condemned;
    Finding finding{
        .what = peer.name + " failed and was fenced",
        .cause = proof_of(condemned) + (condemned.fencing.empty() ? "" : "; " + condemned.fencing),
        .remedy = "Check " + peer.name + " and boot it. It rejoins by itself."};
    if (is_up(peer)) {
        finding.remedy = peer.name + " is heard. If it does not rejoin within a minute, reboot it.";
    } else if (!condemned.fencing.empty()) {
        finding.remedy = "Check " + peer.name +
                         ", and boot it when `inquest health` shows no open fence order any more. "
                         "The device's timeout ends the order.";
    } else if (peer.power_on && peer.power_on->entry > condemned.entry &&
               peer.power_on->stage != PowerOn::Stage::failed) {
        finding.remedy = peer.name + " is being powered on. Check it if it does not come back.";
    } else if (condemned.receipt == Receipt::power_off && condemned.stays_off.empty()) {
        finding.remedy = peer.name + " will be powered on. Check it if it does not come back.";
    } else if (condemned.receipt == Receipt::power_off) {
        finding.command = "inquest fence on " + peer.name;
        finding.remedy = fmt::format(
            "{0} stays off, because {1}. Check {0} and boot it, for example with `{2}`. It rejoins "
            "by itself.",
            peer.name, condemned.stays_off, finding.command);
    } else if (condemned.receipt == Receipt::self_fence_elapsed) {
        finding.remedy = fmt::format(
            "Inquest does not power {0} on, because no fence device has switched it off. If it "
            "does not come back, check {0} and boot it. It rejoins by itself.",
            peer.name);
    } else if (condemned.receipt == Receipt::storage_cut) {
        finding.remedy = "Check " + peer.name +
                         ", and boot it, or reboot it if it still runs. It rejoins by itself.";
    }
    return finding;
}

void check_condemned(const Replies& replies, const api::Peer& peer, Raised& raise) {
    const api::CondemnedState& condemned = *peer.condemned;
    if (condemned.receipt.empty())
        describe_failover(replies, peer,
                          raise.on(peer.name, "node-failed",
                                   {.what = peer.name + " failed and is not fenced",
                                    .cause = condemned.fencing}));
    else
        raise.on(peer.name, "node-fenced", fenced_node(peer));
    if (condemned.cause == api::CondemnedFor::lost_storage) {
        std::string& cause = raise.all.back().cause;
        cause = "it lost the storage of its VMs" + (cause.empty() ? "" : "; " + cause);
    }
    if (condemned.receipt.empty() && is_up(peer) && peer.incarnation > condemned.incarnation)
        raise.all.back().cause =
            "a new boot or a second machine sends heartbeats under its name, and is not accepted";
    if (condemned.cause == api::CondemnedFor::person)
        raise.all.back().what = condemned.wished_by + " asked to fence " + peer.name;
}

void check_absent(const Replies& replies, const api::Peer& peer, Raised& raise) {
    const std::string& name = peer.name;
    const std::string boot = fmt::format(
        "Boot {0}, or run `systemctl start inquestd` there. If it was reset or reinstalled, run "
        "`inquest remove {0}`.",
        name);
    if (peer.verdict == Verdict::left)
        raise.on(name, "node-stopped",
                 {.what = name + " has left", .cause = "it was stopped in order", .remedy = boot});
    else if (peer.verdict == Verdict::unknown)
        raise.on(name, "node-not-seen",
                 {.what = name + " has not been heard yet",
                  .cause = "it may still be booting",
                  .remedy = boot});
    else if (is_lost(peer))
        describe_failover(replies, peer,
                          raise.on(name, "node-lost",
                                   {.what = name + " is " + peer.verdict.text(),
                                    .cause = peer.verdict == Verdict::hung
                                                 ? "its RDMA card answers, and its kernel does not"
                                                 : "no node hears it on any path"}));
    else
        raise.on(name, "node-suspect",
                 {.what = name + " is " + peer.verdict.text(),
                  .cause = "its heartbeats are missing",
                  .remedy = "See `inquest explain " + name + "`."});
}

std::string maintenance_cause(const api::Status& status, const std::string& node) {
    std::vector<std::string> staying;
    for (const api::BriefVm& vm : status.vms) {
        if (vm.owner == node && vm.state == api::VmState::running) staying.push_back(vm.name);
    }
    if (staying.empty()) return "`inquest maintenance on` keeps VMs away from it";
    return "it takes no new VMs, but still runs " + vm_listing(status, staying);
}

/// `member` is the status itself, or one of its peers. `reason` is what inquestd says of it.
template <typename Member>
void check_member(const api::Status& status, const std::string& name, const Member& member,
                  const std::string& reason, bool runs, Raised& raise) {
    const std::string command = "inquest maintenance off " + name;
    if (member.maintenance)
        raise.on(name, "maintenance",
                 {.what = name + (runs ? " is in maintenance" : " is down for maintenance"),
                  .cause = maintenance_cause(status, name),
                  .remedy = fmt::format("When the work is done, {}run `{}`.",
                                        runs ? "" : "boot it, and ", command),
                  .command = runs ? command : ""});
    if (member.pending_fence)
        raise.on(name, "fence-order-open",
                 {.what = name + " takes no VMs yet",
                  .cause = "a fence order against its last boot may still act",
                  .remedy = "Wait until that order has expired."});
    if (!member.state_disk.empty() && member.state_disk != wire::StateDisk::ok) {
        raise.on(name, "state-disk",
                 {.what = fmt::format("the state disk of {} is {}", name, member.state_disk.text()),
                  .cause = "it cannot store the ledger, so it does not vote",
                  .remedy = member.state_disk == wire::StateDisk::full
                                ? "Free space under /var/lib/inquest on " + name + "."
                                : "See `inquest doctor` and `dmesg` on " + name +
                                      ", and repair the disk."});
        api::Check& check = raise.show_last("state disk of " + name);
        if (member.state_disk == wire::StateDisk::failing) check.what += " (" + reason + ")";
    }
}

void check_peer(const Replies& replies, const api::Peer& peer, Raised& raise) {
    const std::string& name = peer.name;
    if (peer.standing == api::Standing::invited) {
        raise.on(
            name, "node-invited",
            {.what = name + " has not joined",
             .cause = peer.reason == expired_invitation_reason ? peer.reason : "it is only invited",
             .remedy = fmt::format("Run `inquest setup` on {0}, or `inquest remove {0}`.", name)});
        return;
    }
    if (peer.condemned)
        check_condemned(replies, peer, raise);
    else if (!is_up(peer) && !peer.maintenance)
        check_absent(replies, peer, raise);
    check_member(replies.status, name, peer, peer.reason, is_up(peer), raise);
    // The verdict alone decides the exit codes, whatever else explains it.
    if (peer.verdict != Verdict::alive && peer.verdict != Verdict::left)
        raise.on(name, "node-degraded",
                 {.what = name + " is " + peer.verdict.text(),
                  .cause = peer.reason,
                  .remedy = "See `inquest explain " + name + "`.",
                  .severity =
                      is_lost(peer) && !peer.maintenance ? Severity::critical : Severity::warning});
    // A dead path is no effect of maintenance, whose severity would then differ between the nodes.
    if (peer.verdict == Verdict::degraded && peer.maintenance &&
        !replies.status.matrix.faults.empty())
        raise.all.back().node.clear();
    if (peer.has_duplicate) {
        raise.on(name, "node-duplicate",
                 {.what = "two machines run as " + name,
                  .cause = "one of them is a copy, and its heartbeats are refused",
                  .remedy = "Switch the copy off, or run `inquest reset-node` on it."});
        raise.show_last("machine of " + name);
    }
    if (peer.config_differs && is_up(peer)) {
        raise("config-differs",
              {.what = "the nodes have different configurations",
               .cause = fmt::format("{} differs from {}", std::min(name, replies.status.node),
                                    std::max(name, replies.status.node)),
               .remedy = replies.status.ledger
                             ? "Run `inquest doctor` on both: one of them lags behind the ledger."
                             : "Make cluster.toml the same on all nodes, then restart inquestd one "
                               "node at a time."});
        raise.show_last("configuration of " + name);
    }
}

Finding unready_room(const api::Room& room) {
    const std::string& name = room.node;
    const bool has_no_guard =
        room.error == HostError::no_guard || room.error == HostError::silent_guard;
    return finding_of(
        "node-takes-no-vms",
        {.subject = name,
         .node = name,
         .what = name + " takes no VMs",
         .cause = room.trouble,
         .remedy = has_no_guard ? "Run `systemctl restart inquest-guardd` on " + name + "."
                                : "If this lasts, correct that on " + name +
                                      "; `inquest doctor` there has more."});
}

/// `doctor` shows the hook also while no VM is guarded, because `vm guard` needs it.
void show_own_room(const api::Room& room, bool needs_guard, Raised& raise) {
    if (room.error == HostError::failed_hook)
        raise.show("hook", unready_room(room)).state = api::Check::failed;
    else if (room.error == HostError::untested_hook)
        raise.show("hook", unready_room(room));
    else if (needs_guard && !room.ready)
        raise.show_last("guard");
}

void check_room(const api::Room& room, const api::Status& status, Raised& raise) {
    const std::string& name = room.node;
    const std::string what = name + " takes no VMs";
    const api::Peer* peer = find_peer(status, name);
    // For an absent node it only keeps the onset, which links the effects of a reboot to their
    // cause.
    if (peer != nullptr && (!is_up(*peer) || peer->standing == api::Standing::invited))
        raise.on(name, "node-takes-no-vms",
                 {.what = what,
                  .cause = "it is absent",
                  .remedy = "Bring it back.",
                  .severity = Severity::advice});
    else if (room.error == HostError::shutdown)
        raise.on(name, "node-stopping",
                 {.what = name + " is shutting down",
                  .cause = room.trouble,
                  .remedy = "Wait until it is back."});
    else if (peer != nullptr && (!room.ready || (status.armed && !room.enforces)) &&
             time_since(status, peer->since).value_or(startup_time) < startup_time)
        raise.on(name, "node-takes-no-vms",
                 {.what = what,
                  .cause = room.ready ? "it has no open watchdog" : room.trouble,
                  .remedy = "Wait a moment, since it may have just come up."});
    else if (!room.ready)
        raise.all.push_back(unready_room(room));
    else if (status.armed && !room.enforces)
        raise.on(name, "node-takes-no-vms",
                 {.what = what,
                  .cause = "it has no open watchdog",
                  .remedy = "Choose one with `inquest setup` on " + name + "."});
}

Finding key_in_token(const api::Status& status) {
    Finding finding{.what = "a join token of release 0.5 or before holds the cluster key",
                    .cause = "the key changes by itself once all members are up",
                    .remedy = "Keep those tokens secret until then, also the used ones."};
    for (const api::Peer& peer : status.peers) {
        if (peer.standing != api::Standing::invited || peer.reason == expired_invitation_reason)
            continue;
        finding.cause += ", and no invitation is open";
        finding.remedy += " `inquest remove " + peer.name + "` withdraws that node's invitation.";
        break;
    }
    return finding;
}

Finding waiting_key(const api::Status& status) {
    Finding finding{.what = "the old cluster key still works",
                    .cause = "not every member has loaded the new key yet",
                    .remedy = "If this lasts, see `inquest doctor` on each node."};
    std::vector<std::string> missing;
    for (const api::Peer& peer : status.peers) {
        if (peer.standing == api::Standing::joined && !is_up(peer)) missing.push_back(peer.name);
    }
    if (missing.empty()) return finding;
    finding.cause = "the new key waits for " + listing(missing);
    finding.remedy = fmt::format(
        "Bring {0} back. If it is lost for good, run `inquest remove {0}`.", missing.front());
    return finding;
}

}  // namespace

bool is_lost(const api::Peer& peer) {
    return peer.verdict == Verdict::lost || peer.verdict == Verdict::hung ||
           peer.verdict == Verdict::held;
}

void check_nodes(const Replies& replies, Raised& raise) {
    const api::Status& status = replies.status;
    check_member(status, status.node, status, status.trouble, true, raise);
    for (const api::Peer& peer : status.peers) check_peer(replies, peer, raise);
    for (const api::Room& room : replies.vms.rooms) {
        const bool needs_guard = room.role != Role::witness && !status.vms.empty();
        if (needs_guard) check_room(room, status, raise);
        if (room.node == status.node) show_own_room(room, needs_guard, raise);
    }
    for (const api::HostReport& report : replies.findings.peers) {
        if (report.silent)
            raise.on(report.node, "node-silent",
                     {.what = report.node + " does not report its health",
                      .cause = "its heartbeats arrive, and its reports do not",
                      .remedy = "Run `inquest doctor` on " + report.node + "."});
    }
    if (status.token_holds_key) raise("token-holds-key", key_in_token(status));
    if (status.key_waits) raise("key-change-waits", waiting_key(status));
    if (status.ledger && status.level < supported_level)
        raise(
            "upgrade-unfinished",
            {.what = "the upgrade is not finished",
             .cause = "some node runs an older release, and this list lacks that node's own faults",
             .remedy = upgrade_remedy});
}

}  // namespace inquest::health
