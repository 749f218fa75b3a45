#include "tests/sim/judges/wish_judge.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "tests/sim/judges/start_order_judge.hpp"
#include "tests/sim/world/guard.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// The coordinator knows by then that a host has changed for better or worse.
constexpr Duration change_known_within = 16s;
/// Beyond a wait: the pause after a failed move, and the way of the reports.
constexpr Duration wish_move_takes = 30s + change_known_within;

/// Smaller is better.
std::ptrdiff_t rank_in(const std::vector<MemberId>& prefer, MemberId member) {
    return std::ranges::find(prefer, member) - prefer.begin();
}

/// The other wanted VMs that name the same group.
std::vector<const GuardedVm*> group_of(const ClusterState& state, const GuardedVm& vm,
                                       std::string ServiceOptions::*wish) {
    std::vector<const GuardedVm*> others;
    const std::string name = service_options(vm.settings).*wish;
    for (const GuardedVm& other : state.vms.list) {
        if (!name.empty() && other.uuid != vm.uuid && other.target_role == TargetRole::running &&
            service_options(other.settings).*wish == name)
            others.push_back(&other);
    }
    return others;
}

std::ptrdiff_t count_on(const ClusterState& state, const std::vector<const GuardedVm*>& vms,
                        MemberId member) {
    return std::ranges::count_if(vms, [&](const GuardedVm* vm) {
        return is_owned(state, *vm) && vm->owner->member == member;
    });
}

/// Do the kinds and the hard rules of these owned VMs let them all migrate to that member?
bool may_all_come_to(const World& world, const ClusterState& state,
                     const std::vector<const GuardedVm*>& vms, MemberId member) {
    std::set<std::string> apart;
    for (const GuardedVm* vm : vms) {
        if (!vm->settings.group.empty() && !apart.insert(vm->settings.group).second) return false;
        if (vm->owner->member == member) continue;
        if (!is_wanted_on(state, *vm, member) ||
            hypervisor_at(world, world.place(vm->owner->member).value()).is_container(vm->uuid))
            return false;
    }
    return true;
}

}  // namespace

// ---- What happens -------------------------------------------------------------------------------

void WishJudge::agreed(const World& world, std::size_t host, const agreement::Action& action) {
    if (world.vms() == 0) return;
    for (const ClusterEntry& entry : decided_entries(world, host, action)) {
        const ClusterState& state = world.host(host).scribe().agreement().state();
        if (const auto* assigned = std::get_if<VmAssigned>(&entry.body))
            judge_start(world, state, *assigned);
        const auto* ordered = std::get_if<VmMoveOrdered>(&entry.body);
        const std::string why = ordered == nullptr ? "" : objection(world, state, *ordered);
        if (why.empty()) continue;
        findings_.note(
            {world.now(), "wishes",
             fmt::format("{} is to migrate to {} ({}), although {}",
                         state.vms.vm(ordered->uuid)->name, state.member(ordered->move.to)->name,
                         word(ordered->move.cause), why)});
    }
    const auto* applied = std::get_if<agreement::Applied>(&action);
    if (applied == nullptr || applied->index <= entry_seen_) return;
    entry_seen_ = applied->index;
    if (applied->outcome == EntryRefusal::none) take(world, applied->entry);
}

void WishJudge::take(const World& world, const ClusterEntry& entry) {
    if (const auto* wanted = std::get_if<VmTargetSet>(&entry.body)) {
        OfVm& known = vms_[wanted->uuid];
        known.sent_to = wanted->from == no_member_id || wanted->is_external ? wanted->destination
                                                                            : no_member_id;
        known.was_ever_sent = known.was_ever_sent || known.sent_to != no_member_id;
    }
    if (const auto* failed = std::get_if<VmMoveFailed>(&entry.body))
        vms_[failed->uuid].sent_to = no_member_id;
    if (const auto* ordered = std::get_if<VmMoveOrdered>(&entry.body))
        vms_[ordered->uuid].sent_to = no_member_id;
    if (const auto* assigned = std::get_if<VmAssigned>(&entry.body)) {
        OfVm& known = vms_[assigned->uuid];
        known.is_placed_by_hand =
            std::exchange(known.sent_to, no_member_id) == assigned->member && assigned->has_copy;
    }
    if (const auto* guarded = std::get_if<VmGuarded>(&entry.body))
        vms_[guarded->uuid].is_placed_by_hand = false;
    // A machine that joins has no past, also if it takes the name of one that was fenced.
    const auto* joined = std::get_if<Joined>(&entry.body);
    if (const auto newcomer = joined != nullptr ? world.place(joined->member) : std::nullopt) {
        hosts_[*newcomer].failures = 0;
        hosts_[*newcomer].was_fenced = false;
    }
    count_failures(world, entry);
    const auto* begun = std::get_if<FenceBegun>(&entry.body);
    const AgreedMember* member = begun == nullptr ? nullptr : truth_.state().member(begun->member);
    if (member != nullptr && member->condemnation && member->condemnation->requested_by.empty())
        hosts_[world.place(member->id).value()].was_fenced = true;
}

/// A host has failed when the cluster's own condemnation ends in a fence or a reboot.
void WishJudge::count_failures(const World& world, const ClusterEntry& entry) {
    const auto count = [&](MemberId member) {
        if (accused_.erase(member) > 0) ++hosts_[world.place(member).value()].failures;
    };
    if (const auto* condemned = std::get_if<Condemned>(&entry.body)) {
        if (condemned->user.empty() || condemned->cause == Cause::lost_storage)
            accused_.insert(condemned->member);
    }
    if (const auto* freed = std::get_if<Acquitted>(&entry.body)) accused_.erase(freed->member);
    if (const auto* fence = std::get_if<FenceBegun>(&entry.body)) count(fence->member);
    if (const auto* reset = std::get_if<SelfFenceElapsed>(&entry.body)) count(reset->member);
    if (const auto* boot = std::get_if<IncarnationBegun>(&entry.body)) count(boot->member);
}

void WishJudge::sampled(const World& world) {
    const Moment now = world.now();
    for (std::size_t host = 0; host < world.size() && world.vms() > 0; ++host) {
        const Host& machine = world.host(host);
        if (machine.guard() == nullptr || !machine.awake(now) || !machine.guard()->runs() ||
            hypervisor_at(world, host).hangs(now))
            continue;
        OfHost& known = hosts_[host];
        if (now - std::exchange(known.could_be_ready, now) > change_known_within)
            known.ready_since = now;
    }
    for (const GuardedVm& vm : truth_.state().vms.list) {
        Moment& not_due = vms_[vm.uuid].move_not_due;
        const std::optional<Duration> wait =
            vm.settings.options.empty() ? std::nullopt : wait_for_move(world, vm);
        if (!wait) not_due = now;
        if (!wait || now - not_due <= *wait * 11 / 10 + wish_move_takes) continue;
        findings_.note(
            {now, "wishes",
             fmt::format("{} has not followed its wish for {} s, and nothing is in its way",
                         vm.name, (now - not_due) / 1s)});
    }
}

// ---- Starts -------------------------------------------------------------------------------------

/// The manual's ranking: --together, then --spread, then --prefer.
void WishJudge::judge_start(const World& world, const ClusterState& state,
                            const VmAssigned& assigned) {
    const GuardedVm& vm = *state.vms.vm(assigned.uuid);
    const ServiceOptions wishes = service_options(vm.settings);
    if (wishes.prefer.empty() && wishes.spread.empty() && wishes.together.empty()) return;
    if (!is_start(world, vm, assigned)) return;
    ++findings_.availability.wished_starts;
    // Moves and VMs that wait reserve room, and a node starts only a few VMs at once.
    const auto down = std::ranges::count_if(state.vms.list, [&](const GuardedVm& other) {
        return world.executing(other.uuid).empty();
    });
    const auto together = group_of(state, vm, &ServiceOptions::together);
    const auto spread = group_of(state, vm, &ServiceOptions::spread);
    const auto is_unsettled = [&](const GuardedVm* other) {
        return other->destination != no_member_id || !is_owned(state, *other) ||
               steady_.steady_for(world, world.place(other->owner->member).value()) <
                   change_known_within;
    };
    if (down > 3 || vm.destination != no_member_id || !vm.failures.empty() ||
        vm.drift.what != VmDrift::What::none || std::ranges::any_of(together, is_unsettled) ||
        std::ranges::any_of(spread, is_unsettled) || world.now() - steady_.coordinator_since() < 3s)
        return;
    const auto rank = [&](MemberId member) {
        return std::tuple(-count_on(state, together, member), count_on(state, spread, member),
                          rank_in(wishes.prefer, member));
    };
    for (const AgreedMember& member : state.members) {
        const auto host = world.place(member.id);
        if (!host || member.maintenance == Maintenance::on || !is_wanted_on(state, vm, member.id) ||
            steady_.hospitable_for(world, *host) < change_known_within ||
            rank(member.id) >= rank(assigned.member))
            continue;
        findings_.note({world.now(), "wishes",
                        fmt::format("{} is to start on {}, although {} suits its wishes better",
                                    vm.name, state.member(assigned.member)->name, member.name)});
    }
}

// ---- Moves that must not be ---------------------------------------------------------------------

std::string WishJudge::objection(const World& world, const ClusterState& state,
                                 const VmMoveOrdered& ordered) {
    const AutomaticMove& move = ordered.move;
    if (move.cause != MoveCause::failback && move.cause != MoveCause::affinity) return "";
    const bool is_failback = move.cause == MoveCause::failback;
    ++(is_failback ? findings_.availability.failbacks : findings_.availability.affinity_moves);
    const Period& outage = hypervisor_at(world, world.place(move.to).value()).uplink_outage();
    if (outage.has(world.now()) && world.now() - outage.begin > change_known_within)
        return "that node has no uplink";
    if (is_failback) return failback_objection(world, state, ordered);
    const auto group = group_of(state, *state.vms.vm(ordered.uuid), &ServiceOptions::together);
    return count_on(state, group, move.to) > 0 ? "" : "no VM of its group is there";
}

std::string WishJudge::failback_objection(const World& world, const ClusterState& state,
                                          const VmMoveOrdered& ordered) {
    const ServiceOptions wishes = service_options(state.vms.vm(ordered.uuid)->settings);
    const AutomaticMove& move = ordered.move;
    if (!wishes.failback || rank_in(wishes.prefer, move.to) >= rank_in(wishes.prefer, move.from))
        return "it has no such wish";
    if (vms_[ordered.uuid].is_placed_by_hand) return "a person has moved it";
    const OfHost& target = hosts_[world.place(move.to).value()];
    const bool waits_long = target.was_fenced && !moves_.has_clock_stepped();
    const Duration ready = world.now() - target.ready_since;
    if (ready >= (waits_long ? Duration(10min) : Duration(1min)) * 9 / 10) return "";
    return fmt::format("that node {}has been ready for only {} s",
                       waits_long ? "was fenced, and " : "", ready / 1s);
}

// ---- Moves that must be -------------------------------------------------------------------------

bool WishJudge::is_free_to_move(const World& world, const GuardedVm& vm) {
    const auto owner = owner_of(world, truth_.state(), vm);
    return owner && vm.target_role == TargetRole::running && vm.destination == no_member_id &&
           vm.drift.what == VmDrift::What::none && !vms_[vm.uuid].was_ever_sent &&
           world.host(*owner).executes(vm.uuid, world.now()) &&
           steady_.hospitable_for(world, *owner) > Duration::zero() &&
           moves_.moves_of(vm.uuid).size() < 3;
}

/// It leaves out the VMs with wishes of two kinds, which may contradict each other.
std::optional<Duration> WishJudge::wait_for_move(const World& world, const GuardedVm& vm) {
    const ClusterState& state = truth_.state();
    const ServiceOptions wishes = service_options(vm.settings);
    if ((!wishes.failback && wishes.together.empty()) || state.armed == Armed::no ||
        steady_.coordinator_since() == world.now() || !is_free_to_move(world, vm))
        return std::nullopt;
    const auto group = group_of(state, vm, &ServiceOptions::together);
    if (!group.empty()) {
        const auto can_gather = [&](const GuardedVm* one) {
            return is_free_to_move(world, *one) && moves_.moves_of(one->uuid).empty();
        };
        const bool is_due = count_on(state, group, vm.owner->member) < std::ssize(group) &&
                            can_gather(&vm) && std::ranges::all_of(group, can_gather) &&
                            may_all_come_to(world, state, group, vm.owner->member);
        return is_due ? std::optional(Duration::zero()) : std::nullopt;
    }
    if (!wishes.failback || !wishes.spread.empty() || wishes.prefer.front() == vm.owner->member)
        return std::nullopt;
    const auto host = world.place(wishes.prefer.front());
    if (!host || state.member(wishes.prefer.front()) == nullptr ||
        world.host(*host).self() != wishes.prefer.front() ||
        !is_wanted_on(state, vm, wishes.prefer.front()) ||
        steady_.hospitable_for(world, *host) == Duration::zero() ||
        !can_migrate(world, vm.uuid, world.place(vm.owner->member).value(), *host))
        return std::nullopt;
    const bool has_left_it = std::ranges::any_of(moves_.moves_of(vm.uuid), [&](const auto& move) {
        return move.order.from == wishes.prefer.front();
    });
    if (hosts_[*host].failures >= 2) return std::nullopt;
    if (has_left_it && moves_.has_clock_stepped()) return std::nullopt;
    return has_left_it || hosts_[*host].failures > 0 ? Duration(10min) : Duration(1min);
}

}  // namespace inquest::sim
