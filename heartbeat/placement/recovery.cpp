#include "heartbeat/placement/recovery.hpp"

#include "heartbeat/core/cluster/move_rules.hpp"
#include "heartbeat/core/cluster/recovery_rules.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/placement/plans.hpp"
#include "heartbeat/placement/remedy.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>

namespace inquest::placement {
namespace {

using Fact = Finding::Kind;
using Outlook = Trouble::Outlook;

constexpr std::ptrdiff_t migrations_at_once = 2;

bool reports_trouble(const Host& host) {
    return host.is_heard() && host.findings &&
           std::ranges::any_of(*host.findings, [](const Finding& finding) {
               return finding.kind == Fact::storage_failed || finding.kind == Fact::storage_hung ||
                      finding.kind == Fact::no_uplink;
           });
}

std::string why_no_budget(const GuardedVm& vm, MoveBudget budget) {
    if (budget == MoveBudget::available) return "";
    const bool has_error = vm.failed_move && !vm.failed_move->why.empty();
    const std::string error = has_error ? " (last error: " + vm.failed_move->why + ")" : "";
    if (budget == MoveBudget::pausing)
        return "its last move has failed, and the next one waits" + error;
    return fmt::format("it has had {} such moves within an hour{}", automatic_moves_max, error);
}

/// The scheduler has no clock, and counts each failed move that it is shown.
GuardedVm without_old_failures(const GuardedVm& vm, std::int64_t wall_seconds) {
    const auto is_old = [&](MemberId to) { return recent_failure_rank(vm, to, wall_seconds) == 0; };
    GuardedVm copy = vm;
    std::erase_if(copy.failed_targets, is_old);
    if (copy.failed_move && is_old(copy.failed_move->to)) copy.failed_move.reset();
    return copy;
}

/// Plans for one host. All hosts share the scheduler, so that no memory is promised twice.
class HostRecovery {
 public:
    HostRecovery(const ClusterState& state, const Hosts& hosts, Scheduler& scheduler,
                 const Host& host, std::int64_t wall_seconds, RecoveryPlan& plan)
        : state_(state),
          hosts_(hosts),
          scheduler_(scheduler),
          host_(host),
          wall_(wall_seconds),
          plan_(plan) {}

    void run(const std::set<VmUuid>& overdue) {
        std::vector<const GuardedVm*> healthy;
        std::vector<std::size_t> lost;
        bool needs_fence = false;
        for (const GuardedVm* vm : vms_of(state_, host_.member)) {
            const Finding* loss = lost_storage(scheduler_, *vm, host_.member);
            if (loss == nullptr) {
                healthy.push_back(vm);
                continue;
            }
            if (vm->target_role != TargetRole::running) continue;
            lost.push_back(plan_.troubles.size());
            plan_.troubles.push_back(for_storage(*vm, *loss));
            needs_fence = needs_fence || plan_.troubles.back().outlook == Outlook::fences;
        }
        if (needs_fence) plan_fence(lost, healthy);
        for (const GuardedVm* vm : healthy) {
            const auto links = scheduler_.findings(host_.member, *vm, Fact::no_uplink);
            if (!links.empty()) plan_.troubles.push_back(for_network(*vm, links, overdue));
        }
    }

 private:
    using Predicate = std::function<bool(MemberId)>;

    const AgreedMember& member() const { return *state_.member(host_.member); }

    void order(ClusterEntry::Body body) {
        if (!plan_.next && host_.age <= evidence_age_max && !member().condemnation)
            plan_.next = std::move(body);
    }

    void order_move(const GuardedVm& vm, MemberId to, MoveCause cause) {
        if (cause == MoveCause::storage || may_begin_migration(state_, host_.member))
            order(VmMoveOrdered{vm.uuid, vm.epoch, {cause, host_.member, to, wall_}});
    }

    std::vector<MemberId> others_that(const Predicate& is_chosen) const {
        std::vector<MemberId> all;
        for (const AgreedMember& other : state_.members) {
            const Host* there = scheduler_.host(other.id);
            if (other.id != host_.member && there != nullptr && there->age <= evidence_age_max &&
                is_chosen(other.id))
                all.push_back(other.id);
        }
        return all;
    }

    /// Reserves the best of the candidates in `to`. Otherwise returns why none takes the VM.
    std::string place(const GuardedVm& vm, std::vector<MemberId> candidates, bool is_live,
                      MemberId& to) {
        if (candidates.empty()) return "no other node reports its VMs";
        std::set<std::string> reasons;
        std::erase_if(candidates, [&](MemberId other) {
            const Obstacles obstacles =
                scheduler_.obstacles(vm, other, is_live ? Transfer::live : Transfer::start);
            const AgreedMember& there = *state_.member(other);
            if (const Obstacle* block = first_block(obstacles, Purpose::automatic)) {
                reasons.insert(there.name + " " + describe(*block, vm, there));
                return true;
            }
            const std::string restart = is_live ? scheduler_.restart_reason(vm, other) : "";
            if (!restart.empty())
                reasons.insert(fmt::format("it cannot migrate live ({})", restart));
            return !restart.empty();
        });
        to = scheduler_.best(without_old_failures(vm, wall_), candidates);
        if (to == no_member_id) return fmt::format("{}", fmt::join(reasons, "; "));
        scheduler_.reserve(vm, to);
        return "";
    }

    /// The steps that storage and network share. The outlook `moves` orders nothing yet.
    Trouble assess(const GuardedVm& vm, const Finding& finding, MoveCause cause, bool is_enabled,
                   const Predicate& has_it) {
        const bool is_live = cause == MoveCause::network;
        Trouble trouble{is_live ? Trouble::Kind::network : Trouble::Kind::storage, vm.uuid,
                        host_.member, std::string(finding.subject()), finding.text};
        const std::vector<MemberId> better = others_that(has_it);
        const bool is_under_way =
            vm.destination != no_member_id && vm.move.cause == cause && !vm.move.is_cancelled;
        // A fencing needs evidence of its own.
        if (is_under_way && (finding.kind != Fact::storage_hung || !better.empty())) {
            trouble.outlook = Outlook::moves;
            trouble.to = vm.destination;
            return trouble;
        }
        if (better.empty()) return trouble;
        trouble.outlook = Outlook::only_reported;
        if (!is_enabled) return trouble;
        trouble.blocker = is_exempt_from_fencing(state_, member())
                              ? "maintenance mode keeps the VMs of " + member().name
                              : why_no_budget(vm, move_budget(state_, vm, cause, wall_));
        if (trouble.blocker.empty()) trouble.blocker = place(vm, better, is_live, trouble.to);
        trouble.outlook = !trouble.blocker.empty()    ? Outlook::blocked
                          : state_.armed == Armed::no ? Outlook::disarmed
                                                      : Outlook::moves;
        return trouble;
    }

    Trouble for_storage(const GuardedVm& vm, const Finding& finding) {
        Trouble trouble =
            assess(vm, finding, MoveCause::storage,
                   on_storage_loss(state_, vm) == OnStorageLoss::recover, [&](MemberId other) {
                       return scheduler_.finding(other, vm, Fact::storage_readable) != nullptr;
                   });
        if (trouble.outlook != Outlook::moves) return trouble;
        if (finding.kind == Fact::storage_hung)
            trouble.outlook = Outlook::fences;
        else if (vm.destination == no_member_id)
            order_move(vm, trouble.to, MoveCause::storage);
        return trouble;
    }

    /// Why the VM's last live move for its uplink has failed here; empty if none has lately.
    std::string last_failure(const GuardedVm& vm) const {
        if (!vm.failed_move || vm.failed_move->cause == FailedMove::Cause::cancelled ||
            vm.automatic_moves.empty())
            return "";
        const AutomaticMove& last = vm.automatic_moves.back();
        // The ledger has the time of the order, and the move may have failed by its timeout.
        const Duration counts_for = migration_timeout(vm.settings) + 4 * network_restart_delay;
        const bool is_it = last.cause == MoveCause::network && last.from == host_.member &&
                           are_within(last.wall_seconds, wall_, counts_for);
        return is_it ? vm.failed_move->why : "";
    }

    /// True if the planner can order another live migration before it allows a restart. A move
    /// that allows a restart tries to migrate first, so the planner keeps one untried node and the
    /// last of three tries for it.
    bool has_spare_try(const GuardedVm& vm, const std::vector<MemberId>& candidates) const {
        const auto untried = std::ranges::count_if(candidates, [&](MemberId other) {
            return recent_failure_rank(vm, other, wall_) == 0 &&
                   scheduler_.fits(vm, other, Purpose::automatic, Transfer::live) &&
                   scheduler_.restart_reason(vm, other).empty();
        });
        // An owner that has inherited the VM is on that list too, although it has tried no move.
        const auto failed =
            std::ssize(vm.failed_targets) - std::ranges::count(vm.failed_targets, host_.member);
        return untried > 1 && std::cmp_less(failed + 1, automatic_moves_max);
    }

    /// Empty if one of the candidates may take the VM live, even if only in its turn.
    std::string why_not_live(const GuardedVm& vm, const std::vector<MemberId>& candidates) const {
        if (!host_.resources.ready) return "the hypervisor of " + member().name + " is not ready";
        std::string why;
        for (const MemberId other : candidates) {
            if (!scheduler_.fits(vm, other, Purpose::automatic, Transfer::live)) continue;
            why = scheduler_.restart_reason(vm, other);
            if (why.empty()) return has_spare_try(vm, candidates) ? "" : last_failure(vm);
        }
        return why;
    }

    bool may_restart(const GuardedVm& vm) const {
        return on_network_loss(state_, vm) == OnNetworkLoss::recover &&
               scheduler_.finding(host_.member, vm, Fact::unreachable) != nullptr &&
               shall_run_at(vm, host_.member) && vm.destination == no_member_id &&
               !is_doubtful(vm) && !host_.resources.evacuates &&
               !is_exempt_from_fencing(state_, member()) &&
               move_budget(vm, MoveCause::network, wall_) != MoveBudget::spent;
    }

    /// A restart needs no turn among the migrations.
    Trouble plan_restart(const GuardedVm& vm, const Finding& link,
                         const std::vector<MemberId>& better, const std::set<VmUuid>& overdue) {
        Trouble trouble{Trouble::Kind::network,      vm.uuid,   host_.member,
                        std::string(link.subject()), link.text, Outlook::blocked};
        const std::string why = why_not_live(vm, better);
        trouble.blocker = place(vm, better, false, trouble.to);
        if (!trouble.blocker.empty()) return trouble;
        trouble.blocker = why;
        trouble.outlook = state_.armed == Armed::no ? Outlook::disarmed : Outlook::awaits_restart;
        if (state_.armed == Armed::yes && overdue.contains(vm.uuid) &&
            move_budget(vm, MoveCause::network, wall_) == MoveBudget::available)
            order(VmMoveOrdered{
                vm.uuid, vm.epoch, {MoveCause::network, host_.member, trouble.to, wall_}, true});
        return trouble;
    }

    Trouble for_network(const GuardedVm& vm, const std::vector<const Finding*>& links,
                        const std::set<VmUuid>& overdue) {
        const auto has_all = [&](MemberId other) {
            const auto good = scheduler_.findings(other, vm, Fact::has_uplink);
            const auto is_good = [&](const Finding* link) {
                return std::ranges::any_of(
                    good, [&](const Finding* one) { return one->text == link->subject(); });
            };
            return is_refuge(state_, scheduler_, vm, other) && std::ranges::all_of(links, is_good);
        };
        const std::vector<MemberId> better = others_that(has_all);
        if (!better.empty() && may_restart(vm) && !why_not_live(vm, better).empty())
            return plan_restart(vm, *links.front(), better, overdue);
        Trouble trouble = assess(vm, *links.front(), MoveCause::network,
                                 on_network_loss(state_, vm) != OnNetworkLoss::report, has_all);
        if (trouble.outlook == Outlook::moves && vm.destination != no_member_id) {
            trouble.to = vm.destination;
            if (!vm.move.is_live_only) trouble.outlook = Outlook::restarts;
        } else if (trouble.outlook == Outlook::moves || trouble.outlook == Outlook::disarmed) {
            if (!host_.resources.ready)
                trouble.blocker =
                    fmt::format("it cannot migrate live ({})", why_not_live(vm, better));
            if (is_doubtful(vm)) trouble.blocker = "its disk does not answer either";
            if (!trouble.blocker.empty()) trouble.outlook = Outlook::blocked;
            if (trouble.outlook == Outlook::moves) order_move(vm, trouble.to, MoveCause::network);
        }
        if (trouble.outlook == Outlook::blocked &&
            on_network_loss(state_, vm) == OnNetworkLoss::recover &&
            scheduler_.finding(host_.member, vm, Fact::unreachable) == nullptr)
            trouble.blocker += "; only a running guest that no card connects is restarted";
        return trouble;
    }

    bool is_doubtful(const GuardedVm& vm) const {
        return scheduler_.finding(host_.member, vm, Fact::storage_doubtful) != nullptr;
    }

    // ---- Fencing ----

    /// A power-off would cost such a guest its memory, and start it nowhere.
    std::string why_lost_vm_stays(const std::vector<std::size_t>& lost) const {
        for (const std::size_t position : lost) {
            const Trouble& trouble = plan_.troubles[position];
            if (trouble.outlook != Outlook::moves && trouble.outlook != Outlook::fences)
                return fmt::format(
                    "{0} would be lost too, and cannot be recovered; stop {0} to free the others",
                    state_.vms.vm(trouble.vm)->name);
        }
        return "";
    }

    /// Empty if each can leave. `first` is the next move, if any is missing.
    std::string evacuate(const std::vector<const GuardedVm*>& healthy,
                         std::optional<std::pair<const GuardedVm*, MemberId>>& first) {
        for (const GuardedVm* vm : healthy) {
            if (!shall_run_at(*vm, host_.member) || is_doubtful(*vm)) continue;
            MemberId to = no_member_id;
            std::string why =
                !host_.resources.ready
                    ? "its hypervisor is not ready"
                    : why_no_budget(*vm, move_budget(*vm, MoveCause::evacuation, wall_));
            const auto has_uplinks = [&](MemberId other) {
                return scheduler_.is_sound_for(*vm, other);
            };
            if (why.empty()) why = place(*vm, others_that(has_uplinks), true, to);
            if (!why.empty()) return fmt::format("{} cannot leave, since {}", vm->name, why);
            if (!first) first.emplace(vm, to);
        }
        return "";
    }

    void plan_fence(const std::vector<std::size_t>& lost,
                    const std::vector<const GuardedVm*>& healthy) {
        if (member().condemnation) return;
        std::optional<std::pair<const GuardedVm*, MemberId>> first;
        std::string why = why_not_fence(state_, scheduler_, host_, wall_);
        if (why.empty()) why = why_lost_vm_stays(lost);
        if (why.empty()) why = evacuate(healthy, first);
        if (why.empty() && first) order_move(*first->first, first->second, MoveCause::evacuation);
        if (why.empty() && !host_.is_stranded && helps_to_fence(state_, hosts_, host_, wall_))
            order(lost_storage_condemnation(state_, member(), wall_));
        for (const std::size_t position : lost) {
            Trouble& trouble = plan_.troubles[position];
            if (why.empty() || trouble.outlook != Outlook::fences) continue;
            trouble.outlook = Outlook::blocked;
            trouble.blocker = "only fencing ends its writes, and " + why;
        }
    }

    const ClusterState& state_;
    const Hosts& hosts_;
    Scheduler& scheduler_;
    const Host& host_;
    std::int64_t wall_;
    RecoveryPlan& plan_;
};

}  // namespace

bool may_begin_migration(const ClusterState& state, MemberId member) {
    return std::ranges::count_if(state.vms.list, [&](const GuardedVm& vm) {
               const bool restarts = vm.move.cause == MoveCause::storage ||
                                     (vm.move.cause == MoveCause::network && !vm.move.is_live_only);
               return vm.destination != no_member_id && vm.owner && vm.owner->member == member &&
                      !restarts;
           }) < migrations_at_once;
}

RecoveryPlan plan_recovery(const ClusterState& state, const Hosts& hosts, std::int64_t wall_seconds,
                           const std::set<VmUuid>& overdue) {
    RecoveryPlan plan;
    std::optional<Scheduler> scheduler;  // most calls find no trouble
    for (const Host& host : hosts) {
        if (!reports_trouble(host) || state.member(host.member) == nullptr) continue;
        if (!scheduler) scheduler.emplace(state, hosts);
        HostRecovery(state, hosts, *scheduler, host, wall_seconds, plan).run(overdue);
    }
    return plan;
}

}  // namespace inquest::placement
