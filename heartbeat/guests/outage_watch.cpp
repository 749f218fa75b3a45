#include "heartbeat/guests/outage_watch.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/guests/shutdown_time.hpp"
#include "heartbeat/guests/vm_summary.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::guests {
namespace {

/// A look at the start order plans all VMs.
constexpr Duration order_look_interval = std::chrono::seconds(15);

/// Uses the self-fencing terms that the member has committed, or else the cluster's settings.
Duration own_reset_time(const ClusterState& state, const AgreedMember& member) {
    const SelfFencing asked{{.reset_within = state.timing.watchdog}, state.timing.lease};
    return self_fence_wait(member.self_fencing.value_or(asked), state.timing.margin);
}

/// The parts of a level run in parallel. A manual confirmation has no time limit, and adds nothing.
Duration level_time(const ClusterState& state, const AgreedMember& member,
                    const FenceLevel& level) {
    Duration longest = has_self_fencing(level) ? own_reset_time(state, member) : Duration::zero();
    for (const FenceMethod& part : level) {
        if (const FenceDevice* device = state.device(part.device))
            longest = std::max(longest, device->timeout + fence_answer_time);
    }
    return longest;
}

Duration fencing_time(const ClusterState& state, const AgreedMember& member) {
    if (member.fence.levels.empty()) return own_reset_time(state, member);
    Duration all = std::max(member.fence.delay, member.fence.panic_delay);
    for (const FenceLevel& level : member.fence.levels) all += level_time(state, member, level);
    return all;
}

bool is_running(const wire::VmStatus* seen) {
    return seen != nullptr && seen->state == wire::VmState::running;
}

/// The longest wait for other VMs that the administrator has asked for.
Duration order_wait_max(const ClusterState& state, const GuardedVm& vm) {
    const ServiceOptions options = service_options(vm.settings);
    if (!options.after.empty()) return options.after_timeout;
    Duration all{};
    for (const GuardedVm& other : state.vms.list) {
        if (&other != &vm && other.startup.order <= vm.startup.order)
            all += std::chrono::seconds(other.startup.up_seconds);
    }
    return all;
}

std::string owner_name(const ClusterState& state, const GuardedVm& vm) {
    return is_owned(state, vm) ? name_of(state, vm.owner->member) : "";
}

std::string outage_text(const VmOverview& overview, const GuardedVm& vm, Duration length) {
    const VmSummary standing = summary_of(overview, vm);
    if (standing.state == "failed" && !is_owned(overview.state, vm) && has_given_up(vm))
        return fmt::format("{} stays down: it {}", vm.name, standing.why);
    const std::string fact = standing.state == "unknown"
                                 ? fmt::format("no node has reported {} as running for {}", vm.name,
                                               format_duration(length))
                                 : fmt::format("{} has been down for {} ({})", vm.name,
                                               format_duration(length), standing.state);
    if (standing.why.empty())
        return fmt::format("{}: see `inquest explain {}`", fact, shell_name(vm.name));
    return fmt::format("{}: {}", fact, standing.why);
}

}  // namespace

/// Worst case: an owner that still sends heartbeats but gets no grants is condemned last.
Duration outage_bound(const ClusterState& state) {
    const Timing& timing = state.timing;
    const Duration detection =
        std::max(timing.boot_grace, timing.unrenewed_limit() + self_report_grace) +
        timing.condemn_after;
    Duration fencing = Duration::zero();
    for (const AgreedMember& member : state.members) {
        if (member.role != Role::witness) fencing = std::max(fencing, fencing_time(state, member));
    }
    return detection + fencing + start_time_max;
}

/// A guest that is asked to shut down for a move still runs, until its shutdown timeout. One that
/// stops without its storage has been down since the stop began.
bool OutageWatch::is_up(const ClusterState& state, const VmView& view, const GuardedVm& vm,
                        Instant now) {
    const wire::VmStatus* seen =
        is_owned(state, vm) ? view.vm(vm.owner->member, vm.uuid, now) : nullptr;
    if (seen != nullptr && seen->state == wire::VmState::stopping) {
        const Instant began = stopping_since_.try_emplace(vm.uuid, now).first->second;
        if (!seen->storage.empty()) outages_.try_emplace(vm.uuid, Outage{vm.name, began});
        return !outages_.contains(vm.uuid) && now - began < shutdown_time(vm);
    }
    stopping_since_.erase(vm.uuid);
    // Any node's report counts, because this node's ledger may name a former owner.
    return is_running(seen) || std::ranges::any_of(state.members, [&](const AgreedMember& member) {
               return is_running(view.vm(member.id, vm.uuid, now));
           });
}

std::vector<OutageWatch::Change> OutageWatch::update_from(const ClusterState& state,
                                                          const VmView& view,
                                                          const placement::Hosts& hosts,
                                                          Instant now, std::int64_t wall_seconds,
                                                          bool is_in_quorum) {
    const Duration bound = outage_bound(state);
    std::vector<Change> changes;
    std::map<VmUuid, Outage> lasting;
    std::optional<VmOverview> overview;  // made on demand, because it plans all VMs
    const auto planned = [&]() -> const VmOverview& {
        if (!overview) overview.emplace(overview_of(state, view, hosts, now, wall_seconds));
        overview->is_in_quorum = is_in_quorum;
        return *overview;
    };
    const bool looks = now >= order_look_due_;
    if (looks) order_look_due_ = now + order_look_interval;
    for (const GuardedVm& vm : state.vms.list) {
        if (is_up(state, view, vm, now) || vm.target_role != TargetRole::running) continue;
        auto known = outages_.extract(vm.uuid);
        Outage& outage = lasting[vm.uuid] = known ? known.mapped() : Outage{vm.name, now};
        outage.name = vm.name;
        const bool is_given_up = is_in_quorum && !is_owned(state, vm) && has_given_up(vm);
        const bool gives_up = is_given_up && !outage.is_given_up;
        if (is_in_quorum) outage.is_given_up = is_given_up;
        if (looks && !outage.is_reported && !is_owned(state, vm)) {
            const Duration wait = order_wait_max(state, vm);
            if (wait > outage.order_wait && awaits_order(planned(), vm))
                outage.order_wait = std::min(wait, outage.order_wait + order_look_interval);
        }
        if (!gives_up && (outage.is_reported || now - outage.since <= bound + outage.order_wait))
            continue;
        outage.is_reported = true;
        changes.push_back({Change::Kind::down, vm.uuid, vm.name, owner_name(state, vm),
                           outage.since, outage_text(planned(), vm, now - outage.since)});
    }
    for (const auto& [uuid, ended] : outages_) {
        if (!ended.is_reported) continue;
        const GuardedVm* vm = state.vms.vm(uuid);
        const bool runs = vm != nullptr && vm->target_role == TargetRole::running;
        changes.push_back(
            {runs ? Change::Kind::running : Change::Kind::unwanted, uuid, ended.name,
             runs ? owner_name(state, *vm) : "", ended.since,
             fmt::format("{} {} after {}", ended.name,
                         runs ? "is running again" : "was stopped or unguarded by a command",
                         format_duration(now - ended.since))});
    }
    outages_ = std::move(lasting);
    std::erase_if(stopping_since_,
                  [&](const auto& known) { return state.vms.vm(known.first) == nullptr; });
    return changes;
}

std::set<VmUuid> OutageWatch::in_start_order() const {
    std::set<VmUuid> waiting;
    for (const auto& [uuid, outage] : outages_) {
        if (!outage.is_reported && outage.order_wait > Duration::zero()) waiting.insert(uuid);
    }
    return waiting;
}

std::optional<Instant> OutageWatch::overdue_since(const VmUuid& uuid) const {
    const auto found = outages_.find(uuid);
    if (found == outages_.end() || !found->second.is_reported) return std::nullopt;
    return found->second.since;
}

}  // namespace inquest::guests
