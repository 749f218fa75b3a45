#include "heartbeat/core/cluster/power_off_rules.hpp"

#include "heartbeat/core/cluster/attempts.hpp"
#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/contradiction_text.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/former_contradictions.hpp"
#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/cluster/storage_cover.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/ipmi_agent.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest {
namespace {

bool is_power_task(const FenceTask& task) {
    return task.method.kind == FenceMethod::Kind::device && task.proves == FenceProof::power;
}

bool has_task(const Condemnation& condemnation, const std::string& device, FenceStatus result) {
    return std::ranges::any_of(attempts_of(condemnation), [&](const FenceAttempt* attempt) {
        return std::ranges::any_of(attempt->tasks, [&](const FenceTask& task) {
            return task.result == result && task.method.device == device;
        });
    });
}

bool is_awaited(const Condemnation& condemnation, const std::string& device) {
    return has_task(condemnation, device, FenceStatus::awaited);
}

bool cuts_any_vm(const ClusterState& state, const AgreedMember& member, const FenceLevel& level) {
    return std::ranges::any_of(level, [&](const FenceMethod& part) {
        const FenceDevice* device = state.device(part.device);
        return device != nullptr && std::ranges::any_of(state.vms.list, [&](const GuardedVm& vm) {
                   return vm.owner && vm.owner->member == member.id && covers_disk_of(*device, vm);
               });
    });
}

/// Its answers fail here, since a device that has left the configuration gets no contradiction.
void contradict_device(const ClusterState& state, AgreedMember& member,
                       const Contradiction& found) {
    add_contradiction(state, member, found);
    for (FenceAttempt* attempt : attempts_of(*member.condemnation)) {
        for (FenceTask& task : attempt->tasks) {
            if (task.method.device != found.device || task.result != FenceStatus::done) continue;
            task.result = FenceStatus::failed;
            task.why = contradiction_cause(member, found);
        }
    }
}

/// Contradicts each device at whose order another member has fallen silent. A watch ends once its
/// device has answered.
void judge_watches(const ClusterState& state, AgreedMember& member,
                   const std::vector<MemberId>& heard) {
    Condemnation& current = *member.condemnation;
    for (const PowerWatch& watch : current.watches) {
        std::vector<MemberId> silenced = watch.heard;
        std::erase_if(silenced, [&](MemberId id) { return std::ranges::count(heard, id) > 0; });
        // Twice is no coincidence, and a third order would switch that member off again.
        const bool lasts = has_task(current, watch.device, FenceStatus::done) &&
                           has_silenced_before(state, member, watch.device, silenced);
        if (!silenced.empty())
            contradict_device(state, member,
                              {.device = watch.device,
                               .evidence = Contradiction::Evidence::other_silent,
                               .silenced = lasts ? std::vector<MemberId>{} : silenced});
    }
    std::erase_if(current.watches,
                  [&](const PowerWatch& watch) { return !is_awaited(current, watch.device); });
}

void judge_attempt(const ClusterState& state, AgreedMember& member, FenceAttempt& attempt,
                   Duration silence) {
    bool is_proven = true;
    for (const FenceTask& task : attempt.tasks) {
        if (!is_power_task(task)) continue;
        is_proven = is_proven && task.is_own_bmc;
        if (silence == Duration::zero())
            contradict_device(
                state, member,
                {.device = task.method.device, .evidence = Contradiction::Evidence::false_fence});
    }
    const bool is_early = member.condemnation->cause == Cause::power_off && !is_proven &&
                          silence < state.timing.condemn_after;
    if (silence > Duration::zero())
        attempt.check = is_early ? PowerCheck::early : PowerCheck::passed;
}

}  // namespace

/// A last heartbeat may be read from a disk one interval late, and be reported after another.
Duration power_check_wait(const Timing& timing) {
    constexpr Duration least_limit_of_disk = std::chrono::milliseconds(200);
    return std::max(timing.path_limit, least_limit_of_disk) + 2 * timing.beat_interval;
}

Duration settling_time(const Timing& timing) {
    return 2 * timing.path_limit + std::chrono::seconds(2);
}

bool can_show_identity(const ClusterState& state, const AgreedMember& member,
                       const FenceDevice& device) {
    return is_ipmi_agent(device.agent) && is_own_bmc(state, member, member.bmc);
}

bool may_end_wait(const ClusterState& state, const AgreedMember& member, const FenceLevel& level) {
    if (state.level < 5 || cuts_any_vm(state, member, level)) return true;
    return std::ranges::all_of(power_devices(state, level), [&](const FenceDevice* device) {
        return can_show_identity(state, member, *device);
    });
}

void watch_orders(const ClusterState& state, const FenceBegun& begun, Condemnation& condemnation) {
    FenceAttempt& attempt = *condemnation.attempt;
    if (state.level < 5 || !switches_power(attempt)) return;
    attempt.check = PowerCheck::due;
    condemnation.power_index = state.index;
    std::vector<PowerWatch>& watches = condemnation.watches;
    for (const FenceTask& task : attempt.tasks) {
        if (!is_power_task(task)) continue;
        // An earlier order whose member was lost may have switched that very member off.
        auto watch = std::ranges::find(watches, task.method.device, &PowerWatch::device);
        if (watch == watches.end()) watch = watches.insert(watch, {task.method.device});
        for (const AgreedMember& other : state.members) {
            if (other.id != begun.member && std::ranges::count(begun.heard, other.id) > 0 &&
                std::ranges::count(watch->heard, other.id) == 0)
                watch->heard.push_back(other.id);
        }
        keep_newest(watch->heard, members_max);
    }
    keep_newest(watches, fence_devices_max);
}

void note_power_result(const ClusterState& state, AgreedMember& member, FenceTask& task,
                       BmcIdentity identity) {
    if (state.level < 5 || !is_power_task(task)) return;
    member.condemnation->power_index = state.index;
    task.is_own_bmc = is_own_bmc(state, member, identity);
    if (!is_other_bmc(member, identity)) return;
    contradict_device(state, member,
                      {.device = task.method.device,
                       .evidence = Contradiction::Evidence::other_identity,
                       .reported = identity});
    void_contradicted_results(state, member);
}

void note_reboot_in_watches(ClusterState& state, MemberId rebooted) {
    for (AgreedMember& member : state.members) {
        if (!member.condemnation || !needs_power_checks(*member.condemnation)) continue;
        for (const PowerWatch& watch : member.condemnation->watches) {
            if (std::ranges::count(watch.heard, rebooted) > 0)
                contradict_device(state, member,
                                  {.device = watch.device,
                                   .evidence = Contradiction::Evidence::other_silent,
                                   .silenced = {rebooted}});
        }
    }
}

bool needs_power_checks(const Condemnation& condemnation) {
    return condemnation.receipt == Receipt::none || condemnation.receipt == Receipt::storage_cut;
}

bool awaits_power_check(const FenceAttempt& attempt) {
    return attempt.check != PowerCheck::passed && !awaits_device(attempt) &&
           std::ranges::all_of(attempt.tasks, [](const FenceTask& task) {
               return !is_power_task(task) || task.result == FenceStatus::done;
           });
}

bool is_power_check_due(const ClusterState& state, const Condemnation& condemnation,
                        Duration waited, Duration silence) {
    if (!needs_power_checks(condemnation) || waited < power_check_wait(state.timing)) return false;
    bool is_due = std::ranges::any_of(condemnation.watches, [&](const PowerWatch& watch) {
        return !is_awaited(condemnation, watch.device);
    });
    for (const FenceAttempt* attempt : attempts_of(condemnation)) {
        if (!awaits_power_check(*attempt)) continue;
        if (silence == Duration::zero()) return waited >= settling_time(state.timing);
        is_due =
            is_due || attempt->check == PowerCheck::due || silence >= state.timing.condemn_after;
    }
    return is_due;
}

EntryRefusal check_power_off(ClusterState& state, const PowerOffChecked& checked) {
    AgreedMember* member = state.member(checked.member);
    if (member == nullptr || !member->condemnation) return EntryRefusal::no_condemnation;
    Condemnation& current = *member->condemnation;
    if (checked.silence < Duration::zero()) return EntryRefusal::malformed;
    if (checked.power_index == 0 || current.power_index != checked.power_index)
        return EntryRefusal::no_attempt;
    if (!is_power_check_due(state, current, Duration::max(), checked.silence))
        return EntryRefusal::already;
    judge_watches(state, *member, checked.heard);
    for (FenceAttempt* attempt : attempts_of(current)) {
        if (awaits_power_check(*attempt)) judge_attempt(state, *member, *attempt, checked.silence);
    }
    conclude_attempts(state, *member);
    return EntryRefusal::none;
}

std::string power_off_sentence(const ClusterState& before, const PowerOffChecked& checked,
                               const std::string& node) {
    ClusterState changed = before;
    if (check_power_off(changed, checked) != EntryRefusal::none)
        return fmt::format("checked the power-off of {}", node);
    const AgreedMember& member = *changed.member(checked.member);
    for (const Contradiction& known : member.contradictions) {
        const Contradiction* was = contradiction_of(*before.member(member.id), known.device);
        if (was == nullptr || *was != known)
            return fmt::format("{} is no longer fenced by {}: {}", node, known.device,
                               contradiction_cause(member, known));
    }
    for (const FenceAttempt* attempt : attempts_of(*member.condemnation)) {
        if (attempt->check == PowerCheck::early && awaits_power_check(*attempt))
            return fmt::format(
                "the power-off of {} counts after condemn_after, because no BMC has shown its "
                "identity",
                node);
    }
    if (member.condemnation->receipt == Receipt::power_off)
        return fmt::format(
            "the power-off of {} counts: it is silent, and no other node fell silent", node);
    return fmt::format("no other node fell silent at the order to switch {} off", node);
}

}  // namespace inquest
