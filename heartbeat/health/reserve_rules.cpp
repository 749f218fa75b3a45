// Would the VMs start elsewhere, once their node is fenced?
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>

namespace inquest::health {
namespace {

void check_votes(const api::Status& status, Raised& raise) {
    if (!status.ledger) return;
    // A node counts while any member hears it, so that all nodes count alike.
    std::vector<std::string> missing;
    for (const api::Peer& peer : status.peers) {
        if (peer.votes && !is_up(peer)) missing.push_back(peer.name);
    }
    const std::int64_t present = status.voters - std::ssize(missing);
    if (present > status.votes_needed) return;
    raise("quorum-no-reserve",
          {.node = missing.empty() ? "" : missing.front(),
           .what = "the quorum has no reserve",
           .cause = fmt::format("it needs {} of {} votes and has {}, so no VM would fail over",
                                status.votes_needed, status.voters, present),
           .remedy = missing.empty() ? votes_remedy : "Bring " + missing.front() + " back.",
           .severity = status.armed ? Severity::warning : Severity::advice});
}

void check_room_for(const api::Vm& vm, Raised& raise) {
    const std::string name = shell_name(vm.name);
    Finding& finding =
        raise("vm-no-failover",
              {.subject = vm.name,
               .node = vm.owner.value_or(""),
               .what = "no other node can take " + label(vm),
               .cause = vm.obstacles,
               .remedy = "`inquest explain " + name +
                         "` lists what each node lacks. A disk must be shared, never copied.",
               .vms = {vm.name}});
    if (vm.nodes.size() == 1) {
        finding.cause = "its --nodes allow only " + vm.nodes.front();
        finding.remedy = fmt::format(
            "Allow more nodes, as with `inquest vm guard {}`. If one node is intended, run "
            "`inquest health mute vm-no-failover {}`.",
            shell_name(vm.name, "", "--nodes all"), shell_name(vm.name, "", "--for 365d"));
    } else if (std::ssize(vm.fits) > std::ranges::count(vm.fits, finding.node)) {
        finding.cause = "the other VMs of " + finding.node + " would take the room that is left";
        finding.remedy = "Stop or shrink a VM, or add memory; `inquest capacity` has the figures.";
    } else if (finding.cause.empty()) {
        finding.cause = "no other node meets its needs";
    }
}

void check_standby_storage(const api::Room& room, Raised& raise) {
    if (room.lost_storages.empty()) return;
    raise("standby-no-storage",
          {.subject = room.node,
           .node = room.node,
           .what = room.node + " has lost a storage that a failover would need",
           .cause = "it cannot read " + listing(room.lost_storages),
           .remedy = "Restore the access of " + room.node + " to that storage."});
}

/// A VM that runs elsewhere shows that the fault lies with the node.
void check_standby_starts(const Replies& replies, const std::string& node, Raised& raise) {
    int count = 0;
    std::string name, why;
    for (const api::Vm& vm : replies.vms.vms) {
        if (vm.state != api::VmState::running || vm.owner == node) continue;
        for (const api::VmRecord& failure : vm.failures) {
            if (failure.node != node || failure.what != VmFailure::What::start_failed) continue;
            const auto then = parse_wall(failure.time), now = parse_wall(replies.status.time);
            if (!then || !now || *now - *then > std::chrono::days(1)) continue;
            ++count;
            name = vm.name;
            if (!failure.why.empty()) why = failure.why;
        }
    }
    if (count < 2) return;
    raise.on(node, "standby-fails-starts",
             {.what = fmt::format("{} starts of VMs have failed on {}", count, node),
              .cause = why.empty() ? "the hypervisor's log there has the reason" : why,
              .remedy = fmt::format("Correct the cause on {}. `inquest vm start {}` then clears "
                                    "that VM's failures, and leaves it running.",
                                    node, shell_name(name))});
}

/// `inquest vm rebalance` also evens out smaller differences.
void check_balance(const api::Vms& vms, Raised& raise) {
    constexpr std::int64_t lopsided_percent = 25;
    const auto move = std::ranges::find_if(vms.rebalance, [](const api::PlannedMove& one) {
        return one.from_percent - one.to_percent >= lopsided_percent;
    });
    if (move == vms.rebalance.end()) return;
    raise("cluster-lopsided",
          {.what = "the VMs are spread unevenly",
           .cause = move->from + " has much more of its memory in use than " + move->to,
           .remedy = "`inquest vm rebalance` shows live moves that even it out.",
           .command = "inquest vm rebalance"});
}

std::set<std::string> vms_behind_long_lease(const api::Vms& vms) {
    std::set<std::string> names;
    for (const api::NodeForecast& node : vms.forecast) {
        if (!node.down) names.insert(node.long_lease_vms.begin(), node.long_lease_vms.end());
    }
    return names;
}

void check_long_lease(const Replies& replies, Raised& raise) {
    std::set<std::string> waiting = vms_behind_long_lease(replies.vms);
    // The item of its storage names such a VM, and the lease.
    for (const api::Vm& vm : replies.vms.vms) {
        if (!vm.uncovered.empty()) waiting.erase(vm.name);
    }
    if (waiting.empty()) return;
    const std::vector<std::string> vms(waiting.begin(), waiting.end());
    raise("vm-waits-for-lease",
          {.what = fmt::format("after a power cut, {} would wait for the lease of {}",
                               vm_listing(replies.status, vms), text(replies.status.lease.length)),
           .cause = "a BMC has no power then, and no other fence device gives the proof",
           .remedy = "Add Ceph or a power strip as a fencing level of its own. Or shorten `lease`, "
                     "which is how long the VMs outlast a loss of all paths. If the wait is "
                     "acceptable, mute this item.",
           .vms = vms});
}

void check_cover(const Replies& replies, Raised& raise) {
    const std::set<std::string> waiting = vms_behind_long_lease(replies.vms);
    const auto waits = [&](const std::string& vm) { return waiting.contains(vm); };
    const std::string lease = ", which follows the lease of " + text(replies.status.lease.length);
    std::map<std::string, std::vector<std::string>> vms_by_storage;
    for (const api::Vm& vm : replies.vms.vms) {
        for (const std::string& storage : vm.uncovered) vms_by_storage[storage].push_back(vm.name);
    }
    for (const auto& [storage, vms] : vms_by_storage) {
        const std::string names = vm_listing(replies.status, vms);
        raise("storage-uncovered",
              {.subject = storage.empty() ? "unnamed" : storage,
               .what = fmt::format("the storage cut does not cover {} of {}",
                                   storage.empty() ? "a disk or folder" : storage, names),
               .cause = "a failover has to wait for a power-off or a watchdog" +
                        (std::ranges::any_of(vms, waits) ? lease : ""),
               .remedy = cover_remedy(storage),
               .vms = vms});
    }
}

}  // namespace

std::string cover_remedy(const std::string& storage) {
    const std::string add = "If the device really cuts a node off from that storage, add \"" +
                            storage +
                            "\" to its `covers`, and run `inquest config push`; a false entry "
                            "would let a VM run twice. Or move";
    return (storage.empty() ? "Move" : add) +
           " the disks to a storage that is covered. If the wait is acceptable, mute this item.";
}

void check_reserves(const Replies& replies, Raised& raise) {
    const api::Status& status = replies.status;
    check_votes(status, raise);
    if (!status.armed && !status.vms.empty())
        raise("not-armed", {.what = "guarded VMs would not fail over",
                            .cause = "the cluster is not armed",
                            .remedy = "Run `inquest arm`.",
                            .command = "inquest arm"});
    for (const api::Room& room : replies.vms.rooms) {
        check_standby_storage(room, raise);
        check_standby_starts(replies, room.node, raise);
        for (const std::string& name : room.stranded) {
            if (const api::Vm* vm = find_vm(replies.vms, name)) check_room_for(*vm, raise);
        }
    }
    check_cover(replies, raise);
    check_long_lease(replies, raise);
    check_balance(replies.vms, raise);
}

}  // namespace inquest::health
