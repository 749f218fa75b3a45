#include "heartbeat/core/cluster/power_on_rules.hpp"

#include "heartbeat/core/cluster/attempts.hpp"
#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/recovery_rules.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"

#include <algorithm>

namespace inquest {
namespace {

using PowerStage = PowerOn::Stage;

bool continues(const AgreedMember& member, const PowerOn& step, PowerStage before) {
    return member.power_on && member.power_on->stage == before &&
           member.power_on->index == step.index && member.power_on->by == step.by;
}

EntryRefusal end_power_on(AgreedMember& member, const PowerOn& step) {
    const bool is_refused =
        step.stage == PowerStage::failed && continues(member, step, PowerStage::requested);
    if (!continues(member, step, PowerStage::ordered) && !is_refused) return EntryRefusal::already;
    member.power_on->stage = step.stage;
    member.power_on->why = step.why;
    // After a failure a device may still act, so that order has to expire.
    if (step.stage == PowerStage::done && member.pending_fence &&
        member.pending_fence->index == step.index)
        member.pending_fence.reset();
    return EntryRefusal::none;
}

/// A BMC that has lost its power is silent at first, and later finds its host booting. Of two
/// orders that are open at that time, the second finds it off.
bool was_on_when_switched(const ClusterState& state, const Condemnation& condemnation) {
    if (state.level < 4 || (state.level < 5 && condemnation.cause != Cause::silence)) return false;
    bool was_on = false;
    for (const FenceAttempt* attempt : attempts_of(condemnation)) {
        for (const FenceTask& task : attempt->tasks) {
            if (task.proves != FenceProof::power || task.result != FenceStatus::done) continue;
            if (task.why != found_on_remark && state.level < 5) return false;
            was_on = was_on || task.why == found_on_remark;
        }
    }
    return was_on;
}

/// A host that is condemned for its storage is heard until the order.
bool had_power(const ClusterState& state, const Condemnation& condemnation) {
    return condemnation.was_found_on || condemnation.cause == Cause::lost_storage ||
           was_on_when_switched(state, condemnation);
}

/// Without an attempt, only an open order against the previous boot sets that flag.
bool was_hit_by_earlier_order(const Condemnation& condemnation) {
    return condemnation.was_found_on && condemnation.attempts == 0 &&
           condemnation.receipt != Receipt::operator_confirmed;
}

/// The order has found the host on, although nothing showed that it had power when it fell silent.
bool was_cut_off_while_booting(const ClusterState& state, const Condemnation& condemnation) {
    if (was_hit_by_earlier_order(condemnation)) return true;
    return state.level >= 5 && condemnation.cause != Cause::lost_storage &&
           !condemnation.was_found_on && was_on_when_switched(state, condemnation);
}

}  // namespace

std::vector<const FenceDevice*> devices_to_power_on(const ClusterState& state,
                                                    const AgreedMember& member) {
    std::vector<const FenceDevice*> devices;
    const auto add = [&](const FenceDevice* device) {
        if (device != nullptr && device->proves == FenceProof::power &&
            std::ranges::count(devices, device) == 0)
            devices.push_back(device);
    };
    if (member.condemnation && member.condemnation->receipt == Receipt::power_off) {
        for (const FenceAttempt* attempt : attempts_of(*member.condemnation)) {
            for (const FenceTask& task : attempt->tasks) {
                if (task.result == FenceStatus::done) add(state.device(task.method.device));
            }
        }
    }
    for (const FenceLevel& level : member.fence.levels) {
        if (!devices.empty()) break;
        if (is_contradicted(member, level)) continue;
        for (const FenceDevice* device : power_devices(state, level)) add(device);
    }
    return devices;
}

EntryRefusal check_power_on(const ClusterState& state, const AgreedMember& member) {
    if (devices_to_power_on(state, member).empty()) return EntryRefusal::no_fence_device;
    if (owns_any(state, member.id)) return EntryRefusal::owned;
    if (member.pending_fence) return EntryRefusal::being_fenced;
    if (!member.condemnation) return EntryRefusal::none;
    const Condemnation& condemnation = *member.condemnation;
    const bool awaits_receipt =
        condemnation.receipt == Receipt::none && is_receipt_needed(state, member);
    return awaits_receipt || condemnation.abandoned || awaits_device(condemnation)
               ? EntryRefusal::being_fenced
               : EntryRefusal::none;
}

bool was_switched_off(const AgreedMember& member) {
    return member.condemnation && (member.condemnation->receipt == Receipt::power_off ||
                                   was_hit_by_earlier_order(*member.condemnation));
}

bool may_be_powered_on(const AgreedMember& member) {
    return member.condemnation && member.power_on &&
           member.power_on->index > member.condemnation->index;
}

std::string_view why_stays_off(const ClusterState& state, const AgreedMember& member,
                               std::int64_t wall_seconds) {
    const auto is_recent = [&](std::int64_t when) {
        return are_within(when, wall_seconds, power_on_window);
    };
    if (!was_switched_off(member)) return "no fence device has switched it off";
    if (may_be_powered_on(member)) return "it has had an order to power on already";
    if (state.level < 5 && member.condemnation->cause == Cause::lost_storage)
        return "it was fenced for its storage";
    if (!member.condemnation->requested_by.empty()) return "an administrator has switched it off";
    if (!recovery_policy(state).power_on) return "recovery.power_on is not set";
    if (!had_power(state, *member.condemnation)) return "Inquest has not found it on";
    if (member.maintenance == Maintenance::on) return "it is in maintenance mode";
    const bool is_limited = !was_cut_off_while_booting(state, *member.condemnation);
    if (is_limited && std::ranges::count_if(member.failures, is_recent) >= 2)
        return "it has failed twice within a day";
    if (is_limited && member.powered_on_at && is_recent(*member.powered_on_at))
        return "it was powered on once within the last day";
    return state.armed == Armed::no ? "the cluster is not armed" : "";
}

EntryRefusal set_power_on(ClusterState& state, const PowerOnSet& entry) {
    const PowerOn& step = entry.step;
    AgreedMember* member = state.member(entry.member);
    if (member == nullptr) return EntryRefusal::no_member;
    if (step.user.size() > name_bytes_max || step.why.size() > fence_why_bytes_max ||
        (step.stage == PowerStage::requested && step.user.empty()))
        return EntryRefusal::malformed;
    if (step.stage == PowerStage::done || step.stage == PowerStage::failed)
        return end_power_on(*member, step);
    if (const EntryRefusal refusal = check_power_on(state, *member); refusal != EntryRefusal::none)
        return refusal;
    Duration timeout{};
    for (const FenceDevice* device : devices_to_power_on(state, *member)) {
        if (step.by == member->id || !may_run_device(*device, step.by))
            return EntryRefusal::invalid_executor;
        timeout = std::max(timeout, device->timeout);
    }
    if (step.stage == PowerStage::ordered) {
        const bool is_due = step.user.empty()
                                ? why_stays_off(state, *member, entry.wall_seconds).empty()
                                : continues(*member, step, PowerStage::requested);
        if (!is_due) return EntryRefusal::already;
        if (step.user.empty()) member->powered_on_at = entry.wall_seconds;
        member->pending_fence = OpenOrder{state.index, timeout};
    }
    member->power_on = PowerOn{step.stage, state.index, step.by, step.user};
    return EntryRefusal::none;
}

}  // namespace inquest
