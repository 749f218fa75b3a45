#include "heartbeat/placement/return_wait.hpp"

#include "heartbeat/core/cluster/last_node.hpp"

#include <algorithm>

namespace inquest::placement {
namespace {

bool ends_as_node_comes_up(const Obstacle& obstacle) {
    using enum Obstacle::Kind;
    constexpr Obstacle::Kind passing[] = {silent, not_ready, no_answer, missing, backing_off, busy};
    // A new boot opens its watchdog after it has got its lease.
    return obstacle.refusal == EntryRefusal::no_self_fencing ||
           std::ranges::count(passing, obstacle.kind) > 0;
}

/// True if the node has been ready beside `other`, and no longer is.
bool has_dropped_out(const Hosts& hosts, MemberId member, const Host& other) {
    const auto host = std::ranges::find(hosts, member, &Host::member);
    return host != hosts.end() && !(host->is_heard() && host->resources.ready) &&
           host->since_ready < other.ready_for;
}

/// False if the node is heard, and has had the VM in its present boot.
bool may_be_coming_up(const Hosts& hosts, MemberId member, const GuardedVm& vm) {
    const auto host = std::ranges::find(hosts, member, &Host::member);
    return host == hosts.end() || !host->is_heard() ||
           !std::ranges::binary_search(host->owned_since_boot, vm.uuid);
}

/// Otherwise the node is busy only with reservations, which may last for minutes.
bool may_be_starting(const ClusterState& state, const Hosts& hosts, MemberId member) {
    const HostResources& resources = std::ranges::find(hosts, member, &Host::member)->resources;
    return resources.starting_priority || resources.as_of < state.index;
}

bool has_just_failed_on(const GuardedVm& vm, MemberId member) {
    return has_failed_to_start(vm) && vm.failures.back().member == member;
}

bool has_just_become_able(const Host& host, const GuardedVm& vm) {
    return host.ready_for < last_node_wait ||
           std::ranges::binary_search(host.lately_lacking, vm.uuid);
}

}  // namespace

bool awaits_last_node(const ClusterState& state, const Hosts& hosts, const Scheduler& scheduler,
                      const GuardedVm& vm, MemberId chosen) {
    const MemberId last = last_node_of(state, vm);
    if (last == chosen || vm.destination != no_member_id || has_just_failed_on(vm, last))
        return false;
    const Obstacles obstacles = scheduler.obstacles(vm, last);
    if (!std::ranges::all_of(obstacles, ends_as_node_comes_up)) return false;
    const bool is_doubtful =
        scheduler.finding(last, vm, Finding::Kind::storage_doubtful) != nullptr;
    if (!is_doubtful && first_block(obstacles, Purpose::automatic) == nullptr)
        return !obstacles.empty() && may_be_starting(state, hosts, last) &&
               scheduler.best(vm, {last, chosen}) == last;
    const Host& other = *scheduler.host(chosen);
    return may_be_coming_up(hosts, last, vm) && !has_dropped_out(hosts, last, other) &&
           has_just_become_able(other, vm);
}

bool stays_with_last_node(const Scheduler& scheduler, const GuardedVm& vm) {
    if (vm.owner->member != vm.last_node || !shall_run_at(vm, vm.last_node)) return false;
    return std::ranges::all_of(scheduler.destinations(vm), [&](MemberId other) {
        return scheduler.finding(other, vm, Finding::Kind::storage_doubtful) != nullptr ||
               has_just_become_able(*scheduler.host(other), vm);
    });
}

bool awaits_storage(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm,
                    MemberId chosen) {
    const MemberId last = last_node_of(state, vm);
    if (last == chosen || vm.destination != no_member_id ||
        scheduler.finding(chosen, vm, Finding::Kind::storage_doubtful) == nullptr)
        return false;
    const Obstacles obstacles = scheduler.obstacles(vm, last);
    if (last == no_member_id || first_block(obstacles, Purpose::automatic) == nullptr) return false;
    // A late read alone must not delay a failover, so a second finding has to confirm it. After a
    // failed start the nodes take turns.
    if (!has_failed_to_start(vm) &&
        scheduler.finding(chosen, vm, Finding::Kind::missing) != nullptr)
        return true;
    return std::ranges::all_of(obstacles, ends_as_node_comes_up) &&
           std::ranges::count(obstacles, Obstacle::Kind::silent, &Obstacle::kind) == 0 &&
           scheduler.finding(last, vm, Finding::Kind::storage_doubtful) != nullptr;
}

}  // namespace inquest::placement
