#include "heartbeat/cli/text/stop_text.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace inquest::cli {
namespace {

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
    if (owner == nullptr || is_up(*owner) || !owner->condemned || owner->self_fence_left ||
        owner->condemned->is_fencing || !owner->condemned->receipt.empty())
        return std::nullopt;
    return wire::ErrorReply{
        {what, owner->name + " owns " + label(vm) + " and is lost, and nothing has fenced it",
         "the request stays; boot " + owner->name + ", or see `inquest explain " + owner->name +
             "` for what frees its VMs"},
        wire::Exit::failed};
}

}  // namespace inquest::cli
