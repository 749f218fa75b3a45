#include "heartbeat/guests/vm_story.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/phrase.hpp"
#include "heartbeat/guests/vm_findings.hpp"
#include "heartbeat/guests/vm_view.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace inquest::guests {
namespace {

using placement::Purpose;

VmStanding as_told(const wire::VmSeen& seen) {
    using State = wire::VmState;
    const std::string& why = seen.why;
    switch (seen.state) {
        // Its owner has it, and is about to begin, or to say that it has ended.
        case State::absent: return {"starting", why, seen.storage};
        case State::gone: return {"stopping", why, seen.storage};
        case State::starting:
        case State::running:
        case State::paused:
        case State::stopping:
        case State::failed:
        case State::unknown:
        case State::vetoed: break;
    }
    return {wire::word(seen.state), why, seen.storage};
}

VmStanding owned_standing(const VmPicture& picture, const GuardedVm& vm) {
    const MemberId id = vm.owner->member;
    const std::string owner = name_of(picture.state, id);
    // Whoever is lost has said "running" a moment ago, and that may be true or not. A node that a
    // person has switched off is heard until it is off.
    const AgreedMember* member = picture.state.member(id);
    if (member != nullptr && member->condemnation && member->condemnation->hold != Hold::none)
        return {"unknown",
                placement::describe(picture.state, {vm.uuid, placement::VmHoldup::not_proven}), ""};
    if (member != nullptr && member->condemnation && member->condemnation->wished_by.empty())
        return {"unknown",
                fmt::format(
                    "{0} {2}: {1} starts elsewhere as soon as it is proven that {0} runs "
                    "it no more, see `inquest explain {0}`",
                    owner, vm.name,
                    member->condemnation->cause == Cause::no_lease ? "has no lease" : "is lost"),
                ""};
    const wire::VmSeen* seen = picture.view.guest(id, vm.uuid, picture.now);
    // An owner whose ledger lags may have the guest without knowing that it owns it.
    const bool is_unclaimed = seen != nullptr && seen->epoch == 0 && wire::may_run(seen->state);
    if (is_unclaimed || (seen != nullptr && seen->epoch == vm.epoch)) return as_told(*seen);
    const VmView::Room* room = picture.view.room(id, picture.now);
    if (room == nullptr && member != nullptr && is_spared(picture.state, *member))
        return {"unknown",
                fmt::format("{0} owns it and is silent, but maintenance mode spares {0}; `inquest "
                            "fence off {0}` or `inquest confirm-off {0}` starts it elsewhere",
                            owner),
                ""};
    if (room == nullptr) return {"unknown", owner + " owns it, and says nothing of its guests", ""};
    // The owner has its lease, so only its own release or a receipt frees the VM.
    if (room->trouble == guard_absent || room->trouble == guard_silent)
        return {"unknown",
                fmt::format("{0} owns it, and {1}; run `systemctl restart inquest-guardd` there, "
                            "or `inquest fence off {0}` to start it elsewhere",
                            owner, room->trouble),
                ""};
    if (!room->ready)
        return {"unknown", fmt::format("{} owns it, and {}", owner, room->trouble), ""};
    if (room->incarnation != vm.owner->incarnation)
        return {"unknown", owner + " owns it under an earlier boot, which may still run it", ""};
    return {"starting", owner + " has just been given it", ""};
}

/// "web waits: no node has 4096 MiB free" without what the reader knows already.
std::string reason_of(const VmPicture& picture, const GuardedVm& vm,
                      const placement::WaitingVm& waiting) {
    const std::string text = describe(picture.state, waiting).substr(vm.name.size() + 1);
    constexpr std::string_view known = "waits: ";
    return text.starts_with(known) ? text.substr(known.size()) : text;
}

std::string last_reason(const ClusterState& state, const GuardedVm& vm) {
    const VmFailure* last = last_counted_failure(vm);
    if (last == nullptr) return "";
    if (last->what == VmFailure::What::shut_down)
        return fmt::format("; it {} (`inquest vm stop` keeps it off)", predicate(last->what));
    if (last->why.empty()) return "";
    return fmt::format("; on {}: {}", name_of(state, last->member), last->why);
}

/// The hardest obstacle of each host. The hosts that come nearest are named first.
std::string obstacles_of_hosts(const VmPicture& picture, const GuardedVm& vm) {
    constexpr std::size_t named_max = 4;
    std::multimap<placement::Obstacle::Kind, std::string, std::greater<>> all;
    for (const AgreedMember& member : picture.state.members) {
        const placement::Obstacles obstacles = picture.fit.obstacles(vm, member.id);
        const placement::Obstacle* block = placement::first_block(obstacles, Purpose::automatic);
        if (block != nullptr && member.role != Role::witness)
            all.emplace(block->kind,
                        member.name + " " + obstacle_text(picture, vm, member, *block));
    }
    std::vector<std::string> texts;
    for (const auto& [kind, text] : all) {
        if (texts.size() < named_max) texts.push_back(text);
    }
    if (all.size() > named_max) texts.emplace_back("`inquest explain` lists the other nodes");
    return texts.empty() ? "" : ": " + join(texts, "; ");
}

VmStanding waiting_standing(const VmPicture& picture, const GuardedVm& vm) {
    const auto found =
        std::find_if(picture.waiting.begin(), picture.waiting.end(),
                     [&](const placement::WaitingVm& one) { return one.vm == vm.uuid; });
    if (found == picture.waiting.end()) return {"waiting", "", ""};
    const std::string why = reason_of(picture, vm, *found);
    switch (found->holdup) {
        case placement::VmHoldup::given_up:
        case placement::VmHoldup::pausing:
            return {"failed", why + last_reason(picture.state, vm), ""};
        case placement::VmHoldup::next: return {"starting", why, ""};
        case placement::VmHoldup::no_node:
        case placement::VmHoldup::group:
        case placement::VmHoldup::no_memory:
            return {"waiting", why + obstacles_of_hosts(picture, vm), ""};
        case placement::VmHoldup::observing:
        case placement::VmHoldup::not_proven:
        case placement::VmHoldup::drifted:
        case placement::VmHoldup::awaits_target:
        case placement::VmHoldup::starts_first: break;
    }
    return {"waiting", why, ""};
}

/// Empty unless --on-shutdown has stopped the VM.
std::string stay_off_reason(const GuardedVm& vm) {
    if (on_shutdown(vm.settings) != OnShutdown::stay_off || vm.failures.empty()) return "";
    const VmFailure::What what = vm.failures.back().what;
    if (what != VmFailure::What::shut_down && what != VmFailure::What::destroyed) return "";
    return fmt::format("it {} (--on-shutdown stay-off)", predicate(what));
}

VmStanding standing_by_ledger(const VmPicture& picture, const GuardedVm& vm) {
    if (is_owned(picture.state, vm)) return owned_standing(picture, vm);
    if (const MemberId where = picture.view.stray(vm.uuid, picture.now); where != nobody)
        return {
            as_told(*picture.view.guest(where, vm.uuid, picture.now)).state,
            fmt::format("on {}, to which nobody has given it yet", name_of(picture.state, where)),
            ""};
    if (vm.wanted == Wanted::stopped) return {"stopped", stay_off_reason(vm), ""};
    return waiting_standing(picture, vm);
}

/// Does a member report the VM under an epoch that this state has not reached?
bool has_later_owner(const VmPicture& picture, const GuardedVm& vm) {
    return std::ranges::any_of(picture.state.members, [&](const AgreedMember& member) {
        const wire::VmSeen* seen = picture.view.guest(member.id, vm.uuid, picture.now);
        return seen != nullptr && seen->epoch > vm.epoch;
    });
}

/// The other members may have started the VM since this node last heard a coordinator.
VmStanding checked_standing(const VmPicture& picture, const GuardedVm& vm) {
    VmStanding standing = standing_by_ledger(picture, vm);
    constexpr std::string_view holds_anyway[] = {"running", "paused", "stopping", "unknown"};
    if (std::ranges::count(holds_anyway, standing.state) > 0) return standing;
    if (picture.is_in_quorum && !has_later_owner(picture, vm)) return standing;
    standing.why =
        fmt::format("{}; its last known state is {}{}",
                    picture.is_in_quorum ? "this node's ledger lags"
                                         : "this node has no coordinator or no lease",
                    standing.state, standing.why.empty() ? "" : " (" + standing.why + ")");
    standing.state = "unknown";
    return standing;
}

/// All that stands against that member. A witness needs no second reason.
std::string verdict_on(const VmPicture& picture, const GuardedVm& vm, const AgreedMember& member) {
    placement::Obstacles all = picture.fit.obstacles(vm, member.id);
    if (member.role == Role::witness) all.resize(1);
    std::vector<std::string> texts;
    if (placement::first_block(all, Purpose::automatic) == nullptr)
        texts.emplace_back("could run it");
    else if (placement::first_block(all, Purpose::requested) == nullptr)
        texts.emplace_back("could run it only on request");
    for (const placement::Obstacle& obstacle : all)
        texts.push_back(obstacle_text(picture, vm, member, obstacle));
    return member.name + " " + join(texts, "; it ");
}

std::string ownership(const ClusterState& state, const GuardedVm& vm) {
    if (vm.epoch == 0) return "it never had an owner";
    if (!is_owned(state, vm)) return fmt::format("its last ownership, {}, has ended", vm.epoch);
    return fmt::format("{} owns it: boot {} of that node, ownership {}",
                       name_of(state, vm.owner->member), vm.owner->incarnation.value, vm.epoch);
}

Explanation claim(std::string text) {
    Explanation leaf;
    leaf.claim = std::move(text);
    return leaf;
}

}  // namespace

VmPicture picture_of(const ClusterState& state, const VmView& view, placement::Hosts hosts,
                     Instant now, std::int64_t wall_seconds) {
    placement::VmPlan plan = placement::plan_vms(state, hosts, wall_seconds);
    placement::Fit fit(state, hosts);
    return {state, view, std::move(hosts), std::move(fit), std::move(plan.waiting), now};
}

VmStanding standing_of(const VmPicture& picture, const GuardedVm& vm) {
    VmStanding standing = checked_standing(picture, vm);
    if (standing.state == "unknown")
        standing.since_seen = picture.view.since_seen(vm.uuid, picture.now);
    return standing;
}

std::string obstacle_text(const VmPicture& picture, const GuardedVm& vm, const AgreedMember& member,
                          const placement::Obstacle& obstacle) {
    using Kind = placement::Obstacle::Kind;
    const VmView::Room* room = picture.view.room(member.id, picture.now);
    const bool is_unready = obstacle.kind == Kind::silent || obstacle.kind == Kind::not_ready;
    if (is_unready && room != nullptr && !room->ready) return "cannot: " + room->trouble;
    if (obstacle.kind == Kind::not_ready && room != nullptr) return "holds no lease";
    return placement::describe(obstacle, vm, member);
}

std::vector<MemberId> fitting_members(const VmPicture& picture, const GuardedVm& vm) {
    std::vector<MemberId> fitting;
    for (const AgreedMember& member : picture.state.members) {
        if (picture.fit.fits(vm, member.id, Purpose::automatic)) fitting.push_back(member.id);
    }
    return fitting;
}

Explanation explain_vm(const VmPicture& picture, const GuardedVm& vm) {
    const ClusterState& state = picture.state;
    const VmStanding standing = standing_of(picture, vm);
    const bool owned = is_owned(state, vm);
    Explanation told =
        claim(owned ? fmt::format("{} is {} on {}", vm.name, standing.state,
                                  name_of(state, vm.owner->member))
                    : fmt::format("{} is {}: no node owns it", vm.name, standing.state));
    if (!standing.why.empty()) told.because.push_back(claim(standing.why));
    if (standing.since_seen)
        told.because.push_back(
            claim(fmt::format("a node last reported it {} ago", phrase(*standing.since_seen))));
    if (vm.failed_move)
        told.because.push_back(
            claim(fmt::format("its move to {} has not taken place: {}",
                              name_of(state, vm.failed_move->to), vm.failed_move->why)));
    if (!standing.storage.empty())
        told.because.push_back(claim("its storage does not answer: " + standing.storage));
    for (const VmFinding& finding : findings_of(state, picture.view, vm, picture.now))
        told.because.push_back(claim(finding.what + ": " + finding.remedy));
    Explanation owner = claim(ownership(state, vm));
    owner.rule =
        "an ownership ends when its owner says that the guest is gone, or when it is proven that "
        "this boot runs nothing any more; only then another node gets the VM";
    told.because.push_back(std::move(owner));
    told.because.push_back(claim(vm.wanted == Wanted::running
                                     ? "it is wanted running"
                                     : "it is to stay stopped: `inquest vm start` ends that"));
    for (const AgreedMember& member : state.members) {
        if (owned && member.id == vm.owner->member) continue;
        told.because.push_back(claim(verdict_on(picture, vm, member)));
    }
    for (const VmFailure& failure : vm.failures) {
        told.because.push_back(
            claim(fmt::format("it {} on {} under ownership {}{}", predicate(failure.what),
                              name_of(state, failure.member), failure.epoch,
                              failure.why.empty() ? "" : ": " + failure.why)));
    }
    return told;
}

}  // namespace inquest::guests
