#include "heartbeat/core/cluster/fence_story.hpp"

#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/power_off_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/core/settings/fence_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest {
namespace {

using Kind = FenceMethod::Kind;

std::string name_of(const ClusterState& state, MemberId id) {
    const AgreedMember* member = state.member(id);
    return member == nullptr ? fmt::format("member {}", id.value) : member->name;
}

std::string describe_task(const ClusterState& state, const FenceTask& task) {
    std::string what = word(task.method);
    switch (task.method.kind) {
        case Kind::device: break;
        case Kind::self_fencing:
            return task.result == FenceStatus::done
                       ? "its lease and its watchdog have run out"
                       : "its lease and its watchdog must have run out too";
        case Kind::operator_confirmed: return "waiting for `inquest confirm-off`";
    }
    switch (task.result) {
        case FenceStatus::awaited:
            return fmt::format("{} is being run by {}", what, name_of(state, task.by));
        case FenceStatus::done:
            return fmt::format("{} has {} (run by {})", what,
                               task.proves == FenceProof::power ? "switched it off"
                                                                : "cut it off from its storage",
                               name_of(state, task.by));
        case FenceStatus::failed:
            return fmt::format("{} failed (run by {}): {}", what, name_of(state, task.by),
                               task.why);
    }
    return what;
}

/// The tasks of all attempts. Two fence levels may share a device, and say the same of it.
std::vector<std::string> describe_tasks(const ClusterState& state, const Condemnation& stands) {
    std::vector<std::string> all;
    for (const FenceAttempt* attempt : attempts_of(stands)) {
        for (const FenceTask& task : attempt->tasks) {
            std::string described = describe_task(state, task);
            if (std::ranges::count(all, described) == 0) all.push_back(std::move(described));
        }
    }
    const auto is_unchecked = [](const FenceAttempt* one) { return awaits_power_check(*one); };
    if (needs_power_checks(stands) && std::ranges::any_of(attempts_of(stands), is_unchecked))
        all.emplace_back("that power-off counts once the node has been silent for long enough");
    return all;
}

/// Warns of the orders that go on after the receipt.
std::string open_orders(const Condemnation& stands) {
    if (!has_device_receipt(stands)) return "";
    std::vector<std::string> devices;
    for (const FenceAttempt* attempt : attempts_of(stands)) {
        for (const FenceTask& task : attempt->tasks) {
            if (awaits_device(task) && std::ranges::count(devices, task.method.device) == 0)
                devices.push_back(task.method.device);
        }
    }
    if (devices.empty()) return "";
    return fmt::format("do not power it on yet, because {} may still act", listing(devices));
}

bool asks_devices(const FenceTopology& plan) {
    return std::any_of(plan.levels.begin(), plan.levels.end(),
                       [](const FenceLevel& level) { return has_device(level); });
}

std::string why_held(const ClusterState& state, Hold hold) {
    switch (hold) {
        case Hold::none: break;
        case Hold::too_many: return "other nodes are missing too";
        case Hold::same_fate: return "another node of its failure domain is missing too";
        case Hold::storm:
            return fmt::format("fence.limit ({} node{} within {}) may be reached",
                               state.storm.limit, state.storm.limit == 1 ? "" : "s",
                               text(state.storm.window));
    }
    return "";
}

/// Why none of its devices is asked now.
std::string why_nothing(const ClusterState& state, const AgreedMember& member) {
    if (member.fence.levels.empty()) return "it has no fence device";
    if (!asks_devices(member.fence)) return "none of its fencing levels has a device";
    if (check_fence_devices(member) == EntryRefusal::contradicted)
        return "no fence device is run, because its power devices are contradicted (`inquest fence "
               "status`)";
    const bool is_manual = !member.condemnation->requested_by.empty();
    if (state.armed == Armed::no && !is_manual)
        return "no fence device is run, because the cluster is not armed";
    if (is_exempt_from_fencing(state, member) && !is_manual)
        return "no fence device is run, because it is in maintenance";
    if (!is_receipt_needed(state, member))
        return fmt::format(
            "no fence device is run, because it owns no guarded VM (`inquest fence off {}` runs "
            "one)",
            member.name);
    if (awaits_crash_dump(member, Duration::zero()))
        return fmt::format(
            "its kernel has panicked, and has {} for a crash dump (panic_delay); `inquest fence "
            "off {}` ends the wait",
            text(member.fence.panic_delay), member.name);
    if (member.enforcement != Enforcement::on && !is_manual)
        return "it does not enforce its lease, so only a power-off or `inquest confirm-off` frees "
               "its VMs";
    return "fencing is about to start";
}

}  // namespace

std::string fence_headline(const ClusterState& state, const AgreedMember& member) {
    if (!member.condemnation) return "";
    const Condemnation& stands = *member.condemnation;
    if (stands.receipt != Receipt::none) return open_orders(stands);
    if (stands.hold != Hold::none)
        return fmt::format("fencing is on hold because {}; `inquest release {}` ends the hold",
                           why_held(state, stands.hold), member.name);
    if (!stands.attempt) return why_nothing(state, member);
    std::string all;
    for (const std::string& task : describe_tasks(state, stands))
        all += (all.empty() ? "" : "; ") + task;
    return all;
}

std::string switched_by(const ClusterState& state, const AgreedMember& member) {
    const FenceAttempt* attempt =
        member.condemnation ? confirming_attempt(*member.condemnation) : nullptr;
    if (attempt == nullptr) return "";
    std::vector<std::string> all;
    for (const FenceTask& task : attempt->tasks) {
        if (task.method.kind != Kind::device) continue;
        // A storage cut beside a power device has switched nothing off.
        const FenceDevice* device = state.device(task.method.device);
        if (device != nullptr && device->proves == FenceProof::storage &&
            member.condemnation->receipt == Receipt::power_off)
            continue;
        all.push_back(fmt::format("{} (run by {})", word(task.method), name_of(state, task.by)));
    }
    return all.empty() ? "" : listing(all);
}

std::string fence_facts(const ClusterState& state, const ClusterEntry& entry) {
    if (const auto* begun = std::get_if<FenceBegun>(&entry.body))
        return fmt::format("fenced={} result=begun", name_of(state, begun->member));
    const auto* answered = std::get_if<FenceResultRecorded>(&entry.body);
    if (answered == nullptr) return "";
    const FenceTask* task = find_task(state, *answered);
    if (task == nullptr) return "";
    return fmt::format("fenced={} device={} result={}", name_of(state, answered->member),
                       word(task->method), word(answered->result));
}

std::optional<Explanation> explain_fence(const ClusterState& state, const AgreedMember& member) {
    const std::string headline = fence_headline(state, member);
    if (headline.empty() && switched_by(state, member).empty()) return std::nullopt;
    const Condemnation& stands = *member.condemnation;
    Explanation told_of;
    if (!stands.attempt) {
        told_of.claim = headline;
    } else {
        told_of.claim = fmt::format("fencing attempt {}, level {} of {}", stands.attempts,
                                    stands.attempt->fence_level + 1,
                                    std::max<std::size_t>(member.fence.levels.size(), 1));
        for (const std::string& task : describe_tasks(state, stands))
            told_of.because.push_back(Explanation{.claim = task});
        const auto all = attempts_of(stands);
        if (std::all_of(all.begin(), all.end(),
                        [](const FenceAttempt* one) { return has_ended_in_failure(*one); }))
            told_of.would_have_changed_it.push_back(
                "a heartbeat from it, since no fence device is running now");
        if (!stands.earlier.empty())
            told_of.rule =
                "when a device is silent or fails the next level begins, and open orders go on; "
                "the first level that is complete counts";
        else if (has_failed(*stands.attempt))
            told_of.rule =
                "when a device fails the next level is tried; after the last level and a pause, "
                "the first is tried again";
        else if (awaits_device(*stands.attempt))
            told_of.rule =
                "a node cannot be acquitted during an attempt, because the device may still act";
    }
    if (stands.cause == Cause::lost_storage)
        told_of.because.push_back(
            {.claim =
                 fmt::format("it has lost the storage of its VMs, and cannot {}",
                             stands.requested_by.empty() ? "release them" : "end their writes")});
    else if (!stands.requested_by.empty())
        told_of.because.push_back(
            Explanation{.claim = fmt::format("{} requested fencing", stands.requested_by)});
    if (!member.fence.levels.empty())
        told_of.because.push_back(
            Explanation{.claim = fmt::format("its fencing levels are {}", describe(member.fence))});
    return told_of;
}

std::optional<Explanation> explain_maintenance(const ClusterState& state,
                                               const AgreedMember& member) {
    if (member.maintenance == Maintenance::off) return std::nullopt;
    if (member.condemnation) return Explanation{.claim = "it is in maintenance"};
    if (!is_exempt_from_fencing(state, member))
        return Explanation{.claim =
                               "it is in maintenance and still owns VMs, so the cluster fences it "
                               "if it fails"};
    Explanation spared;
    spared.claim =
        fmt::format("it is in maintenance, so the cluster neither condemns nor fences it{}",
                    owns_any(state, member.id) ? ", and does not recover its VMs" : "");
    spared.would_have_changed_it.push_back(
        fmt::format("`inquest maintenance off {}`", member.name));
    return spared;
}

std::string why_self_is_void(const AgreedMember& member) {
    const bool is_untrusted =
        member.self_fencing && member.self_fencing->watchdog.trusted == Trusted::no;
    if (!is_untrusted || std::ranges::none_of(member.fence.levels, has_self_fencing)) return "";
    return fmt::format("its level `self` never counts, because its {} watchdog is not trusted",
                       word(member.self_fencing->watchdog.kind));
}

}  // namespace inquest
