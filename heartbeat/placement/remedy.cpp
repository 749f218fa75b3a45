#include "heartbeat/placement/remedy.hpp"

#include "heartbeat/core/cluster/move_rules.hpp"
#include "heartbeat/core/cluster/recovery_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/placement/plans.hpp"
#include "heartbeat/placement/start_order.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::placement {

const Finding* lost_storage(const Scheduler& scheduler, const GuardedVm& vm, MemberId member) {
    const Finding* hung = scheduler.finding(member, vm, Finding::Kind::storage_hung);
    return hung != nullptr ? hung : scheduler.finding(member, vm, Finding::Kind::storage_failed);
}

std::vector<MemberId> readers_of(const ClusterState& state, const Scheduler& scheduler,
                                 const GuardedVm& vm, Duration age_max) {
    std::vector<MemberId> readers;
    for (const AgreedMember& other : state.members) {
        const Host* there = scheduler.host(other.id);
        const bool is_owner = vm.owner && vm.owner->member == other.id;
        if (!is_owner && there != nullptr && there->age <= age_max &&
            scheduler.finding(other.id, vm, Finding::Kind::storage_readable) != nullptr)
            readers.push_back(other.id);
    }
    return readers;
}

bool is_refuge(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm,
               MemberId other) {
    using Kind = Finding::Kind;
    for (const Kind lack : {Kind::storage_unreadable, Kind::no_uplink, Kind::uplink_doubtful}) {
        if (scheduler.finding(other, vm, lack) != nullptr) return false;
    }
    return std::ranges::none_of(vms_of(state, other), [&](const GuardedVm* there) {
        return lost_storage(scheduler, *there, other) != nullptr &&
               !readers_of(state, scheduler, *there, report_age_max).empty();
    });
}

bool is_destination_in_doubt(const Scheduler& scheduler, const GuardedVm& vm) {
    return scheduler.finding(vm.destination, vm, Finding::Kind::storage_doubtful) != nullptr;
}

std::string why_not_arrive(const Scheduler& scheduler, const GuardedVm& vm) {
    const Finding* lost = scheduler.finding(vm.destination, vm, Finding::Kind::storage_unreadable);
    const bool is_owner_late =
        scheduler.finding(vm.owner->member, vm, Finding::Kind::storage_doubtful) != nullptr;
    if (lost != nullptr && !is_owner_late) return "has lost " + lost->text;
    // A person may send a VM to a node without its uplink, and a VM needs its disks more.
    const bool is_named = vm.move.cause == MoveCause::request && !vm.move.is_drain;
    const bool lacks_uplink =
        vm.move.cause == MoveCause::network
            ? scheduler.finding(vm.destination, vm, Finding::Kind::no_uplink) != nullptr
            : scheduler.would_lose_uplink(vm, vm.destination);
    const Host* source = scheduler.host(vm.owner->member);
    if (!lacks_uplink || is_named || vm.move.cause == MoveCause::storage || source == nullptr)
        return "";
    // A host that shuts down gives this destination up only for a better one.
    if (source->resources.evacuates) {
        const MemberId next = next_node(scheduler, vm);
        if (next == no_member_id || !scheduler.is_sound_for(vm, next) || failure_rank(vm, next) > 0)
            return "";
    }
    return "has lost an uplink of the VM";
}

MemberId next_node(const Scheduler& scheduler, const GuardedVm& vm) {
    std::vector<MemberId> nodes = scheduler.destinations(vm);
    std::erase_if(nodes, [&](MemberId node) {
        return node == vm.destination ||
               scheduler.finding(node, vm, Finding::Kind::storage_doubtful) != nullptr;
    });
    return scheduler.best(vm, nodes);
}

std::ptrdiff_t recent_failure_rank(const GuardedVm& vm, MemberId target,
                                   std::int64_t wall_seconds) {
    const bool is_recent = std::ranges::any_of(vm.automatic_moves, [&](const AutomaticMove& move) {
        // A retry replaces the records of earlier tries, so its time counts for their targets too.
        const bool is_retried =
            (move.cause == MoveCause::network || move.cause == MoveCause::evacuation) &&
            std::ranges::count(vm.failed_targets, move.to) > 0;
        return (move.to == target || is_retried) &&
               are_within(move.wall_seconds, wall_seconds, std::chrono::days(1));
    });
    return is_recent ? failure_rank(vm, target) : 0;
}

ClusterState without_failed_moves(ClusterState state) {
    for (GuardedVm& vm : state.vms.list) {
        vm.failed_move.reset();
        vm.failed_targets.clear();
    }
    return state;
}

std::string why_not_restart(const ClusterState& state, const Scheduler& scheduler,
                            const GuardedVm& vm) {
    // A co-owner inherits a guest that ends, even if that node is dead.
    if (vm.co_owner) return "it cannot restart until its failed migration is settled";
    if (const GuardedVm* needed = down_dependency(state, scheduler, vm))
        return fmt::format("it is not restarted while {} is not up", needed->name);
    if (!is_allowed_on(vm, vm.owner->member) && next_node(scheduler, vm) == no_member_id)
        return "none of its --nodes could start it again";
    for (const auto kind : {Finding::Kind::missing, Finding::Kind::wrong_disk}) {
        const Finding* lack = scheduler.finding(vm.owner->member, vm, kind);
        if (lack != nullptr && next_node(scheduler, vm) == no_member_id)
            return "no node could start it again: " + lack->text;
    }
    return "";
}

}  // namespace inquest::placement
