#include "heartbeat/core/cluster/vm_planning.hpp"

#include "heartbeat/core/cluster/vm_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

namespace inquest {
namespace {

/// A host as the plan goes on: what it has left, and what is to run there.
struct Place {
    MemberId member;
    std::int64_t memory_mib = 0;
    std::int64_t vcpus = 0;  ///< negative: they are shared already
    std::size_t starting = 0;
    std::vector<VmUuid> strays;
    std::vector<const GuardedVm*> guests;
};

Place place_of(const ClusterState& state, const VmHost& host) {
    Place place{.member = host.member,
                .memory_mib = host.room.memory_free_mib,
                .vcpus = host.room.vcpus,
                .starting = host.room.starting,
                .strays = host.room.strays,
                .guests = {}};
    for (const GuardedVm& vm : state.vms.list) {
        if (!vm.owner || vm.owner->member != host.member || !is_owned(state, vm)) continue;
        place.guests.push_back(&vm);
        place.vcpus -= vm.settings.vcpus;
        if (vm.owner->index <= host.room.as_of) continue;
        place.memory_mib -= vm.settings.memory_mib;
        ++place.starting;
    }
    return place;
}

std::vector<Place> places(const ClusterState& state, const std::vector<VmHost>& hosts) {
    std::vector<Place> all;
    for (const VmHost& host : hosts)
        if (host.room.ready && host.age <= room_age_max) all.push_back(place_of(state, host));
    return all;
}

/// The chosen ones among the VMs that are to run. The first has its turn first.
template <typename IsChosen>
std::vector<const GuardedVm*> by_priority(const ClusterState& state, IsChosen is_chosen) {
    std::vector<const GuardedVm*> all;
    for (const GuardedVm& vm : state.vms.list) {
        if (vm.wanted == Wanted::running && is_chosen(vm)) all.push_back(&vm);
    }
    std::sort(all.begin(), all.end(), [](const GuardedVm* a, const GuardedVm* b) {
        return std::tie(b->settings.priority, a->name) < std::tie(a->settings.priority, b->name);
    });
    return all;
}

// ---- Where it fits ------------------------------------------------------------------------------

bool has_one_of_group(const Place& place, const GuardedVm& vm) {
    return !vm.settings.group.empty() &&
           std::any_of(place.guests.begin(), place.guests.end(), [&](const GuardedVm* other) {
               return other != &vm && other->settings.group == vm.settings.group;
           });
}

/// What hinders the VM there; `next`: nothing.
VmHoldup obstacle(const ClusterState& state, const Place& place, const GuardedVm& vm) {
    if (check_owner(state, vm, place.member) != EntryRefusal::none) return VmHoldup::no_node;
    // Where its guest runs already it needs nothing more.
    if (std::find(place.strays.begin(), place.strays.end(), vm.uuid) != place.strays.end())
        return VmHoldup::next;
    if (has_one_of_group(place, vm)) return VmHoldup::group;
    if (place.memory_mib < vm.settings.memory_mib) return VmHoldup::no_memory;
    if (place.starting >= starts_at_once_max) return VmHoldup::starts_first;
    return VmHoldup::next;
}

bool has_not_started_at(const GuardedVm& vm, MemberId member) {
    return std::any_of(vm.failures.begin(), vm.failures.end(), [&](const VmFailure& failure) {
        return failure.member == member && failure.what == VmFailure::What::start_failed;
    });
}

/// Where people want it; where it has not failed; where processors are free; where most memory is.
bool is_better(const GuardedVm& vm, const Place& a, const Place& b) {
    const auto rank = [&](const Place& place) {
        return std::make_tuple(place.member == vm.at, !has_not_started_at(vm, place.member),
                               place.vcpus >= vm.settings.vcpus, place.memory_mib);
    };
    return rank(a) != rank(b) ? rank(a) > rank(b) : a.member < b.member;
}

struct Choice {
    Place* place = nullptr;
    VmHoldup holdup = VmHoldup::no_node;  ///< the nearest that any place has come
};

Choice choose(const ClusterState& state, std::vector<Place>& all, const GuardedVm& vm) {
    const auto runs_at = std::find_if(all.begin(), all.end(), [&](const Place& place) {
        return std::find(place.strays.begin(), place.strays.end(), vm.uuid) != place.strays.end();
    });
    Choice choice;
    for (Place& place : all) {
        if (runs_at != all.end() && &place != &*runs_at) continue;
        const VmHoldup holdup = obstacle(state, place, vm);
        choice.holdup = std::max(choice.holdup, holdup);
        if (holdup != VmHoldup::next) continue;
        if (choice.place == nullptr || is_better(vm, place, *choice.place)) choice.place = &place;
    }
    return choice;
}

/// A place on another host for each VM that this member is to run; `at` is nobody without one.
std::vector<VmWanted> rehoused(const ClusterState& state, std::vector<Place> left,
                               MemberId member) {
    std::erase_if(left, [&](const Place& place) { return place.member == member; });
    for (Place& place : left) place.starting = 0;
    std::vector<VmWanted> all;
    const auto is_its_own = [&](const GuardedVm& vm) {
        return vm.owner && vm.owner->member == member && is_owned(state, vm);
    };
    for (const GuardedVm* vm : by_priority(state, is_its_own)) {
        Place* const place = choose(state, left, *vm).place;
        all.push_back({vm->uuid, Wanted::running, place == nullptr ? nobody : place->member});
        if (place == nullptr) continue;
        place->memory_mib -= vm->settings.memory_mib;
        place->vcpus -= vm->settings.vcpus;
        place->guests.push_back(vm);
    }
    return all;
}

/// Before anybody asks where.
std::optional<VmHoldup> holdup_of_itself(const ClusterState& state, const GuardedVm& vm,
                                         std::int64_t wall_seconds) {
    if (is_owned(state, vm)) return VmHoldup::not_proven;
    if (!may_be_placed(state, vm)) return VmHoldup::observing;
    if (has_given_up(vm)) return VmHoldup::given_up;
    if (vm.failures.empty()) return std::nullopt;
    // A clock that was set back makes nobody wait for longer.
    const std::int64_t since = wall_seconds - vm.failures.back().wall_seconds;
    const std::int64_t pause = restart_pause(failures_lately(vm)) / std::chrono::seconds(1);
    if (since >= 0 && since < pause) return VmHoldup::pausing;
    return std::nullopt;
}

/// Does it wait for its owner, which is gone or may be? One that is there sees to it itself.
bool is_looked_after(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* owner = vm.owner ? state.member(vm.owner->member) : nullptr;
    return is_owned(state, vm) && owner != nullptr && !owner->condemnation;
}

}  // namespace

Duration restart_pause(std::size_t failures) {
    constexpr Duration first = std::chrono::seconds(30);
    constexpr Duration longest = std::chrono::minutes(5);
    if (failures < 2) return Duration::zero();
    Duration pause = first;
    for (std::size_t i = 2; i < failures && pause < longest; ++i) pause *= 2;
    return std::min(pause, longest);
}

VmPlan plan_vms(const ClusterState& state, const std::vector<VmHost>& hosts,
                std::int64_t wall_seconds) {
    VmPlan plan;
    std::vector<Place> all;
    const auto waits = [&](const GuardedVm& vm) { return !is_looked_after(state, vm); };
    for (const GuardedVm* vm : by_priority(state, waits)) {
        if (const auto holdup = holdup_of_itself(state, *vm, wall_seconds)) {
            plan.waiting.push_back({vm->uuid, *holdup});
            continue;
        }
        if (all.empty()) all = places(state, hosts);
        const Choice choice = choose(state, all, *vm);
        const bool has_drifted =
            choice.holdup == VmHoldup::no_node && vm->drift.what != VmDrift::What::none;
        plan.waiting.push_back({vm->uuid, has_drifted ? VmHoldup::drifted : choice.holdup});
        if (choice.place == nullptr) continue;
        Place& place = *choice.place;
        if (!plan.next)
            plan.next = VmGiven{vm->uuid, place.member, state.member(place.member)->incarnation,
                                vm->epoch + 1};
        place.memory_mib -= vm->settings.memory_mib;
        place.vcpus -= vm->settings.vcpus;
        ++place.starting;
        place.guests.push_back(vm);
    }
    return plan;
}

namespace {

std::string_view reason_for(Hold hold) {
    if (hold == Hold::storm) return "another node was fenced within fence.window";
    return hold == Hold::same_fate ? "a node that shares its fate is missing too"
                                   : "other nodes are missing too";
}

std::string why_not_proven(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* owner = vm.owner ? state.member(vm.owner->member) : nullptr;
    if (owner != nullptr && owner->condemnation && owner->condemnation->hold != Hold::none)
        return fmt::format(
            "waits: the fencing of {0} is held, as {1}; `inquest release {0}` ends the hold",
            owner->name, reason_for(owner->condemnation->hold));
    return fmt::format("waits: nothing has proven yet that {} does not run it any more",
                       owner == nullptr ? "its owner" : owner->name);
}

std::string why_drifted(const ClusterState& state, const GuardedVm& vm) {
    const AgreedMember* where = state.member(vm.drift.member);
    const std::string node = where == nullptr ? "its last node" : where->name;
    const std::string remedy = fmt::format(
        "; `inquest vm start {} --from-agreed` starts it from the disks that were agreed on last",
        vm.name);
    if (vm.drift.what == VmDrift::What::changing)
        return fmt::format("waits: {} was moving its disks ({}): see which ones are whole{}", node,
                           vm.drift.about, remedy);
    return fmt::format("waits for {}: only that node reaches its disks ({}){}", node,
                       vm.drift.about, remedy);
}

}  // namespace

std::string describe(const ClusterState& state, const WaitingVm& waiting) {
    const GuardedVm& vm = *state.vms.vm(waiting.vm);
    const auto why = [&]() -> std::string {
        switch (waiting.holdup) {
            case VmHoldup::observing: return "waits: the cluster only observes (`inquest arm`)";
            case VmHoldup::not_proven: return why_not_proven(state, vm);
            case VmHoldup::given_up:
                return fmt::format(
                    "has failed more than {} times, and waits for `inquest vm start {}`",
                    vm.settings.restarts.most, vm.name);
            case VmHoldup::pausing: return "has failed, and is tried again in a while";
            case VmHoldup::drifted: return why_drifted(state, vm);
            case VmHoldup::no_node: return "waits: no node that may run it is there";
            case VmHoldup::group:
                return fmt::format("waits: each node that may run it runs another VM of group {}",
                                   vm.settings.group);
            case VmHoldup::no_memory:
                return fmt::format("waits: no node that may run it has {} MiB free",
                                   vm.settings.memory_mib);
            case VmHoldup::starts_first: return "waits until others have started";
            case VmHoldup::next: return "is about to start";
        }
        return "waits";
    };
    return fmt::format("{} {}", vm.name, why());
}

std::vector<Shortage> capacity(const ClusterState& state, const std::vector<VmHost>& hosts) {
    const std::vector<Place> now = places(state, hosts);
    std::vector<Shortage> all;
    for (const VmHost& lost : hosts) {
        if (!owns_any(state, lost.member)) continue;
        Shortage shortage{lost.member, {}};
        for (const VmWanted& wanted : rehoused(state, now, lost.member)) {
            if (wanted.at == nobody) shortage.homeless.push_back(wanted.uuid);
        }
        all.push_back(std::move(shortage));
    }
    std::sort(all.begin(), all.end(),
              [](const Shortage& a, const Shortage& b) { return a.lost < b.lost; });
    return all;
}

std::vector<VmWanted> plan_departures(const ClusterState& state, const std::vector<VmHost>& hosts,
                                      MemberId leaving) {
    std::vector<VmWanted> all = rehoused(state, places(state, hosts), leaving);
    std::erase_if(all, [&](const VmWanted& wanted) {
        return wanted.at == nobody || !shall_run_at(*state.vms.vm(wanted.uuid), leaving);
    });
    for (VmWanted& wanted : all) wanted.from = state.level >= 3 ? leaving : nobody;
    return all;
}

}  // namespace inquest
