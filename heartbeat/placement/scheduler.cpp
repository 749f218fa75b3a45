#include "heartbeat/placement/scheduler.hpp"

#include "heartbeat/core/cluster/last_node.hpp"
#include "heartbeat/core/cluster/move_rules.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/placement/going_down.hpp"

#include <algorithm>
#include <tuple>

namespace inquest::placement {
namespace {

using Kind = Obstacle::Kind;

std::optional<Kind> obstacle_of(Finding::Kind kind) {
    switch (kind) {
        case Finding::Kind::missing: return Kind::missing;
        case Finding::Kind::wrong_disk: return Kind::wrong_disk;
        case Finding::Kind::no_answer: return Kind::no_answer;
        case Finding::Kind::backing_off: return Kind::backing_off;
        case Finding::Kind::huge_pages:
        case Finding::Kind::preflight_done:
        case Finding::Kind::needs_restart:
        case Finding::Kind::no_connection:
        case Finding::Kind::storage_doubtful:
        case Finding::Kind::storage_failed:
        case Finding::Kind::storage_hung:
        case Finding::Kind::storage_unreadable:
        case Finding::Kind::no_uplink:
        case Finding::Kind::uplink_doubtful:
        case Finding::Kind::uplink_unproven:
        case Finding::Kind::storage_readable:
        case Finding::Kind::has_uplink:
        case Finding::Kind::unreachable:
        case Finding::Kind::needs_member:
        case Finding::Kind::shuts_down:
        case Finding::Kind::ends_quorum:
        case Finding::Kind::ends_storage:
        case Finding::Kind::runs_unguarded:
        case Finding::Kind::awaits_start_turn:
        case Finding::Kind::has_job:
        case Finding::Kind::is_running:
        case Finding::Kind::is_healthy: break;
    }
    return std::nullopt;
}

/// 0 if no start has failed there, and highest for the node of the newest failed start. So the
/// nodes take turns once all have failed, whatever the VM's wishes. A thing that the VM's last node
/// once lacked does not count: after a cold start every node may have lacked it.
std::ptrdiff_t failed_start_rank(const GuardedVm& vm, MemberId member, MemberId last_node) {
    const auto is_there = [&](const VmFailure& failure) {
        if (member == last_node && failure.what == VmFailure::What::missing_prerequisite &&
            failure.epoch != vm.epoch)
            return false;
        return failure.member == member && is_failed_start(failure.what);
    };
    return vm.failures.rend() - std::find_if(vm.failures.rbegin(), vm.failures.rend(), is_there);
}

/// After a failed move the nodes that could take the guest unharmed have their turns. A
/// failover needs no migration, so failed moves do not count for it.
std::tuple<bool, bool, bool, std::ptrdiff_t> rank_after_failed_move(const ClusterState& state,
                                                                    const Scheduler& scheduler,
                                                                    const GuardedVm& vm,
                                                                    MemberId member) {
    if (!is_owned(state, vm) || (!vm.failed_move && vm.failed_targets.empty())) return {};
    return {!scheduler.would_lose_uplink(vm, member), scheduler.restart_reason(vm, member).empty(),
            scheduler.is_sound_for(vm, member), -failure_rank(vm, member)};
}

bool is_only_for_start(const Finding* finding) {
    return finding->kind == Finding::Kind::missing && finding->number == only_for_start;
}

bool is_owner(const ClusterState& state, const GuardedVm& vm, MemberId member) {
    return is_owned(state, vm) && vm.owner->member == member;
}

/// True if the VM's owner cannot begin its move: it waits to be fenced, or is not ready for longer
/// than a restart of its daemons takes.
bool is_source_stuck(const ClusterState& state, const Hosts& hosts, const GuardedVm& vm) {
    constexpr Duration source_timeout = std::chrono::seconds(20);
    if (!is_owned(state, vm)) return false;
    if (state.member(vm.owner->member)->condemnation) return true;
    const auto source = std::ranges::find(hosts, vm.owner->member, &Host::member);
    if (source == hosts.end()) return true;
    const bool evacuates = source->is_heard() && source->resources.evacuates;
    return !evacuates && source->since_ready >= source_timeout;
}

}  // namespace

bool blocks(const Obstacle& obstacle, Purpose purpose) {
    if (obstacle.kind == Kind::overcommit) return purpose == Purpose::automatic;
    return obstacle.kind != Kind::busy;
}

bool may_exceed_free_memory(const ClusterState& state, const GuardedVm& vm,
                            std::uint32_t page_kib) {
    return !is_owned(state, vm) && page_kib == 0;
}

const Obstacle* first_block(const Obstacles& obstacles, Purpose purpose) {
    const auto found = std::ranges::find_if(
        obstacles, [&](const Obstacle& obstacle) { return blocks(obstacle, purpose); });
    return found == obstacles.end() ? nullptr : &*found;
}

// ---- Allocated resources ------------------------------------------------------------------------

Scheduler::Scheduler(const ClusterState& state, const Hosts& hosts)
    : state_(&state), going_down_(vms_going_down(state, hosts)) {
    for (const Host& host : hosts) {
        if (!host.is_heard()) continue;
        HostLoad& load = loads_[host.member] = {host, host.resources.vcpus};
        // Starts that have stalled, as for their storage, must not keep other VMs from the node.
        if (!host.resources.starting_priority) load.host.resources.starting = 0;
        if (!host.findings) continue;
        for (const Finding& finding : *host.findings) {
            for (const VmUuid& vm : finding.vms) load.findings.emplace(vm, &finding);
            load.has_lost_storage = load.has_lost_storage ||
                                    finding.kind == Finding::Kind::storage_failed ||
                                    finding.kind == Finding::Kind::storage_hung;
        }
    }
    for (const GuardedVm& vm : state.vms.list) {
        if (const std::string group = service_options(vm.settings).together;
            !group.empty() && vm.target_role == TargetRole::running)
            together_mib_[group] += vm.settings.memory_mib;
        const auto load = is_owned(state, vm) ? loads_.find(vm.owner->member) : loads_.end();
        if (load == loads_.end()) continue;
        HostResources& resources = load->second.host.resources;
        const bool is_unreported =
            vm.owner->index > resources.as_of && std::ranges::count(resources.copies, vm.uuid) == 0;
        allocate(load->second, vm, is_unreported);
        if (!is_unreported) continue;
        ++resources.starting;
        resources.starting_priority =
            std::max(resources.starting_priority.value_or(0), vm.settings.priority);
    }
    reserve_moves(hosts);
}

/// Reserves in the order of the requests, so that a later move never displaces an earlier one.
void Scheduler::reserve_moves(const Hosts& hosts) {
    std::multimap<std::uint64_t, const GuardedVm*> moves;
    for (const GuardedVm& vm : state_->vms.list) {
        if (vm.destination != no_member_id && vm.target_role == TargetRole::running)
            moves.emplace(vm.move.index, &vm);
    }
    for (const auto& [index, vm] : moves) {
        // Such a source may stay so for hours, and other VMs can use the memory meanwhile.
        if (is_source_stuck(*state_, hosts, *vm) && !has_copy(*vm, vm->destination)) continue;
        if (fits(*vm, vm->destination, Purpose::requested, Transfer::live))
            allocate(loads_.at(vm->destination), *vm, !has_copy(*vm, vm->destination));
    }
}

void Scheduler::allocate(HostLoad& load, const GuardedVm& vm, bool takes_memory) {
    if (!load.allocated.insert(vm.uuid).second) return;
    load.vcpus -= vm.settings.vcpus;
    if (!vm.settings.group.empty()) load.groups.emplace(vm.settings.group, &vm);
    const ServiceOptions wishes = service_options(vm.settings);
    if (!wishes.spread.empty()) load.spread.emplace(wishes.spread, &vm);
    if (!wishes.together.empty()) load.together.emplace(wishes.together, &vm);
    if (takes_memory)
        take_memory(load.host.resources.memory, page_kib(load, vm), vm.settings.memory_mib);
}

void Scheduler::reserve(const GuardedVm& vm, MemberId member) {
    HostLoad& load = loads_.at(member);
    const bool is_there = has_copy(vm, member);
    allocate(load, vm, !is_there);
    if (!is_there) ++load.host.resources.starting;
}

const Host* Scheduler::host(MemberId member) const {
    const auto load = loads_.find(member);
    return load == loads_.end() ? nullptr : &load->second.host;
}

const Finding* Scheduler::finding(MemberId member, const GuardedVm& vm, Finding::Kind kind) const {
    const auto load = loads_.find(member);
    if (load == loads_.end()) return nullptr;
    for (auto [one, end] = load->second.findings.equal_range(vm.uuid); one != end; ++one) {
        if (one->second->kind == kind) return one->second;
    }
    return nullptr;
}

std::vector<const Finding*> Scheduler::findings(MemberId member, const GuardedVm& vm,
                                                Finding::Kind kind) const {
    std::vector<const Finding*> all;
    const auto load = loads_.find(member);
    if (load == loads_.end()) return all;
    for (auto [one, end] = load->second.findings.equal_range(vm.uuid); one != end; ++one) {
        if (one->second->kind == kind) all.push_back(one->second);
    }
    return all;
}

bool Scheduler::is_starting_above(std::uint16_t priority) const {
    return std::ranges::any_of(loads_, [&](const auto& load) {
        const HostResources& resources = load.second.host.resources;
        const AgreedMember* member = state_->member(load.first);
        return resources.ready && resources.starting_priority > priority && member != nullptr &&
               !member->condemnation;
    });
}

std::uint32_t Scheduler::page_kib(const HostLoad& load, const GuardedVm& vm) const {
    const Finding* pages = finding(load.host.member, vm, Finding::Kind::huge_pages);
    return pages == nullptr ? 0 : pages->number;
}

/// A migration that the ledger has recorded counts too, since the destination's report may be older
/// than the copy.
bool Scheduler::has_copy(const GuardedVm& vm, MemberId member) const {
    const bool has_migrated_in = vm.last_migration && vm.last_migration->member == member &&
                                 !vm.owner && vm.last_migration->epoch == vm.epoch &&
                                 !vm.is_started_by_hand;
    const Host* there = host(member);
    return there != nullptr &&
           (has_migrated_in || std::ranges::count(there->resources.copies, vm.uuid) > 0);
}

MemberId Scheduler::takes_down(const GuardedVm& vm) const {
    const auto found = going_down_.find(vm.uuid);
    return found == going_down_.end() ? no_member_id : found->second;
}

MemberId Scheduler::holder_of_copy(const GuardedVm& vm) const {
    MemberId holder = no_member_id;
    for (const auto& [member, load] : loads_) {
        if (!load.host.resources.ready || !has_copy(vm, member)) continue;
        if (holder == no_member_id || (vm.last_migration && vm.last_migration->member == member))
            holder = member;
    }
    return holder;
}

bool Scheduler::has_run_preflight(const GuardedVm& vm, MemberId member) const {
    const Host* there = host(member);
    if (there == nullptr || there->resources.as_of < vm.move.index) return false;
    return finding(member, vm, Finding::Kind::preflight_done) != nullptr;
}

std::string Scheduler::restart_reason(const GuardedVm& vm, MemberId to) const {
    const Host* source = is_owned(*state_, vm) ? host(vm.owner->member) : nullptr;
    if (source == nullptr || !source->findings || source->member == to) return "";
    if (const Finding* own = finding(source->member, vm, Finding::Kind::needs_restart))
        return own->text;
    for (const Finding& one : *source->findings) {
        if (one.kind == Finding::Kind::no_connection && one.number == to.value) return one.text;
    }
    return "";
}

std::int64_t Scheduler::uncommitted_mib(MemberId member) const {
    constexpr std::int64_t hundred = 100;
    const Host* there = host(member);
    if (there == nullptr) return 0;
    const HostMemory& memory = there->resources.memory;
    const std::int64_t available = memory.available_mib;
    if (!state_->overcommit_percent) return available;
    const std::int64_t extra =
        std::int64_t{memory.total_mib} * *state_->overcommit_percent / hundred;
    return std::min(available, available - memory.committed_mib + extra);
}

// ---- Filtering ----------------------------------------------------------------------------------

void Scheduler::add_resource_obstacles(const HostLoad& load, const GuardedVm& vm,
                                       Obstacles& all) const {
    const auto other = load.groups.find(vm.settings.group);
    if (other != load.groups.end())
        all.push_back({.kind = Kind::group, .text = other->second->name});
    const std::uint32_t pages = page_kib(load, vm);
    const std::uint32_t free = free_mib(load.host.resources.memory, pages);
    const std::int64_t uncommitted = uncommitted_mib(load.host.member);
    const bool is_chosen = vm.is_started_by_hand && vm.destination == load.host.member &&
                           may_exceed_free_memory(*state_, vm, pages);
    if (free < vm.settings.memory_mib && !is_chosen)
        all.push_back({.kind = Kind::memory, .free_mib = free, .page_kib = pages});
    else if (pages == 0 && uncommitted < vm.settings.memory_mib)
        all.push_back(
            {.kind = Kind::overcommit, .free_mib = std::max<std::int64_t>(uncommitted, 0)});
}

bool Scheduler::lacks_for_start(const GuardedVm& vm, MemberId member) const {
    return std::ranges::any_of(findings(member, vm, Finding::Kind::missing), is_only_for_start);
}

Obstacles Scheduler::obstacles(const GuardedVm& vm, MemberId member, Transfer transfer) const {
    Obstacles all;
    const bool is_there = has_copy(vm, member);
    const EntryRefusal refusal =
        check_owner(*state_, vm, member, is_there ? HasCopy::yes : HasCopy::no);
    if (refusal != EntryRefusal::none) all.push_back({.kind = Kind::rules, .refusal = refusal});
    const auto found = loads_.find(member);
    if (found == loads_.end() || !found->second.host.resources.ready) {
        all.push_back({.kind = found == loads_.end() ? Kind::silent : Kind::not_ready});
        return all;
    }
    // A VM whose copy is already there needs no further resources.
    if (is_there) return all;
    if (const AgreedMember* leaving = state_->member(takes_down(vm)))
        all.push_back({.kind = Kind::going_down, .text = leaving->name});
    const HostLoad& load = found->second;
    if (!load.allocated.contains(vm.uuid)) add_resource_obstacles(load, vm, all);
    const bool migrates =
        transfer == Transfer::live && is_owned(*state_, vm) && restart_reason(vm, member).empty();
    for (auto [one, end] = load.findings.equal_range(vm.uuid); one != end; ++one) {
        if (migrates && is_only_for_start(one->second)) continue;
        if (const auto kind = obstacle_of(one->second->kind))
            all.push_back({.kind = *kind, .text = one->second->text});
    }
    if (load.host.resources.starting >= starts_at_once_max) all.push_back({.kind = Kind::busy});
    std::ranges::sort(all, {}, [](const Obstacle& one) { return std::tie(one.kind, one.text); });
    return all;
}

// ---- Ranking ------------------------------------------------------------------------------------

bool Scheduler::is_sound_for(const GuardedVm& vm, MemberId member) const {
    const auto load = loads_.find(member);
    return load != loads_.end() && !load->second.has_lost_storage &&
           finding(member, vm, Finding::Kind::storage_unreadable) == nullptr &&
           finding(member, vm, Finding::Kind::no_uplink) == nullptr &&
           finding(member, vm, Finding::Kind::uplink_doubtful) == nullptr;
}

bool Scheduler::is_proven_for(const GuardedVm& vm, MemberId member) const {
    return is_sound_for(vm, member) &&
           finding(member, vm, Finding::Kind::uplink_unproven) == nullptr;
}

bool Scheduler::would_lose_uplink(const GuardedVm& vm, MemberId member) const {
    if (!is_owned(*state_, vm)) return false;
    const auto lost = findings(vm.owner->member, vm, Finding::Kind::no_uplink);
    return std::ranges::any_of(
        findings(member, vm, Finding::Kind::no_uplink), [&](const Finding* there) {
            return std::ranges::count(lost, there->subject(), &Finding::subject) == 0;
        });
}

std::size_t Scheduler::spread_conflicts(const GuardedVm& vm, MemberId member) const {
    const auto load = loads_.find(member);
    if (load == loads_.end() || load->second.spread.empty()) return 0;
    const auto [first, end] = load->second.spread.equal_range(service_options(vm.settings).spread);
    return static_cast<std::size_t>(std::count_if(
        first, end, [&](const auto& other) { return other.second->uuid != vm.uuid; }));
}

std::pair<std::int64_t, bool> Scheduler::affinity(const GuardedVm& vm, MemberId member) const {
    if (together_mib_.empty()) return {};
    const auto group = together_mib_.find(service_options(vm.settings).together);
    if (group == together_mib_.end()) return {};
    std::int64_t there = 0;
    for (auto [one, end] = loads_.at(member).together.equal_range(group->first); one != end; ++one)
        there += one->second->uuid == vm.uuid ? 0 : one->second->settings.memory_mib;
    return {there, uncommitted_mib(member) >= group->second - there};
}

MemberId Scheduler::best(const GuardedVm& vm, const std::vector<MemberId>& candidates) const {
    const std::vector<MemberId> prefer = service_options(vm.settings).prefer;
    const MemberId last_node = is_owned(*state_, vm) ? no_member_id : last_node_of(*state_, vm);
    const auto rank = [&](MemberId member) {
        const std::ptrdiff_t failed_start = failed_start_rank(vm, member, last_node);
        return std::make_tuple(member == vm.destination,
                               finding(member, vm, Finding::Kind::storage_doubtful) == nullptr,
                               rank_after_failed_move(*state_, *this, vm, member),
                               failed_start == 0, is_sound_for(vm, member),
                               restart_reason(vm, member).empty(), -failed_start,
                               !lacks_for_start(vm, member), affinity(vm, member),
                               -static_cast<std::int64_t>(spread_conflicts(vm, member)),
                               prefer.end() - std::ranges::find(prefer, member),
                               member == last_node, loads_.at(member).vcpus >= vm.settings.vcpus,
                               uncommitted_mib(member), -int{member.value});
    };
    return candidates.empty() ? no_member_id : std::ranges::max(candidates, {}, rank);
}

std::vector<MemberId> Scheduler::destinations(const GuardedVm& vm, Transfer transfer) const {
    std::vector<MemberId> candidates;
    for (const auto& [member, load] : loads_) {
        if (!is_owner(*state_, vm, member) && fits(vm, member, Purpose::automatic, transfer))
            candidates.push_back(member);
    }
    return candidates;
}

}  // namespace inquest::placement
