#include "heartbeat/core/cluster/unfencing_rules.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"

#include <algorithm>

namespace inquest {

EntryRefusal begin_unfencing(ClusterState& state, const UnfencingBegun& begun) {
    AgreedMember* member = state.member(begun.member);
    if (member == nullptr) return EntryRefusal::no_member;
    if (member->incarnation != begun.incarnation) return EntryRefusal::old_incarnation;
    if (member->condemnation) return EntryRefusal::condemned;
    if (member->pending_fence) return EntryRefusal::being_fenced;
    if (predecessor_of(state, *member) != nullptr) return EntryRefusal::predecessor;
    if (begun.applied < member->revocation_index) return EntryRefusal::loss_not_applied;
    const FenceDevice* device = state.device(begun.device);
    if (device == nullptr || device->proves != FenceProof::storage) return EntryRefusal::no_device;
    OpenUnfencing* open = find_in(
        member->unfencings, [&](const OpenUnfencing& each) { return each.device == begun.device; });
    const bool repeats = open != nullptr;
    if (open == nullptr) {
        if (member->unfencings.size() >= open_unfencings_max) return EntryRefusal::no_room;
        open = &member->unfencings.emplace_back();
    }
    *open = {begun.device, {state.index, std::max(open->order.timeout, device->timeout)}, repeats};
    return EntryRefusal::none;
}

EntryRefusal end_order(ClusterState& state, const OrderEnded& ended) {
    AgreedMember* member = state.member(ended.member);
    if (member == nullptr) return EntryRefusal::no_member;
    if (member->pending_fence && member->pending_fence->index == ended.begun) {
        if (ended.waited < order_lifetime(*member->pending_fence)) return EntryRefusal::too_soon;
        member->pending_fence.reset();
        return EntryRefusal::none;
    }
    const auto abandoned =
        member->condemnation ? abandoned_after_receipt(*member->condemnation) : std::nullopt;
    if (abandoned && abandoned->index == ended.begun &&
        expire_abandoned(state, *member->condemnation, ended) == EntryRefusal::none)
        return EntryRefusal::none;
    if (member->condemnation && find_attempt(*member->condemnation, ended.begun) != nullptr)
        return expire_attempt(state, *member->condemnation, ended);
    auto& all = member->unfencings;
    const auto open = std::find_if(all.begin(), all.end(), [&](const OpenUnfencing& each) {
        return each.order.index == ended.begun;
    });
    if (open == all.end()) return EntryRefusal::already;
    const bool must_expire = ended.waited != Duration::zero() || open->repeats;
    if (must_expire && ended.waited < order_lifetime(open->order)) return EntryRefusal::too_soon;
    all.erase(open);
    return EntryRefusal::none;
}

bool is_unfencing(const AgreedMember& member, std::string_view device) {
    return std::any_of(member.unfencings.begin(), member.unfencings.end(),
                       [&](const OpenUnfencing& open) { return open.device == device; });
}

}  // namespace inquest
