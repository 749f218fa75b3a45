#include "heartbeat/core/cluster/condemnation_rules.hpp"

#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/cut_off_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/host_failures.hpp"
#include "heartbeat/core/cluster/move_rules.hpp"
#include "heartbeat/core/cluster/recovery_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/quorum.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace inquest {
namespace {

using Refusal = EntryRefusal;

/// True if the list has only voters, each once, and a majority of them.
bool are_a_majority(const ClusterState& state, const VoterSet& testifiers) {
    const bool ascend = std::adjacent_find(testifiers.begin(), testifiers.end(),
                                           std::greater_equal<>()) == testifiers.end();
    const bool all_vote =
        std::all_of(testifiers.begin(), testifiers.end(), [&](MemberId testifier) {
            const AgreedMember* member = state.member(testifier);
            return member != nullptr && member->votes == Vote::yes;
        });
    return ascend && all_vote &&
           has_quorum(static_cast<int>(testifiers.size()), static_cast<int>(state.votes()));
}

/// An automatic condemnation needs an armed cluster and the testimony of a majority.
EntryRefusal check_silence(const ClusterState& state, const Condemned& condemned) {
    if (state.armed == Armed::no) return Refusal::not_armed;
    if (condemned.silence <= Duration::zero()) return Refusal::malformed;
    if (condemned.cause == Cause::no_lease && !owns_any(state, condemned.member))
        return Refusal::not_owner;
    return are_a_majority(state, condemned.testifiers) ? Refusal::none : Refusal::invalid_state;
}

bool is_purely_manual(const Condemned& condemned) {
    return condemned.silence == Duration::zero() && condemned.testifiers.empty() &&
           condemned.hold == Hold::none && condemned.cause == Cause::silence &&
           condemned.user.size() <= name_bytes_max;
}

/// A manual request needs neither arming nor testimony, but the member must have a fence device.
EntryRefusal check_manual_request(const AgreedMember& member, const Condemned& condemned) {
    if (!is_purely_manual(condemned)) return Refusal::malformed;
    return check_fence_devices(member);
}

/// A node in maintenance mode is not condemned automatically, so `confirm-off` both condemns it and
/// gives the receipt.
EntryRefusal check_confirmation(const AgreedMember& member, const Condemned& condemned) {
    if (condemned.user.empty() || !is_purely_manual(condemned)) return Refusal::malformed;
    if (member.condemnation) return Refusal::condemned;
    return member.maintenance == Maintenance::on ? Refusal::none : Refusal::no_condemnation;
}

EntryRefusal check_reason(const ClusterState& state, const AgreedMember& member,
                          const Condemned& condemned) {
    if (condemned.cause == Cause::lost_storage) return check_lost_storage(state, condemned);
    if (condemned.is_confirmed_off) return check_confirmation(member, condemned);
    return condemned.user.empty() ? check_silence(state, condemned)
                                  : check_manual_request(member, condemned);
}

/// `inquest fence off` also reaches a condemned node for which the cluster has asked no device.
bool replaces(const ClusterState& state, const Condemned& condemned, const Condemnation& current) {
    return state.level >= 1 && !condemned.user.empty() && current.requested_by.empty() &&
           !current.attempt;
}

/// It also reaches a node that is only cut off. That condemnation stays, since it keeps the cut.
bool resumes(const ClusterState& state, const Condemned& condemned, const AgreedMember& member) {
    return !condemned.user.empty() && is_purely_manual(condemned) && !condemned.is_confirmed_off &&
           can_power_off_after_cut(state, member);
}

void resume_on_request(ClusterState& state, AgreedMember& member, const std::string& user) {
    Condemnation& current = *member.condemnation;
    current.requested_by = user;
    current.hold = Hold::none;
    // A fence for lost storage ends when it helps no VM.
    if (current.cause == Cause::lost_storage) current.cause = Cause::silence;
    resume_fencing(state, member);
}

/// The member's current condemnation if it has that index, else nullptr.
Condemnation* current_condemnation(AgreedMember* member, std::uint64_t index) {
    const bool current =
        member != nullptr && member->condemnation && member->condemnation->index == index;
    return current ? &*member->condemnation : nullptr;
}

/// After a receipt that no device gave, answers of devices are no longer recorded. An open order is
/// abandoned, so that it delays an acquittal only until its timeout.
void abandon_after_receipt(const ClusterState& state, Condemnation& current) {
    if (state.level >= 3 && !takes_results(state, current)) abandon_orders(state, current);
}

bool is_abandoned(const Condemnation& current) {
    return current.receipt != Receipt::none && !has_device_receipt(current) && current.abandoned &&
           current.abandoned->index > current.attempt->index;
}

/// Such a node owns VMs that the cut has not covered. Their guests would end with its lease.
bool is_partly_cut_for_storage(const ClusterState& state, const Condemnation& current) {
    return state.level >= 5 && current.cause == Cause::lost_storage &&
           current.receipt == Receipt::none && !current.fenced_storages.empty();
}

/// True if a device may still be running, or if only its answer keeps the node's VMs from running
/// twice.
bool is_being_fenced(const ClusterState& state, const Condemnation& condemnation) {
    const auto all = attempts_of(condemnation);
    return std::any_of(all.begin(), all.end(), [&](const FenceAttempt* attempt) {
        if (has_ended_in_failure(*attempt)) return false;
        if (is_partly_cut_for_storage(state, condemnation) && !switches_power(*attempt))
            return awaits_device(*attempt);
        if (is_abandoned(condemnation))
            return !has_fenced_itself(condemnation) &&
                   std::ranges::count(attempt->tasks, FenceStatus::done, &FenceTask::result) > 0;
        return state.level < 1 || awaits_device(*attempt) || !has_fenced_itself(condemnation);
    });
}

/// A device may carry out an order against the previous boot after the next one has joined. A
/// fence that a person has asked for counts as no failure, so such a host stays off.
bool may_be_hit_by_earlier_order(const ClusterState& state, const AgreedMember& member,
                                 const Condemned& condemned) {
    const std::optional<OpenOrder>& open = member.pending_fence;
    return state.level >= 5 && condemned.cause == Cause::silence && open &&
           open->timeout > Duration::zero() && !member.failures.empty() &&
           are_within(member.failures.back(), condemned.wall_seconds, std::chrono::minutes(15)) &&
           !(member.power_on && member.power_on->index == open->index);
}

}  // namespace

bool has_fenced_itself(const Condemnation& condemnation) {
    for (const FenceAttempt* attempt : attempts_of(condemnation)) {
        for (const FenceTask& task : attempt->tasks) {
            if (task.method.kind == FenceMethod::Kind::self_fencing &&
                task.result == FenceStatus::done)
                return true;
        }
    }
    return condemnation.receipt == Receipt::no_vms ||
           condemnation.receipt == Receipt::self_fence_elapsed;
}

bool is_power_off_requested(const AgreedMember& condemned) {
    return !condemned.condemnation->requested_by.empty() &&
           check_fence_devices(condemned) != Refusal::contradicted;
}

bool is_only_cut_off(const ClusterState& state, const AgreedMember& member) {
    if (state.level < 3 || !member.condemnation) return false;
    const Condemnation& current = *member.condemnation;
    return !current.fenced_storages.empty() && current.user.empty() &&
           (current.receipt == Receipt::none || current.receipt == Receipt::storage_cut);
}

EntryRefusal condemn(ClusterState& state, const Condemned& condemned) {
    AgreedMember* member = state.member(condemned.member);
    if (member == nullptr) return Refusal::no_member;
    const bool overrides = state.level >= 3 && !condemned.user.empty();
    if (is_exempt_from_fencing(state, *member) && !overrides) return Refusal::in_maintenance;
    if (member->boot_tag == 0 || member->incarnation != condemned.incarnation)
        return Refusal::old_incarnation;
    if (resumes(state, condemned, *member)) {
        resume_on_request(state, *member, condemned.user);
        return Refusal::none;
    }
    if (member->condemnation && !replaces(state, condemned, *member->condemnation))
        return condemned.user.empty() ? Refusal::already : Refusal::condemned;
    const Refusal refusal = check_reason(state, *member, condemned);
    if (refusal != Refusal::none) return refusal;
    if (member->condemnation) clear_fenced_ownerships(state, member->id);
    member->condemnation = Condemnation{.index = state.index,
                                        .incarnation = condemned.incarnation,
                                        .hold = condemned.hold,
                                        .silence = condemned.silence,
                                        .testifiers = condemned.testifiers,
                                        .wall_seconds = condemned.wall_seconds,
                                        .requested_by = condemned.user,
                                        .cause = condemned.cause};
    member->condemnation->was_found_on = may_be_hit_by_earlier_order(state, *member, condemned);
    if (condemned.is_confirmed_off) {
        member->condemnation->receipt = Receipt::operator_confirmed;
        member->condemnation->user = std::exchange(member->condemnation->requested_by, "");
    }
    if (condemned.cause == Cause::lost_storage && !condemned.user.empty()) {
        count_fence(state, *member, condemned.wall_seconds);
        count_failure(state, *member);
    }
    end_moves_to(state, *member);
    return Refusal::none;
}

EntryRefusal acquit(ClusterState& state, const Acquitted& acquitted) {
    AgreedMember* member = state.member(acquitted.member);
    const Condemnation* current = current_condemnation(member, acquitted.condemnation);
    if (current == nullptr) return Refusal::no_condemnation;
    if (is_being_fenced(state, *current)) return Refusal::being_fenced;
    // After a false fence only the lack of a lease ends a second copy that the guard cannot end.
    if (!current->freed_vms.empty() && !has_fenced_itself(*current)) return Refusal::being_fenced;
    if (current->abandoned && acquitted.waited < order_lifetime(*current->abandoned))
        return Refusal::too_soon;
    // The node is still cut off from its storage, so its VMs are recovered elsewhere.
    if (!current->fenced_storages.empty()) clear_fenced_ownerships(state, acquitted.member);
    if (!current->fenced_storages.empty() && state.level >= 3)
        member->revocation_index = state.index;
    // A fencing that has not happened must not hold that of a dead node.
    if (current->cause == Cause::lost_storage && current->receipt == Receipt::none &&
        current->fenced_storages.empty())
        std::erase_if(state.fences,
                      [&](const RecentFence& one) { return one.condemnation == current->index; });
    member->condemnation.reset();
    return Refusal::none;
}

EntryRefusal confirm_off(ClusterState& state, const ConfirmedOff& confirmed) {
    AgreedMember* member = state.member(confirmed.member);
    Condemnation* current = current_condemnation(member, confirmed.condemnation);
    if (current == nullptr) return Refusal::no_condemnation;
    if (current->receipt != Receipt::none && !is_only_cut_off(state, *member))
        return Refusal::already;
    current->user = confirmed.user;
    // A storage cut stays the receipt: the confirmation only admits another machine.
    if (current->receipt == Receipt::none) {
        current->receipt = Receipt::operator_confirmed;
        abandon_after_receipt(state, *current);
    }
    const std::size_t length = confirmed.user.size();
    return length > 0 && length <= name_bytes_max ? Refusal::none : Refusal::malformed;
}

EntryRefusal revoke_confirmation(ClusterState& state, const ConfirmationRevoked& withdrawn) {
    Condemnation* current =
        current_condemnation(state.member(withdrawn.member), withdrawn.condemnation);
    if (current == nullptr) return Refusal::no_condemnation;
    if (current->receipt == Receipt::operator_confirmed) {
        current->receipt = Receipt::none;
        current->withdrawn = true;
    } else if (current->receipt != Receipt::storage_cut || current->user.empty()) {
        return Refusal::no_confirmation;
    }
    current->user.clear();
    const std::size_t length = withdrawn.user.size();
    return length > 0 && length <= name_bytes_max ? Refusal::none : Refusal::malformed;
}

EntryRefusal lift_hold(ClusterState& state, const HoldLifted& lifted) {
    Condemnation* current = current_condemnation(state.member(lifted.member), lifted.condemnation);
    if (current == nullptr) return Refusal::no_condemnation;
    const bool is_manual = lifted.reason == HoldLifted::Reason::user;
    const bool is_storm =
        is_storm_active(state, current->index, lifted.wall_seconds, lifted.last_fence_age);
    // An administrator can also lift the limit for a node that only a later fencing storm delays.
    const bool waits =
        current->hold != Hold::none || (is_manual && is_storm && !current->hold_lifted);
    if (!waits) return Refusal::already;
    const bool is_over = current->hold == Hold::storm && !is_storm;
    if (!is_manual && !is_over) return Refusal::storm;
    current->hold = Hold::none;
    current->hold_lifted = is_manual;
    return Refusal::none;
}

EntryRefusal set_hold(ClusterState& state, const HoldSet& set) {
    AgreedMember* member = state.member(set.member);
    Condemnation* current = current_condemnation(member, set.condemnation);
    if (current == nullptr) return Refusal::no_condemnation;
    if (set.hold == Hold::none && may_resume_fencing(state, *member)) {
        resume_fencing(state, *member);
        return Refusal::none;
    }
    if (current->hold == set.hold || current->receipt != Receipt::none) return Refusal::already;
    if (current->hold_lifted || !current->requested_by.empty()) return Refusal::being_fenced;
    current->hold = set.hold;
    return Refusal::none;
}

EntryRefusal self_fence_elapsed(ClusterState& state, const SelfFenceElapsed& elapsed) {
    AgreedMember* member = state.member(elapsed.member);
    Condemnation* current = current_condemnation(member, elapsed.condemnation);
    if (current == nullptr) return Refusal::no_condemnation;
    if (current->receipt != Receipt::none) return Refusal::already;
    if (!can_self_fence(*member)) return Refusal::no_self_fencing;
    if (state.level >= 5 && !owns_any(state, member->id) &&
        may_keep_running_behind_cut(state, *member))
        return Refusal::no_self_fencing;
    if (elapsed.waited < self_fence_wait(*member->self_fencing, state.timing.margin))
        return Refusal::too_soon;
    if (!record_self_fence(state, *member, *current)) return Refusal::already;
    count_failure(state, *member);
    abandon_after_receipt(state, *current);
    return Refusal::none;
}

EntryRefusal declare_no_vms(ClusterState& state, const NoVmsDeclared& declared) {
    Condemnation* current =
        current_condemnation(state.member(declared.member), declared.condemnation);
    if (current == nullptr) return Refusal::no_condemnation;
    if (current->receipt != Receipt::none) return Refusal::already;
    if (is_power_off_requested(*state.member(declared.member))) return Refusal::being_fenced;
    current->receipt = Receipt::no_vms;
    abandon_after_receipt(state, *current);
    return Refusal::none;
}

}  // namespace inquest
