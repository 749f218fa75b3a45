#include "heartbeat/core/cluster/fence_rules.hpp"

#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/former_contradictions.hpp"
#include "heartbeat/core/cluster/handover_rules.hpp"
#include "heartbeat/core/cluster/host_failures.hpp"
#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/cluster/power_off_rules.hpp"
#include "heartbeat/core/cluster/recovery_rules.hpp"
#include "heartbeat/core/cluster/storage_cover.hpp"
#include "heartbeat/core/cluster/unfencing_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/digest.hpp"

#include <algorithm>

namespace inquest {
namespace {

using Refusal = EntryRefusal;
using Kind = FenceMethod::Kind;

bool is_valid_executor(const ClusterState& state, const FenceDevice& device, MemberId executor,
                       MemberId target) {
    const AgreedMember* member = state.member(executor);
    if (member == nullptr || executor == target) return false;
    if (member->join_state != AgreedMember::JoinState::joined) return false;
    return may_run_device(device, executor);
}

/// The fence level's parts as tasks, with the member that runs each device; nullopt if they do not
/// match.
std::optional<std::vector<FenceTask>> tasks_of(const ClusterState& state,
                                               const FenceLevel& fence_level,
                                               const FenceBegun& begun) {
    std::vector<FenceTask> tasks;
    std::size_t asked = 0;
    for (const FenceMethod& part : fence_level) {
        FenceTask task{.method = part};
        if (part.kind == Kind::device) {
            const FenceDevice* device = state.device(part.device);
            if (device == nullptr || asked >= begun.by.size()) return std::nullopt;
            task.by = begun.by[asked++];
            task.proves = device->proves;
            task.races_unfencing = is_unfencing(*state.member(begun.member), part.device);
            if (!is_valid_executor(state, *device, task.by, begun.member)) return std::nullopt;
        }
        tasks.push_back(std::move(task));
    }
    if (asked == 0 || asked != begun.by.size()) return std::nullopt;
    return tasks;
}

/// The receipt of a completed fence level. A power-off outranks a storage fence, once it counts.
Receipt receipt_of(const FenceAttempt& attempt) {
    const bool is_off = switches_power(attempt) && attempt.check == PowerCheck::passed;
    return is_off ? Receipt::power_off : Receipt::storage_cut;
}

/// Adds the storages that the attempt's devices cover, in ascending order.
void add_fenced_storages(const ClusterState& state, MemberId member, const FenceAttempt& attempt,
                         std::vector<std::uint64_t>& fenced_storages) {
    // Such a node keeps its VMs running without a lease, and would write again after unfencing.
    if (state.member(member)->enforcement != Enforcement::on) return;
    for (const FenceTask& task : attempt.tasks) {
        const FenceDevice* device = state.device(task.method.device);
        if (device == nullptr || task.proves != FenceProof::storage) continue;
        if (task.races_unfencing) continue;
        if (!storage_fence_gap(state, *device, member).empty()) continue;
        for (const std::string& storage : device->covers)
            fenced_storages.push_back(digest_of(storage));
    }
    std::sort(fenced_storages.begin(), fenced_storages.end());
    fenced_storages.erase(std::unique(fenced_storages.begin(), fenced_storages.end()),
                          fenced_storages.end());
}

void note_freed_vms(const ClusterState& state, MemberId member, std::vector<VmUuid>& freed) {
    std::erase_if(freed, [&](const VmUuid& uuid) { return state.vms.vm(uuid) == nullptr; });
    for (const GuardedVm& vm : state.vms.list) {
        const bool is_its =
            is_co_owner(vm, member) || (is_owned(state, vm) && vm.owner->member == member);
        if (is_its && std::ranges::count(freed, vm.uuid) == 0) freed.push_back(vm.uuid);
    }
}

void fail_if_contradicted(const AgreedMember& member, FenceTask& task) {
    if (task.result != FenceStatus::done || contradiction_of(member, task.method.device) == nullptr)
        return;
    task.result = FenceStatus::failed;
    task.why = "it does not switch this node";
}

void conclude(const ClusterState& state, MemberId member, const FenceAttempt& attempt,
              Condemnation& condemnation) {
    if (!is_complete(attempt) || attempt.check == PowerCheck::due) return;
    const Receipt receipt = receipt_of(attempt);
    if (receipt == Receipt::storage_cut && condemnation.receipt != Receipt::none) return;
    if (receipt == Receipt::power_off && state.level >= 4)
        note_freed_vms(state, member, condemnation.freed_vms);
    if (receipt != Receipt::storage_cut || state.level < 1) {
        condemnation.receipt = receipt;
        return;
    }
    add_fenced_storages(state, member, attempt, condemnation.fenced_storages);
    if (attempt.check == PowerCheck::early && condemnation.fenced_storages.empty()) return;
    if (!owns_any(state, member)) condemnation.receipt = receipt;
}

Condemnation* find_condemnation(ClusterState& state, MemberId member, std::uint64_t index) {
    AgreedMember* found = state.member(member);
    const bool current =
        found != nullptr && found->condemnation && found->condemnation->index == index;
    return current ? &*found->condemnation : nullptr;
}

bool uses_device(const FenceTopology& plan, const std::string& device) {
    return std::ranges::any_of(plan.levels, [&](const FenceLevel& fence_level) {
        return std::ranges::count(fence_level, device, &FenceMethod::device) > 0;
    });
}

void abandon(const ClusterState& state, const FenceAttempt& attempt, Condemnation& condemnation) {
    const auto timeout = awaited_timeout(state, attempt);
    if (!timeout) return;
    const Duration earlier = condemnation.abandoned.value_or(OpenOrder{}).timeout;
    condemnation.abandoned = OpenOrder{state.index, std::max(*timeout, earlier)};
}

void fail_open_tasks(FenceAttempt& attempt) {
    for (FenceTask& task : attempt.tasks) {
        if (!awaits_device(task)) continue;
        task.result = FenceStatus::failed;
        task.why = "no result was reported";
    }
}

/// Abandons the attempts that the new one replaces, and moves the others to `earlier`.
void make_room(const ClusterState& state, const FenceBegun& begun, Condemnation& condemnation) {
    std::vector<FenceAttempt> kept;
    for (const FenceAttempt* attempt : attempts_of(condemnation)) {
        if (begun.keeps_others && attempt->fence_level != begun.fence_level)
            kept.push_back(*attempt);
        else
            abandon(state, *attempt, condemnation);
    }
    condemnation.earlier = std::move(kept);
}

bool is_limited(const ClusterState& state, const FenceBegun& begun) {
    const AgreedMember& member = *state.member(begun.member);
    return is_storm_active(state, begun.condemnation, begun.wall_seconds, begun.last_fence_age) ||
           (member.condemnation->cause == Cause::lost_storage &&
            are_storage_fences_limited(state, member, begun.wall_seconds));
}

}  // namespace

void abandon_orders(const ClusterState& state, Condemnation& condemnation) {
    for (const FenceAttempt* attempt : attempts_of(condemnation))
        abandon(state, *attempt, condemnation);
}

std::optional<OpenOrder> abandoned_after_receipt(const Condemnation& condemnation) {
    const bool is_final =
        has_device_receipt(condemnation) || condemnation.receipt == Receipt::self_fence_elapsed;
    return is_final ? condemnation.abandoned : std::nullopt;
}

EntryRefusal expire_abandoned(const ClusterState& state, Condemnation& condemnation,
                              const OrderEnded& ended) {
    if (ended.waited < order_lifetime(*condemnation.abandoned)) return Refusal::too_soon;
    condemnation.abandoned.reset();
    // Such a receipt has abandoned all open orders.
    if (!takes_results(state, condemnation)) {
        for (FenceAttempt* attempt : attempts_of(condemnation)) fail_open_tasks(*attempt);
    }
    return Refusal::none;
}

void count_fence(ClusterState& state, AgreedMember& member, std::int64_t wall_seconds) {
    if (state.level >= 4 && member.condemnation->cause == Cause::lost_storage) return;
    state.fences.push_back({member.condemnation->index, member.id, wall_seconds});
    keep_newest(state.fences, recent_fences_max);
}

void keep_open_orders(const ClusterState& state, AgreedMember& member) {
    if (!member.condemnation || !member.condemnation->attempt) return;
    abandon_orders(state, *member.condemnation);
    if (const auto& abandoned = member.condemnation->abandoned) {
        const Duration earlier = member.pending_fence.value_or(OpenOrder{}).timeout;
        member.pending_fence = OpenOrder{state.index, std::max(abandoned->timeout, earlier)};
    }
}

// ---- Configuration ------------------------------------------------------------------------------

EntryRefusal set_device(ClusterState& state, const FenceDeviceSet& set) {
    const auto position = std::lower_bound(
        state.devices.begin(), state.devices.end(), set.device.name,
        [](const FenceDevice& device, const std::string& name) { return device.name < name; });
    if (position != state.devices.end() && position->name == set.device.name) {
        if (*position == set.device) return Refusal::already;
        keep_contradictions(state, *position, &set.device);
        follow_device_change(state, *position, set.device);
        *position = set.device;
        restore_contradictions(state);
        for (AgreedMember& member : state.members) std::erase(member.reported_on, set.device.name);
        return Refusal::none;
    }
    if (state.devices.size() >= limits_at(state.level).fence_devices) return Refusal::no_room;
    inherit_contradictions(state, set.device);
    state.devices.insert(position, set.device);
    return Refusal::none;
}

EntryRefusal drop_device(ClusterState& state, const FenceDeviceDropped& dropped) {
    const FenceDevice* device = state.device(dropped.name);
    if (device == nullptr) return Refusal::no_device;
    for (const AgreedMember& member : state.members) {
        if (uses_device(member.fence, dropped.name)) return Refusal::device_in_use;
    }
    keep_contradictions(state, *device, nullptr);
    for (AgreedMember& member : state.members)
        std::erase_if(member.contradictions,
                      [&](const Contradiction& one) { return one.device == dropped.name; });
    state.devices.erase(state.devices.begin() + (device - state.devices.data()));
    return Refusal::none;
}

EntryRefusal set_plan(ClusterState& state, const FencePlanSet& set) {
    AgreedMember* member = state.member(set.member);
    if (member == nullptr) return Refusal::no_member;
    if (member->fence == set.plan) return Refusal::already;
    // Unknown until the node has reported its watchdog.
    const bool is_doubtful =
        member->self_fencing && member->self_fencing->watchdog.trusted == Trusted::no;
    const auto& levels = set.plan.levels;
    if (is_doubtful && std::any_of(levels.begin(), levels.end(), has_self_fencing))
        return Refusal::not_trusted;
    // An isolated node would not learn that the others now rely on its self-fencing.
    if (!is_confirmed_by_devices(set.plan) && owns_one_that_keeps_running(state, set.member))
        return Refusal::unconfirmed;
    member->fence = set.plan;
    restore_contradictions(state);
    std::erase_if(member->reported_on,
                  [&](const auto& name) { return !uses_device(set.plan, name); });
    return Refusal::none;
}

EntryRefusal set_storm_guard(ClusterState& state, const FenceRateLimitSet& set) {
    if (state.storm == set.storm) return Refusal::already;
    state.storm = set.storm;
    return Refusal::none;
}

/// If only that member could run a device, any member may now try it. At worst it fails.
void forget_in_devices(ClusterState& state, MemberId gone) {
    for (RemovedMachine& machine : state.removed_machines) {
        for (FenceDevice& device : machine.cuts) std::erase(device.run_by, gone);
    }
    for (FenceDevice& device : state.devices) {
        std::erase(device.run_by, gone);
        std::erase_if(device.plugs, [&](const FencePlug& plug) { return plug.member == gone; });
    }
}

bool has_reported_on(const AgreedMember& member, const std::string& device) {
    return std::ranges::count(member.reported_on, device) > 0;
}

EntryRefusal record_power(ClusterState& state, const PowerReported& seen) {
    AgreedMember* member = state.member(seen.member);
    if (member == nullptr) return Refusal::no_member;
    if (member->boot_tag == 0 || member->incarnation != seen.incarnation)
        return Refusal::old_incarnation;
    const std::string& name = seen.device.name;
    const FenceDevice* device = state.device(name);
    if (device == nullptr || *device != seen.device || device->proves != FenceProof::power ||
        !uses_device(member->fence, name))
        return Refusal::no_device;
    if (contradiction_of(*member, name) != nullptr) return Refusal::contradicted;
    if (has_reported_on(*member, name) == seen.is_on) return Refusal::already;
    if (seen.is_on)
        member->reported_on.insert(std::ranges::lower_bound(member->reported_on, name), name);
    else
        std::erase(member->reported_on, name);
    return Refusal::none;
}

// ---- Attempts -----------------------------------------------------------------------------------

const RecentFence* limiting_fence(const ClusterState& state, std::uint64_t condemnation) {
    std::size_t counted = 0;
    for (auto fence = state.fences.rbegin(); fence != state.fences.rend(); ++fence) {
        if (fence->condemnation != condemnation && ++counted == state.storm.limit) return &*fence;
    }
    return nullptr;
}

bool is_counted(const ClusterState& state, const Condemnation& condemnation) {
    if (!condemnation.attempt) return false;
    const auto is_it = [&](const RecentFence& fence) {
        return fence.condemnation == condemnation.index;
    };
    return !condemnation.attempt->reported_off ||
           std::any_of(state.fences.begin(), state.fences.end(), is_it);
}

bool is_storm_active(const ClusterState& state, std::uint64_t condemnation,
                     std::int64_t wall_seconds, std::optional<Duration> age) {
    if (age) return limiting_fence(state, condemnation) != nullptr && *age <= state.storm.window;
    const std::int64_t window = std::chrono::ceil<std::chrono::seconds>(state.storm.window).count();
    const auto recent =
        std::count_if(state.fences.begin(), state.fences.end(), [&](const RecentFence& fence) {
            return fence.condemnation != condemnation &&
                   wall_seconds - fence.wall_seconds <= window;
        });
    return recent >= state.storm.limit;
}

EntryRefusal begin_fence(ClusterState& state, const FenceBegun& begun) {
    Condemnation* current = find_condemnation(state, begun.member, begun.condemnation);
    if (current == nullptr) return Refusal::no_condemnation;
    // A manual request needs no armed cluster, and does not indicate a common cause.
    const bool is_manual = !current->requested_by.empty();
    if (state.armed == Armed::no && !is_manual) return Refusal::not_armed;
    if (is_exempt_from_fencing(state, *state.member(begun.member)) &&
        !(is_manual && state.level >= 3))
        return Refusal::in_maintenance;
    if (current->receipt != Receipt::none) return Refusal::already;
    if (current->hold != Hold::none && !begun.reported_off) return Refusal::storm;
    if (begun.number == 0 || begun.number != next_attempt_number(*current, state.level))
        return Refusal::no_attempt;
    if (!current->hold_lifted && !is_manual && !begun.reported_off && is_limited(state, begun))
        return Refusal::storm;
    const FenceTopology& plan = state.member(begun.member)->fence;
    if (begun.fence_level >= plan.levels.size()) return Refusal::malformed;
    if (is_contradicted(*state.member(begun.member), plan.levels[begun.fence_level]))
        return Refusal::contradicted;
    auto tasks = tasks_of(state, plan.levels[begun.fence_level], begun);
    if (!tasks) return Refusal::invalid_executor;
    FenceAttempt attempt{.index = state.index,
                         .fence_level = begun.fence_level,
                         .tasks = std::move(*tasks),
                         .wall_seconds = begun.wall_seconds,
                         .reported_off = begun.reported_off};
    if (begun.reported_off && !switches_power(attempt)) return Refusal::malformed;
    AgreedMember& member = *state.member(begun.member);
    if (!is_manual && !begun.reported_off && !is_counted(state, *current))
        count_fence(state, member, begun.wall_seconds);
    if (state.level >= 3 && current->attempts == 0) current->was_found_on = begun.was_found_on;
    count_failure(state, member);
    if (state.level >= 3) ++current->tries[begun.fence_level];
    if (state.level >= 3) make_room(state, begun, *current);
    current->attempts = begun.number;
    current->attempt = std::move(attempt);
    watch_orders(state, begun, *current);
    return Refusal::none;
}

bool takes_results(const ClusterState& state, const Condemnation& condemnation) {
    return condemnation.receipt == Receipt::none ||
           (state.level >= 3 && has_device_receipt(condemnation));
}

EntryRefusal record_fence_result(ClusterState& state, const FenceResultRecorded& answered) {
    Condemnation* current = find_condemnation(state, answered.member, answered.condemnation);
    if (current == nullptr) return Refusal::no_condemnation;
    if (!takes_results(state, *current)) return Refusal::already;
    FenceAttempt* attempt = find_attempt(*current, answered.attempt);
    if (attempt == nullptr) return Refusal::no_attempt;
    if (answered.task >= attempt->tasks.size()) return Refusal::malformed;
    FenceTask& task = attempt->tasks[answered.task];
    if (task.method.kind != Kind::device || task.by != answered.by)
        return Refusal::invalid_executor;
    if (task.result != FenceStatus::awaited) return Refusal::already;
    if (answered.result == FenceStatus::awaited || answered.why.size() > fence_why_bytes_max)
        return Refusal::malformed;
    task.result = answered.result;
    task.why = answered.why;
    note_power_result(state, *state.member(answered.member), task, answered.identity);
    fail_if_contradicted(*state.member(answered.member), task);
    conclude(state, answered.member, *attempt, *current);
    return Refusal::none;
}

void conclude_attempts(const ClusterState& state, AgreedMember& member) {
    for (const FenceAttempt* attempt : attempts_of(*member.condemnation))
        conclude(state, member.id, *attempt, *member.condemnation);
}

void void_contradicted_results(const ClusterState& state, AgreedMember& member) {
    Condemnation& current = *member.condemnation;
    for (FenceAttempt* attempt : attempts_of(current)) {
        for (FenceTask& task : attempt->tasks) fail_if_contradicted(member, task);
    }
    if (current.receipt != Receipt::power_off) return;
    current.receipt = Receipt::none;
    conclude_attempts(state, member);
}

EntryRefusal expire_attempt(const ClusterState& state, Condemnation& condemnation,
                            const OrderEnded& ended) {
    FenceAttempt& attempt = *find_attempt(condemnation, ended.begun);
    const auto order = order_after_receipt(state, condemnation, attempt);
    if (!order) return Refusal::already;
    if (ended.waited < order_lifetime(*order)) return Refusal::too_soon;
    fail_open_tasks(attempt);
    return Refusal::none;
}

bool record_self_fence(const ClusterState& state, const AgreedMember& member,
                       Condemnation& condemnation) {
    const auto& levels = member.fence.levels;
    const bool enough =
        levels.empty() || std::any_of(levels.begin(), levels.end(), [](auto& fence_level) {
            return fence_level.size() == 1 && has_self_fencing(fence_level);
        });
    if (enough) {
        condemnation.receipt = Receipt::self_fence_elapsed;
        return true;
    }
    bool noted = false;
    for (FenceAttempt* attempt : attempts_of(condemnation)) {
        for (FenceTask& task : attempt->tasks) {
            if (task.method.kind != Kind::self_fencing || task.result != FenceStatus::awaited)
                continue;
            task.result = FenceStatus::done;
            noted = true;
        }
        conclude(state, member.id, *attempt, condemnation);
    }
    return noted;
}

}  // namespace inquest
