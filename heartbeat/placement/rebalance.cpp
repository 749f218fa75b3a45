#include "heartbeat/placement/rebalance.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/placement/plans.hpp"
#include "heartbeat/placement/remedy.hpp"
#include "heartbeat/placement/scheduler.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <utility>

namespace inquest::placement {
namespace {

/// A target must end up this far below where the source was, so that no later plan undoes the move.
constexpr std::int64_t margin_percent = 5;
/// Each trial plans the loss of every node, and every reply about the VMs has this plan.
constexpr std::size_t trials_max = 2 * balancing_moves_max;

/// The cluster as some moves would leave it.
struct Layout {
    ClusterState state;
    Hosts hosts;
};

/// Unguarded guests and the host's own programs count too.
std::int64_t used_percent(const HostMemory& memory, std::int64_t more_mib = 0) {
    constexpr std::int64_t hundred = 100;
    const std::int64_t total = memory.total_mib;
    return (total - memory.available_mib + memory.committed_mib + more_mib) * hundred / total;
}

const HostMemory* known_memory(const Scheduler& scheduler, MemberId member) {
    const Host* host = scheduler.host(member);
    return host == nullptr || host->resources.memory.total_mib == 0 ? nullptr
                                                                    : &host->resources.memory;
}

/// A requested move would end a VM's failback or its return after maintenance. Huge pages are not
/// the memory that is evened out.
bool may_leave(const ClusterState& state, const Scheduler& scheduler, const GuardedVm& vm) {
    if (!is_owned(state, vm)) return false;
    const MemberId from = vm.owner->member;
    return known_memory(scheduler, from) != nullptr && shall_run_at(vm, from) &&
           state.member(from)->maintenance == Maintenance::off && vm.home == no_member_id &&
           !service_options(vm.settings).failback && lost_storage(scheduler, vm, from) == nullptr &&
           scheduler.finding(from, vm, Finding::Kind::has_job) == nullptr &&
           scheduler.finding(from, vm, Finding::Kind::huge_pages) == nullptr;
}

bool suits(const Scheduler& scheduler, const GuardedVm& vm, MemberId to) {
    return scheduler.fits(vm, to, Purpose::automatic) && scheduler.is_proven_for(vm, to) &&
           scheduler.restart_reason(vm, to).empty() &&
           scheduler.best(vm, {vm.owner->member, to}) == to;
}

/// The moves that would even the memory out, by how much they lower the sum of the squared shares.
using Candidates = std::multimap<std::int64_t, BalancingMove, std::greater<>>;

void add_candidates(const Layout& now, const Scheduler& scheduler, const GuardedVm& vm,
                    Candidates& all) {
    const HostMemory& source = *known_memory(scheduler, vm.owner->member);
    const std::int64_t mib = vm.settings.memory_mib;
    const std::int64_t from = used_percent(source);
    for (const Host& host : now.hosts) {
        const HostMemory* target = known_memory(scheduler, host.member);
        if (target == nullptr || used_percent(*target, mib) + margin_percent > from) continue;
        const std::int64_t to = used_percent(*target);
        const std::int64_t gap_after = used_percent(source, -mib) - used_percent(*target, mib);
        all.emplace(mib * (from - to + gap_after),
                    BalancingMove{vm.uuid, vm.owner->member, host.member, from, to});
    }
}

using Tried = std::set<std::pair<VmUuid, MemberId>>;

std::optional<BalancingMove> best_move(const Layout& now, const std::set<VmUuid>& movable,
                                       const Tried& tried) {
    const Scheduler scheduler(now.state, now.hosts);
    Candidates all;
    for (const GuardedVm& vm : now.state.vms.list) {
        if (movable.contains(vm.uuid) && may_leave(now.state, scheduler, vm))
            add_candidates(now, scheduler, vm, all);
    }
    for (const auto& [gain, move] : all) {
        if (!tried.contains({move.vm, move.to}) &&
            suits(scheduler, *now.state.vms.vm(move.vm), move.to))
            return move;
    }
    return std::nullopt;
}

Layout after(Layout layout, const BalancingMove& move) {
    GuardedVm& vm = *layout.state.vms.vm(move.vm);
    const AgreedMember& target = *layout.state.member(move.to);
    vm.owner = VmOwner{target.id, target.incarnation, target.boot_tag};
    const std::uint32_t mib = vm.settings.memory_mib;
    for (Host& host : layout.hosts) {
        HostMemory& memory = host.resources.memory;
        if (host.member == move.to) take_memory(memory, 0, mib);
        if (host.member != move.from) continue;
        // No report says how much of its memory the guest has touched, so the least is assumed.
        const std::uint32_t untouched = std::min(mib, memory.committed_mib);
        memory.committed_mib -= untouched;
        memory.available_mib += mib - untouched;
    }
    return layout;
}

/// The VMs that would fit nowhere after the loss of their node.
std::set<VmUuid> without_room(const Layout& layout) {
    std::set<VmUuid> all;
    for (const Shortage& shortage : capacity(layout.state, layout.hosts))
        all.insert(shortage.unplaced.begin(), shortage.unplaced.end());
    return all;
}

}  // namespace

std::vector<BalancingMove> plan_rebalance(const ClusterState& state, const Hosts& hosts,
                                          std::set<VmUuid> running) {
    const auto is_moving = [&](const GuardedVm& vm) { return may_be_migrating(state, vm); };
    if (std::ranges::any_of(state.vms.list, is_moving)) return {};
    Layout now{state, hosts};
    std::set<VmUuid> stranded;
    std::vector<BalancingMove> moves;
    Tried tried;
    while (moves.size() < balancing_moves_max && tried.size() < trials_max) {
        const std::optional<BalancingMove> move = best_move(now, running, tried);
        if (!move) break;
        if (tried.empty()) stranded = without_room(now);
        tried.emplace(move->vm, move->to);
        Layout next = after(now, *move);
        std::set<VmUuid> stranded_next = without_room(next);
        if (!std::ranges::includes(stranded, stranded_next)) continue;
        now = std::move(next);
        stranded = std::move(stranded_next);
        running.erase(move->vm);
        moves.push_back(*move);
    }
    return moves;
}

}  // namespace inquest::placement
