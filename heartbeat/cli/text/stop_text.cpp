#include "heartbeat/cli/text/stop_text.hpp"

#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/rules.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace inquest::cli {
namespace {

constexpr std::chrono::seconds restart_within{5};

/// The node is condemned, and each of its fence devices has had its try in vain.
bool is_unfenced(const api::Peer& peer) {
    return peer.condemned && !peer.condemned->is_fencing && peer.condemned->receipt.empty();
}

/// Also true for a power-on that is due. Only a condemnation shows that a finished order is new.
bool is_powered_on(const api::Peer& peer) {
    if (peer.condemned && peer.condemned->receipt == Receipt::power_off)
        return peer.condemned->stays_off.empty();
    if (!peer.power_on || peer.power_on->stage == PowerOn::Stage::failed) return false;
    return peer.condemned ? peer.power_on->entry > peer.condemned->entry
                          : peer.power_on->stage != PowerOn::Stage::done;
}

bool is_living(const api::Status& status, const std::string& node) {
    const api::Peer* peer = find_peer(status, node);
    return peer == nullptr || is_up(*peer);
}

/// An owner gives an ended guest up once its writes are out, but only a quorum can record that.
bool is_on_living_host(const api::Status& status, const api::Vm& vm) {
    if (vm.state == api::VmState::running || vm.state == api::VmState::paused) return true;
    if (vm.co_owner && is_living(status, *vm.co_owner)) return true;
    if (!vm.owner) return vm.state == api::VmState::stopping;
    const bool has_ended =
        vm.has_ended || (vm.owner == status.node && status.guests == RunningVms::none);
    return is_living(status, *vm.owner) && (status.quorate || !has_ended);
}

}  // namespace

std::optional<wire::ErrorReply> early_end_of_stop(const api::Status& status,
                                                  const api::Vms& reply) {
    if (!status.ledger || !reply.ledger) return std::nullopt;
    std::vector<std::string> doubts;
    if (!status.quorate) doubts.emplace_back("this node has no quorum, so its view may be old");
    bool is_agreed = true;
    for (const api::Vm& vm : reply.vms) {
        if (is_on_living_host(status, vm)) return std::nullopt;
        is_agreed = is_agreed && (vm.stops_with_cluster || vm.wanted == TargetRole::stopped);
    }
    for (const api::Peer& peer : status.peers) {
        std::vector<std::string> names;
        for (const api::Vm& vm : reply.vms) {
            if (vm.owner == peer.name && !is_up(peer)) names.push_back(label(vm));
        }
        if (!names.empty())
            doubts.push_back(peer.name + " is silent, and may still run " + listing(names));
    }
    if (doubts.empty()) return std::nullopt;
    const std::string what = "no host that answers runs a guarded VM, but the stop is not ";
    if (is_agreed)
        return wire::ErrorReply{{what + "confirmed", join(doubts, ", and "),
                                 "check the silent hosts before you switch their storage off"},
                                wire::Exit::degraded};
    return wire::ErrorReply{
        {what + "agreed", join(doubts, ", and "), "the VMs start again when enough nodes are back"},
        wire::Exit::no_quorum};
}

std::optional<wire::ErrorReply> wait_for_person(const api::Status& status, const api::Vm& vm,
                                                const std::string& what) {
    const api::Peer* owner = find_peer(status, vm.owner.value_or(""));
    if (owner == nullptr || is_up(*owner) || !is_unfenced(*owner) || owner->self_fence_left)
        return std::nullopt;
    return wire::ErrorReply{
        {what, owner->name + " owns " + label(vm) + " and is lost, and nothing has fenced it",
         "the request stays; boot " + owner->name + ", or see `inquest explain " + owner->name +
             "` for what frees its VMs"},
        wire::Exit::failed};
}

std::optional<wire::ErrorReply> early_end_of_power_on(const api::Status& status,
                                                      const std::string& node,
                                                      const std::string& what, Duration patience) {
    const api::Peer* peer = find_peer(status, node);
    if (peer == nullptr) return std::nullopt;
    const bool keeps_vms = !status.armed || (peer->maintenance && peer->verdict == Verdict::left);
    if (peer->condemned ? !is_unfenced(*peer) : !keeps_vms) return std::nullopt;
    if (!peer->self_fence_left)
        return wire::ErrorReply{
            {what, "it still owns VMs, and nothing has fenced it",
             "power it on by hand, or see `inquest explain " + node + "` for what frees its VMs"},
            wire::Exit::failed};
    if (*peer->self_fence_left <= patience) return std::nullopt;
    return wire::ErrorReply{
        {what, "it still owns VMs, until the wait for its watchdog is over",
         "that wait ends by itself " + health::countdown(*peer->self_fence_left) +
             "; then run this command again"},
        wire::Exit::failed};
}

bool stays_away(const api::Status& status, const std::string& node) {
    const api::Peer* peer = find_peer(status, node);
    if (peer == nullptr || is_up(*peer) || is_powered_on(*peer)) return false;
    return peer->condemned || health::time_since(status, peer->since) > restart_within;
}

}  // namespace inquest::cli
