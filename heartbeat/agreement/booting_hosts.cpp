#include "heartbeat/agreement/booting_hosts.hpp"

#include "heartbeat/core/cluster/handover_rules.hpp"
#include "heartbeat/core/cluster/storage_cover.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/ledger/membership.hpp"

#include <algorithm>
#include <vector>

namespace inquest::agreement {
namespace {

/// True if the fence level has only storage devices, and their cut frees all VMs of the member.
bool frees_by_cut(const ClusterState& state, const AgreedMember& member, const FenceLevel& level) {
    std::vector<std::uint64_t> cut = member.condemnation->fenced_storages;
    for (const FenceMethod& part : level) {
        const FenceDevice* device = state.device(part.device);
        if (device == nullptr || device->proves != FenceProof::storage ||
            !storage_fence_gap(state, *device, member.id).empty())
            return false;
        for (const std::string& storage : device->covers) cut.push_back(digest_of(storage));
    }
    std::ranges::sort(cut);
    return std::ranges::all_of(state.vms.list, [&](const GuardedVm& vm) {
        const bool is_its =
            is_co_owner(vm, member.id) || (is_owned(state, vm) && vm.owner->member == member.id);
        return !is_its || are_disks_fenced(cut, vm);
    });
}

}  // namespace

void BootingHosts::follow_heartbeats(const Replica& replica) {
    const auto is_settled = [&](const auto& one) {
        return replica.state.member(one.first) == nullptr ||
               ledger::contains(replica.reachability.heard_by_any, one.first);
    };
    std::erase_if(since_, is_settled);
    std::erase_if(unanswered_, is_settled);
}

void BootingHosts::on_boot_applied(const Replica& replica, MemberId booted) {
    // A daemon that restarts applies old boots again.
    if (replica.state.index <= replica.restored_last) return;
    for (const AgreedMember& member : replica.state.members)
        since_.try_emplace(member.id, replica.now);
    since_.erase(booted);
    follow_heartbeats(replica);
}

void BootingHosts::take(const Replica& replica, const PowerResult& result) {
    const AgreedMember* member = replica.state.member(result.target);
    const FenceDevice* device = replica.state.device(result.device);
    if (member == nullptr || device == nullptr || device->proves != FenceProof::power ||
        !ledger::contains(replica.reachability.missed, member->id))
        return;
    // An order cancels the query that runs on its device.
    if (member->condemnation && member->condemnation->attempt) return;
    if (result.power == Power::unknown)
        unanswered_[member->id].insert(device->name);
    else if (unanswered_[member->id].erase(device->name) > 0)
        since_.try_emplace(member->id, replica.now);
}

bool BootingHosts::may_be_booting(const Replica& replica, MemberId member) const {
    const auto since = since_.find(member);
    return since != since_.end() && replica.now < after(since->second, boot_patience);
}

bool BootingHosts::spares(const Replica& replica, const AgreedMember& condemned) const {
    const ClusterState& state = replica.state;
    const Condemnation& stands = *condemned.condemnation;
    if (!may_be_booting(replica, condemned.id) || !stands.requested_by.empty() ||
        !stands.freed_vms.empty() || condemned.enforcement != Enforcement::on)
        return false;
    return owns_any(state, condemned.id) &&
           std::ranges::any_of(condemned.fence.levels, [&](const FenceLevel& level) {
               return frees_by_cut(state, condemned, level);
           });
}

}  // namespace inquest::agreement
