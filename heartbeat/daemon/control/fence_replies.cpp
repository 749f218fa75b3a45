#include "heartbeat/daemon/control/fence_replies.hpp"

#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/core/cluster/contradiction_text.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/core/settings/false_offs.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"

namespace inquest::daemon {

std::vector<api::FenceProbe> fence_seen_here(const ReplyContext& k) {
    std::vector<api::FenceProbe> all;
    const AgreementRunner* runner = k.membership.runner();
    if (runner == nullptr) return all;
    const std::string& here = k.node.roster().name(k.node.roster().self());
    for (const fencing::Fenceability& one : runner->fenceability()) {
        api::FenceProbe entry{.node = one.node, .device = one.device.name, .from = here};
        const auto slow = slowness_of(one);
        // Only the report changes: the estimate may be wrong, so fencing still tries the device.
        const bool is_too_slow = slow && slow->exceeds_timeout;
        if (one.ready) {
            entry.ready = *one.ready && !is_too_slow;
            entry.age = k.clocks.now - one.seen;
            entry.since = wall_time(one.since, k.clocks);
        }
        entry.why = is_too_slow ? slow->what + "; " + one.why : one.why;
        entry.power = one.power;
        entry.outdated =
            runner->power_history().is_outdated(one.target, one.device.name, one.power, one.seen);
        if (one.ready == true) entry.slow = slow.has_value();
        all.push_back(std::move(entry));
    }
    return all;
}

void add_fence_of_others(std::vector<api::FenceProbe>& all,
                         const std::vector<fencing::FenceView::RemoteProbe>& told,
                         const fencing::PowerHistory& power, const ClusterState& state,
                         const Clocks& clocks) {
    for (const fencing::FenceView::RemoteProbe& one : told) {
        const AgreedMember* target = state.member(one.target);
        const AgreedMember* by = state.member(one.by);
        if (target == nullptr || by == nullptr) continue;
        all.push_back({.node = target->name,
                       .device = one.device,
                       .from = by->name,
                       .ready = one.ready,
                       .why = one.why,
                       .age = clocks.now - one.seen,
                       .since = wall_time(one.since, clocks),
                       .outdated = power.is_outdated(one.target, one.device, one.power, one.seen),
                       .power = one.power});
    }
}

std::vector<api::Fenceable> fenceable(const ReplyContext& k) {
    std::vector<api::Fenceable> all;
    const AgreementRunner* runner = k.membership.runner();
    if (runner == nullptr) return all;
    for (const AgreedMember& member : runner->agreement().state().members)
        all.push_back({.node = member.name, .state = runner->fence_view().readiness(member.id)});
    return all;
}

std::vector<api::ContradictedDevice> contradicted_devices(const ReplyContext& k) {
    std::vector<api::ContradictedDevice> all;
    if (k.membership.runner() == nullptr) return all;
    const ClusterState& state = k.membership.runner()->agreement().state();
    for (const AgreedMember& member : state.members) {
        for (const Contradiction& one : member.contradictions) {
            if (!config::names_device(member.fence, one.device)) continue;
            const std::string disks = disks_to_check(state, one);
            all.push_back({.node = member.name,
                           .device = one.device,
                           .evidence = one.evidence,
                           .repaired = one.is_repaired,
                           .what = one.device + " is not used: " + contradiction_cause(member, one),
                           .remedy = (disks.empty() ? "" : disks + ". For the device: ") +
                                     contradiction_remedy(member, one)});
        }
    }
    return all;
}

std::vector<api::CutOffMachine> removed_machines(const ReplyContext& k) {
    std::vector<api::CutOffMachine> all;
    if (k.membership.runner() == nullptr) return all;
    const ClusterState& state = k.membership.runner()->agreement().state();
    for (const RemovedMachine& machine : state.removed_machines) {
        if (is_excluded_by_recovery(state, machine)) continue;
        std::string what =
            "the removed machine " + machine.name +
            " is only cut off from its storage, and may still run VMs. The cut stays";
        for (const AgreedMember& member : state.members) {
            if (predecessor_of(state, member) == &machine)
                what += ", and its successor " + member.name + " takes no VM there";
        }
        std::string remedy =
            "switch it off, and run `inquest confirm-off " + machine.name + " --removed`";
        if (machine.self_fence_wait)
            remedy += ", or wait for its watchdog, which takes about " +
                      format_duration(with_clock_allowance(*machine.self_fence_wait)) +
                      " from its loss";
        all.push_back({.node = machine.name, .what = what, .remedy = remedy});
    }
    return all;
}

std::vector<api::Warning> fence_warnings(const ReplyContext& k) {
    std::vector<api::Warning> all;
    for (const api::ContradictedDevice& one : contradicted_devices(k))
        all.push_back({.what = one.what, .remedy = one.remedy});
    for (const api::CutOffMachine& one : removed_machines(k))
        all.push_back({.what = one.what, .remedy = one.remedy});
    for (const Problem& problem : false_offs(k.config.cluster))
        all.push_back({.what = problem.what, .remedy = problem.remedy});
    if (const AgreementRunner* runner = k.membership.runner()) {
        for (const fencing::Fenceability& one : runner->fenceability()) {
            if (const auto slow = slowness_of(one))
                all.push_back({.what = slow->what, .remedy = slow->remedy});
        }
    }
    return all;
}

std::optional<config::SlowPowerOff> slowness_of(const fencing::Fenceability& one) {
    if (one.ready != true) return std::nullopt;
    return config::slow_power_off(one.device, one.node, one.took);
}

}  // namespace inquest::daemon
