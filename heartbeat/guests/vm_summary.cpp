#include "heartbeat/guests/vm_summary.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/guests/service_watch.hpp"
#include "heartbeat/guests/vm_view.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace inquest::guests {
namespace {

using placement::Purpose;

VmSummary as_reported(const wire::VmStatus& seen) {
    using State = wire::VmState;
    VmSummary summary{.state = wire::word(seen.state),
                      .why = seen.why,
                      .storage = seen.storage,
                      .reason = seen.reason,
                      .is_storage_full = seen.is_storage_full};
    switch (seen.state) {
        // The owner is about to start the VM, or to report its end.
        case State::absent: summary.state = "starting"; break;
        case State::gone: summary.state = "stopping"; break;
        case State::starting:
        case State::running:
        case State::paused:
        case State::stopping:
        case State::failed:
        case State::unknown:
        case State::vetoed: break;
    }
    return summary;
}

bool describes_ownership(const wire::VmStatus& seen, const GuardedVm& vm) {
    if (seen.epoch == vm.epoch) return true;
    // An owner whose ledger lags may run the VM without knowing that it owns it.
    if (seen.epoch == 0) return wire::may_run(seen.state);
    // The end of a failed migration begins a new epoch, while the guest runs on.
    const bool was_moving = vm.destination != no_member_id || vm.failed_move.has_value();
    return was_moving && seen.epoch + 1 == vm.epoch && seen.state == wire::VmState::running;
}

VmSummary owned_standing(const VmOverview& overview, const GuardedVm& vm) {
    const MemberId id = vm.owner->member;
    const std::string owner = name_of(overview.state, id);
    // The last report of a lost node says "running", which may no longer be true. A node that the
    // user has switched off sends heartbeats until it is off.
    const AgreedMember* member = overview.state.member(id);
    if (member != nullptr && member->condemnation && member->condemnation->hold != Hold::none)
        return {
            "unknown",
            placement::describe(overview.state, {vm.uuid, placement::VmBlocker::owner_not_fenced}),
            ""};
    if (member != nullptr && member->condemnation && vm.drift.what != VmDrift::What::none)
        return {"unknown",
                placement::describe(overview.state, {vm.uuid, placement::VmBlocker::drifted}), ""};
    if (member != nullptr && member->condemnation && member->condemnation->requested_by.empty())
        return {"unknown",
                fmt::format(
                    "{0} {2}; {1} starts elsewhere once {0} is fenced (see `inquest explain {0}`)",
                    owner, vm.name,
                    member->condemnation->cause == Cause::no_lease       ? "has no lease"
                    : member->condemnation->cause == Cause::lost_storage ? "has lost its storage"
                                                                         : "is lost"),
                ""};
    const VmView::Room* room = overview.view.room(id, overview.now);
    if (room != nullptr && overview.silent.contains(id))
        return {"unknown", owner + " owns it, and is silent", ""};
    const wire::VmStatus* seen = overview.view.vm(id, vm.uuid, overview.now);
    // A backup's QEMU is paused, and its guest has not begun.
    if (seen != nullptr && vm.is_claimed && seen->state != wire::VmState::running &&
        seen->state != wire::VmState::unknown)
        return {vm.target_role == TargetRole::stopped ? "stopped" : "waiting",
                "it is being backed up on " + owner, ""};
    if (seen != nullptr && describes_ownership(*seen, vm)) return as_reported(*seen);
    if (room == nullptr && member != nullptr && is_exempt_from_fencing(overview.state, *member))
        return {"unknown",
                fmt::format("{0} owns it and is silent, but maintenance mode spares {0}; `inquest "
                            "fence off {0}` or `inquest confirm-off {0}` starts it elsewhere",
                            owner),
                ""};
    if (room == nullptr) return {"unknown", owner + " owns it, and does not report its VMs", ""};
    // The owner has its lease, so only its own release or a receipt frees the VM.
    const wire::HostError error = room->error_kind;
    if (error == wire::HostError::no_guard || error == wire::HostError::silent_guard)
        return {"unknown",
                fmt::format("{0} owns it, and {1}; run `systemctl restart inquest-guardd` there, "
                            "or `inquest fence off {0}`{2} to start it elsewhere",
                            owner, room->error,
                            vm.drift.what == VmDrift::What::none ? "" : " and `--from-agreed`"),
                ""};
    if (!room->ready) return {"unknown", fmt::format("{} owns it, and {}", owner, room->error), ""};
    if (room->incarnation != vm.owner->incarnation)
        return {"unknown", owner + " owns it under an earlier boot, which may still run it", ""};
    return {"starting", owner + " is about to start it", ""};
}

std::string last_reason(const ClusterState& state, const GuardedVm& vm) {
    const VmFailure* last = last_counted_failure(vm);
    if (last == nullptr) return "";
    if (last->what == VmFailure::What::shut_down)
        return fmt::format("; it {} (`inquest vm stop` keeps it off)", predicate(last->what));
    if (last->why.empty()) return "";
    return fmt::format("; on {}: {}", name_of(state, last->member), last->why);
}

VmSummary waiting_standing(const VmOverview& overview, const GuardedVm& vm) {
    const auto found =
        std::find_if(overview.waiting.begin(), overview.waiting.end(),
                     [&](const placement::WaitingVm& one) { return one.vm == vm.uuid; });
    if (found == overview.waiting.end()) return {"waiting", "", ""};
    const std::string why = placement::why_waiting(overview.state, *found);
    switch (found->blocker) {
        case placement::VmBlocker::given_up:
        case placement::VmBlocker::backing_off:
            return {"failed", why + last_reason(overview.state, vm), ""};
        case placement::VmBlocker::none: return {"starting", why, ""};
        case placement::VmBlocker::no_node:
        case placement::VmBlocker::group:
        case placement::VmBlocker::no_memory: {
            const std::string obstacles = obstacles_of_hosts(overview, vm);
            return {"waiting", obstacles.empty() ? why : why + ": " + obstacles, ""};
        }
        case placement::VmBlocker::not_armed:
        case placement::VmBlocker::owner_not_fenced:
        case placement::VmBlocker::drifted:
        case placement::VmBlocker::saved_memory:
        case placement::VmBlocker::awaits_destination:
        case placement::VmBlocker::awaits_order:
        case placement::VmBlocker::awaits_last_node:
        case placement::VmBlocker::higher_priority:
        case placement::VmBlocker::nodes_busy: break;
    }
    return {"waiting", why, ""};
}

/// Empty unless `cluster stop` or --on-shutdown has stopped the VM.
std::string stay_off_reason(const GuardedVm& vm) {
    if (vm.stops_with_cluster) return "until `inquest cluster start`";
    if (on_shutdown(vm.settings) != OnShutdown::stay_off || vm.failures.empty()) return "";
    if (vm.failures.back().epoch != vm.epoch) return "";
    const VmFailure::What what = vm.failures.back().what;
    if (what != VmFailure::What::shut_down && what != VmFailure::What::destroyed) return "";
    return fmt::format("it {} (--on-shutdown stay-off)", predicate(what));
}

bool runs_on_co_owner(const VmOverview& overview, const GuardedVm& vm) {
    const AgreedMember* member =
        vm.co_owner ? overview.state.member(vm.co_owner->boot.member) : nullptr;
    if (member == nullptr || member->condemnation) return false;
    const wire::VmStatus* seen = overview.view.vm(member->id, vm.uuid, overview.now);
    return seen != nullptr && seen->state == wire::VmState::running;
}

VmSummary standing_by_ledger(const VmOverview& overview, const GuardedVm& vm) {
    if (runs_on_co_owner(overview, vm))
        return {"running",
                fmt::format("on {}, which takes it over from {}",
                            name_of(overview.state, vm.co_owner->boot.member),
                            name_of(overview.state, vm.owner->member)),
                ""};
    if (is_owned(overview.state, vm)) return owned_standing(overview, vm);
    if (const MemberId where = overview.view.unowned_runner(vm.uuid, overview.now);
        where != no_member_id)
        return {as_reported(*overview.view.vm(where, vm.uuid, overview.now)).state,
                fmt::format("on {}, which does not own it yet", name_of(overview.state, where)),
                ""};
    if (vm.target_role == TargetRole::stopped) return {"stopped", stay_off_reason(vm), ""};
    return waiting_standing(overview, vm);
}

/// The report with the newest epoch, if this state has not reached that epoch.
std::optional<VmSummary> later_standing(const VmOverview& overview, const GuardedVm& vm) {
    std::optional<VmSummary> later;
    for (const AgreedMember& member : overview.state.members) {
        const wire::VmStatus* seen = overview.view.vm(member.id, vm.uuid, overview.now);
        if (seen == nullptr || seen->epoch <= (later ? later->later_epoch : vm.epoch)) continue;
        later = as_reported(*seen);
        later->later_owner = member.id;
        later->later_epoch = seen->epoch;
    }
    return later;
}

/// Its owner reports the end of a guest that this node has seen, and blames the lease.
bool is_halted(const VmOverview& overview, const GuardedVm& vm, const VmSummary& summary) {
    return vm.owner && summary.state == "starting" && summary.why == "there is no lease" &&
           overview.view.since_seen(vm.uuid, overview.now).has_value();
}

/// The other members may have started the VM since this node last heard a coordinator. A later
/// owner vouches only for a guest that it has, since its ownership may have ended too.
VmSummary checked_standing(const VmOverview& overview, const GuardedVm& vm) {
    VmSummary summary = standing_by_ledger(overview, vm);
    constexpr std::string_view holds_anyway[] = {"running", "paused", "stopping"};
    if (std::ranges::count(holds_anyway, summary.state) > 0) return summary;
    const std::optional<VmSummary> later = later_standing(overview, vm);
    if (later && (later->state == "running" || later->state == "paused")) return *later;
    if (summary.state == "unknown") return summary;
    const bool lags = overview.is_behind || later.has_value();
    if (overview.is_in_quorum && !lags) return summary;
    if (is_halted(overview, vm, summary))
        summary.why = fmt::format(
            "{} has halted it, because its lease has ended; another node may have started it since",
            name_of(overview.state, vm.owner->member));
    else
        summary.why =
            fmt::format("{}; its last known state is {}{}",
                        overview.is_in_quorum ? "this node's ledger lags"
                                              : "this node has no coordinator or no lease",
                        summary.state, summary.why.empty() ? "" : " (" + summary.why + ")");
    summary.state = "unknown";
    summary.reason = wire::VmReason::other;
    return summary;
}

/// All obstacles of that member. A witness needs no second reason.
std::string verdict_on(const VmOverview& overview, const GuardedVm& vm,
                       const AgreedMember& member) {
    placement::Obstacles all = overview.scheduler.obstacles(vm, member.id);
    if (member.role == Role::witness) all.resize(1);
    std::vector<std::string> texts;
    if (placement::first_block(all, Purpose::automatic) == nullptr)
        texts.emplace_back("could run it");
    else if (placement::first_block(all, Purpose::requested) == nullptr)
        texts.emplace_back("could run it only on request");
    for (const placement::Obstacle& obstacle : all)
        texts.push_back(obstacle_text(overview, vm, member, obstacle));
    for (const placement::Finding* link :
         overview.scheduler.findings(member.id, vm, placement::Finding::Kind::no_uplink))
        texts.push_back("has no uplink for " + link->text);
    return member.name + " " + join(texts, "; it ");
}

std::string ownership(const ClusterState& state, const GuardedVm& vm) {
    if (vm.epoch == 0) return "it never had an owner";
    if (!is_owned(state, vm)) return fmt::format("it has no owner (last epoch {})", vm.epoch);
    return fmt::format("{} owns it (incarnation {}, epoch {}){}", name_of(state, vm.owner->member),
                       vm.owner->incarnation.value, vm.epoch,
                       vm.co_owner ? ", with " + name_of(state, vm.co_owner->boot.member) +
                                         " until its migration is settled"
                                   : "");
}

std::string headline(const ClusterState& state, const GuardedVm& vm, const VmSummary& summary) {
    if (summary.later_owner != no_member_id)
        return fmt::format("{} is {} on {}; this node's ledger lags", vm.name, summary.state,
                           name_of(state, summary.later_owner));
    if (!is_owned(state, vm))
        return fmt::format("{} is {}: no node owns it", vm.name, summary.state);
    return fmt::format("{} is {} on {}", vm.name, summary.state, name_of(state, vm.owner->member));
}

Explanation claim(std::string text) {
    Explanation leaf;
    leaf.claim = std::move(text);
    return leaf;
}

/// For a VM with failback that does not run on its best node.
std::optional<Explanation> failback_claim(const ClusterState& state, const GuardedVm& vm) {
    const ServiceOptions wishes = service_options(vm.settings);
    if (!wishes.failback || wishes.prefer.empty() || !is_owned(state, vm) ||
        vm.owner->member == wishes.prefer.front())
        return std::nullopt;
    Explanation waits = claim("it prefers " + name_of(state, wishes.prefer.front()));
    waits.rule =
        vm.is_placed_by_hand
            ? "a VM that was moved by hand does not fail back until its next failover"
            : "a failback needs an armed cluster and a node that has been ready for a minute; it "
              "waits ten minutes after a failure of that node, or an automatic move from it";
    return waits;
}

}  // namespace

VmOverview overview_of(const ClusterState& state, const VmView& view, placement::Hosts hosts,
                       Instant now, std::int64_t wall_seconds) {
    placement::VmPlan plan = placement::plan_vms(state, hosts, wall_seconds);
    placement::Scheduler scheduler(state, hosts);
    VmOverview overview{
        state, view, std::move(hosts), std::move(scheduler), std::move(plan.waiting), now};
    overview.troubles = placement::plan_recovery(state, overview.hosts, wall_seconds).troubles;
    return overview;
}

VmSummary summary_of(const VmOverview& overview, const GuardedVm& vm) {
    VmSummary summary = checked_standing(overview, vm);
    if (summary.state == "unknown")
        summary.since_seen = overview.view.since_seen(vm.uuid, overview.now);
    return summary;
}

bool awaits_order(const VmOverview& overview, const GuardedVm& vm) {
    return std::ranges::any_of(overview.waiting, [&](const placement::WaitingVm& one) {
        return one.vm == vm.uuid && one.blocker == placement::VmBlocker::awaits_order;
    });
}

std::string obstacle_text(const VmOverview& overview, const GuardedVm& vm,
                          const AgreedMember& member, const placement::Obstacle& obstacle) {
    using Kind = placement::Obstacle::Kind;
    const VmView::Room* room = overview.view.room(member.id, overview.now);
    const bool is_unready = obstacle.kind == Kind::silent || obstacle.kind == Kind::not_ready;
    if (is_unready && room != nullptr && !room->ready) return "cannot: " + room->error;
    if (obstacle.kind == Kind::not_ready && room != nullptr) return "holds no lease";
    return placement::describe(obstacle, vm, member);
}

std::string obstacles_of_hosts(const VmOverview& overview, const GuardedVm& vm) {
    constexpr std::size_t named_max = 4;
    const MemberId owner = is_owned(overview.state, vm) ? vm.owner->member : no_member_id;
    struct Blocked {
        std::vector<std::string> nodes;
        std::string why;
    };
    std::multimap<placement::Obstacle::Kind, Blocked, std::greater<>> all;
    for (const AgreedMember& member : overview.state.members) {
        const placement::Obstacles obstacles = overview.scheduler.obstacles(vm, member.id);
        const placement::Obstacle* block = placement::first_block(obstacles, Purpose::automatic);
        if (block == nullptr || member.role == Role::witness || member.id == owner) continue;
        const std::string why = obstacle_text(overview, vm, member, *block);
        const auto same =
            std::ranges::find_if(all, [&](const auto& one) { return one.second.why == why; });
        // The other texts are short, and their verbs fit only one node.
        if (same != all.end() && why.starts_with("cannot"))
            same->second.nodes.push_back(member.name);
        else
            all.emplace(block->kind, Blocked{{member.name}, why});
    }
    std::vector<std::string> texts;
    for (const auto& [kind, blocked] : all) {
        if (texts.size() < named_max) texts.push_back(listing(blocked.nodes) + " " + blocked.why);
    }
    if (all.size() > named_max) texts.emplace_back("`inquest explain` lists the other nodes");
    return join(texts, "; ");
}

std::vector<MemberId> fitting_members(const VmOverview& overview, const GuardedVm& vm) {
    std::vector<MemberId> fitting;
    for (const AgreedMember& member : overview.state.members) {
        if (overview.scheduler.fits(vm, member.id, Purpose::automatic))
            fitting.push_back(member.id);
    }
    return fitting;
}

Explanation explain_vm(const VmOverview& overview, const GuardedVm& vm) {
    const ClusterState& state = overview.state;
    const VmSummary summary = summary_of(overview, vm);
    const bool owned = is_owned(state, vm);
    Explanation explanation = claim(headline(state, vm, summary));
    if (!summary.why.empty()) explanation.because.push_back(claim(summary.why));
    if (summary.since_seen)
        explanation.because.push_back(claim(
            fmt::format("a node last reported it {} ago", format_duration(*summary.since_seen))));
    if (vm.failed_move)
        explanation.because.push_back(claim(fmt::format(
            "its move to {} failed: {}", name_of(state, vm.failed_move->to), vm.failed_move->why)));
    if (!summary.storage.empty())
        explanation.because.push_back(claim(
            (summary.is_storage_full ? "its storage is full: " : "its storage does not answer: ") +
            summary.storage));
    for (const VmFinding& finding : all_findings(overview, vm))
        explanation.because.push_back(claim(finding.what + ": " + finding.remedy));
    Explanation owner = claim(ownership(state, vm));
    owner.rule =
        "another node gets the VM only after its owner has released it, has rebooted or is fenced";
    explanation.because.push_back(std::move(owner));
    explanation.because.push_back(
        claim(vm.target_role == TargetRole::running
                  ? "its requested state is running"
                  : "its requested state is stopped; `inquest vm start` starts it"));
    for (const AgreedMember& member : state.members) {
        if (owned && member.id == vm.owner->member) continue;
        explanation.because.push_back(claim(verdict_on(overview, vm, member)));
    }
    if (auto failback = failback_claim(state, vm)) explanation.because.push_back(*failback);
    for (const AutomaticMove& move : vm.automatic_moves) {
        const bool is_current = &move == &vm.automatic_moves.back() && vm.destination == move.to &&
                                vm.move.cause == move.cause;
        explanation.because.push_back(claim(fmt::format(
            "{} from {} to {}: {}",
            is_current ? "the cluster moves it" : "an earlier automatic move,",
            name_of(state, move.from), name_of(state, move.to), reason_of(move.cause))));
    }
    for (const VmFailure& failure : vm.failures) {
        explanation.because.push_back(claim(fmt::format(
            "it {} on {} in epoch {}{}", predicate(failure.what), name_of(state, failure.member),
            failure.epoch, failure.why.empty() ? "" : ": " + failure.why)));
    }
    return explanation;
}

}  // namespace inquest::guests
