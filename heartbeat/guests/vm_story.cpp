#include "heartbeat/guests/vm_story.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/phrase.hpp"
#include "heartbeat/guests/vm_findings.hpp"
#include "heartbeat/guests/vm_view.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::guests {
namespace {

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
        return {"unknown", describe(picture.state, {vm.uuid, VmHoldup::not_proven}), ""};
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
std::string reason_of(const VmPicture& picture, const GuardedVm& vm, const WaitingVm& waiting) {
    const std::string text = describe(picture.state, waiting).substr(vm.name.size() + 1);
    constexpr std::string_view known = "waits: ";
    return text.starts_with(known) ? text.substr(known.size()) : text;
}

std::string last_reason(const ClusterState& state, const GuardedVm& vm) {
    if (vm.failures.empty()) return "";
    const VmFailure& last = vm.failures.back();
    if (last.what == VmFailure::What::shut_down)
        return fmt::format("; it {} (`inquest vm stop` keeps it off)", predicate(last.what));
    if (last.why.empty()) return "";
    return fmt::format("; on {}: {}", name_of(state, last.member), last.why);
}

VmStanding waiting_standing(const VmPicture& picture, const GuardedVm& vm) {
    const auto found = std::find_if(picture.waiting.begin(), picture.waiting.end(),
                                    [&](const WaitingVm& one) { return one.vm == vm.uuid; });
    if (found == picture.waiting.end()) return {"waiting", "", ""};
    const std::string why = reason_of(picture, vm, *found);
    switch (found->holdup) {
        case VmHoldup::given_up:
        case VmHoldup::pausing: return {"failed", why + last_reason(picture.state, vm), ""};
        case VmHoldup::next: return {"starting", why, ""};
        case VmHoldup::observing:
        case VmHoldup::not_proven:
        case VmHoldup::drifted:
        case VmHoldup::no_node:
        case VmHoldup::group:
        case VmHoldup::no_memory:
        case VmHoldup::starts_first: break;
    }
    return {"waiting", why, ""};
}

VmStanding standing_by_ledger(const VmPicture& picture, const GuardedVm& vm) {
    if (is_owned(picture.state, vm)) return owned_standing(picture, vm);
    if (const MemberId where = picture.view.stray(vm.uuid, picture.now); where != nobody)
        return {
            as_told(*picture.view.guest(where, vm.uuid, picture.now)).state,
            fmt::format("on {}, to which nobody has given it yet", name_of(picture.state, where)),
            ""};
    if (vm.wanted == Wanted::stopped) return {"stopped", "", ""};
    return waiting_standing(picture, vm);
}

/// Does a member report the VM under an epoch that this state has not reached?
bool has_later_owner(const VmPicture& picture, const GuardedVm& vm) {
    return std::ranges::any_of(picture.state.members, [&](const AgreedMember& member) {
        const wire::VmSeen* seen = picture.view.guest(member.id, vm.uuid, picture.now);
        return seen != nullptr && seen->epoch > vm.epoch;
    });
}

std::string refusal_text(EntryRefusal refusal, const AgreedMember& member) {
    struct Row {
        EntryRefusal refusal;
        const char* text;
    };
    constexpr Row rows[] = {
        {EntryRefusal::no_member, "has not joined"},
        {EntryRefusal::old_incarnation, "has not booted since it joined"},
        {EntryRefusal::condemned, "is condemned"},
        {EntryRefusal::being_fenced, "waits until a fence order against its last boot has expired"},
        {EntryRefusal::in_maintenance, "is in maintenance"},
        {EntryRefusal::drifted, "would start it from outdated disks"},
        {EntryRefusal::no_self_fencing, "has no watchdog open, so it may run no guarded VM"},
        {EntryRefusal::unconfirmed,
         "could be proven off by less than a fence device, and this VM would keep running there"},
    };
    for (const Row& row : rows) {
        if (row.refusal == refusal) return row.text;
    }
    return member.role == Role::witness ? "is a witness"
                                        : "is not among the nodes that it may run on";
}

/// Why that member could not take it, by what is agreed and what it says; empty: it could.
std::string objection(const VmPicture& picture, const GuardedVm& vm, const AgreedMember& member) {
    const EntryRefusal refusal = check_owner(picture.state, vm, member.id);
    if (refusal != EntryRefusal::none) return refusal_text(refusal, member);
    const VmView::Room* room = picture.view.room(member.id, picture.now);
    if (room == nullptr) return "says nothing of its guests";
    if (!room->ready) return "cannot: " + room->trouble;
    const auto host = std::find_if(picture.hosts.begin(), picture.hosts.end(),
                                   [&](const VmHost& one) { return one.member == member.id; });
    if (host == picture.hosts.end() || !host->room.ready) return "holds no lease";
    if (host->room.memory_free_mib < vm.settings.memory_mib)
        return fmt::format("has {} MiB free, and {} are needed", host->room.memory_free_mib,
                           vm.settings.memory_mib);
    return "";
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

VmPicture picture_of(const ClusterState& state, const VmView& view, std::vector<VmHost> hosts,
                     Instant now, std::int64_t wall_seconds) {
    VmPlan plan = plan_vms(state, hosts, wall_seconds);
    return {state, view, std::move(hosts), std::move(plan.waiting), now};
}

/// The other members may have started the VM since this node last heard a coordinator.
VmStanding standing_of(const VmPicture& picture, const GuardedVm& vm) {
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

std::vector<MemberId> fitting_members(const VmPicture& picture, const GuardedVm& vm) {
    std::vector<MemberId> fitting;
    for (const AgreedMember& member : picture.state.members) {
        if (objection(picture, vm, member).empty()) fitting.push_back(member.id);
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
        const std::string against = objection(picture, vm, member);
        told.because.push_back(
            claim(member.name + " " + (against.empty() ? "could run it" : against)));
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
