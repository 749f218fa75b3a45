// Decides whether it helps to fence a living host for its lost storage.
#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/handover_rules.hpp"
#include "heartbeat/core/cluster/recovery_rules.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/placement/plans.hpp"
#include "heartbeat/placement/remedy.hpp"

#include <algorithm>

namespace inquest::placement {
namespace {

const Finding* need_of(const Findings& findings, MemberId member) {
    const auto found = std::ranges::find_if(findings, [&](const Finding& finding) {
        return finding.kind == Finding::Kind::needs_member && finding.number == member.value;
    });
    return found == findings.end() ? nullptr : &*found;
}

/// The hosts that read a doubted disk also ask corosync and Ceph. One of them must have an answer,
/// and none may object.
std::string why_platform_needs(const ClusterState& state, const Scheduler& scheduler,
                               MemberId member) {
    std::string doubt;
    bool is_answered = false;
    for (const AgreedMember& other : state.members) {
        const Host* host = scheduler.host(other.id);
        if (other.id == member || host == nullptr || !host->findings) continue;
        const Findings& findings = *host->findings;
        if (const Finding* need = need_of(findings, member)) return need->text;
        if (const Finding* unknown = need_of(findings, no_member_id))
            doubt = unknown->text;
        else if (std::ranges::count(findings, Finding::Kind::storage_readable, &Finding::kind) > 0)
            is_answered = true;
    }
    return is_answered ? "" : doubt;
}

/// A condemnation that no fence can follow would only cost the guests their lease.
std::string why_no_fence_follows(const ClusterState& state, const AgreedMember& member,
                                 std::int64_t wall_seconds) {
    if (!can_self_fence(member) && check_fence_devices(member) != EntryRefusal::none)
        return member.name + " has no fence device";
    const std::uint64_t own = member.condemnation ? member.condemnation->index : 0;
    const bool is_limited = is_storm_active(state, own, wall_seconds, std::nullopt) ||
                            are_storage_fences_limited(state, member, wall_seconds);
    return is_limited ? "fence.limit is reached" : "";
}

/// The copy of an aborted migration does not count. It may never end while its storage hangs.
bool may_arrive(const ClusterState& state, const GuardedVm& vm, const Host& host) {
    if (is_co_owner(vm, host.member)) return !vm.co_owner->is_recalled;
    return vm.destination == host.member ||
           (vm.target_role == TargetRole::running && !is_owned(state, vm) &&
            std::ranges::count(host.resources.copies, vm.uuid) > 0);
}

/// Such a VM has no guest to lose, and needs no fence to leave a host that reaches the ledger.
bool cannot_begin(const Scheduler& scheduler, const GuardedVm& vm, MemberId member) {
    return scheduler.finding(member, vm, Finding::Kind::storage_unreadable) != nullptr &&
           !scheduler.host(member)->is_stranded;
}

bool has_only_hung_vms(const ClusterState& state, const Scheduler& scheduler, const Host& host) {
    return std::ranges::all_of(state.vms.list, [&](const GuardedVm& vm) {
        if (!is_owned(state, vm) || vm.owner->member != host.member)
            return !may_arrive(state, vm, host);
        if (cannot_begin(scheduler, vm, host.member)) return true;
        const bool may_end = vm.target_role != TargetRole::running ||
                             vm.move.cause == MoveCause::storage ||
                             on_storage_loss(state, vm) == OnStorageLoss::recover;
        return may_end &&
               scheduler.finding(host.member, vm, Finding::Kind::storage_hung) != nullptr;
    });
}

/// True if other hosts read the disks of all its VMs, and at least one VM can start there.
bool is_better_elsewhere(const ClusterState& state, const Scheduler& scheduler, MemberId member) {
    // The coordinator tolerates lost reports, since an acquittal restarts the wait for a watchdog.
    const Duration age_max = state.member(member)->condemnation ? report_age_max : evidence_age_max;
    bool can_one_start = false;
    for (const GuardedVm* vm : vms_of(state, member)) {
        if (vm->target_role != TargetRole::running || cannot_begin(scheduler, *vm, member))
            continue;
        const std::vector<MemberId> readers = readers_of(state, scheduler, *vm, age_max);
        if (readers.empty()) return false;
        for (const MemberId reader : readers)
            can_one_start = can_one_start || scheduler.fits(*vm, reader, Purpose::automatic);
    }
    return can_one_start;
}

}  // namespace

std::string why_not_fence(const ClusterState& state, const Scheduler& scheduler, const Host& host,
                          std::int64_t wall_seconds) {
    const AgreedMember& member = *state.member(host.member);
    const std::string& name = member.name;
    if (state.armed == Armed::no) return "the cluster is not armed";
    if (is_exempt_from_fencing(state, member)) return "maintenance mode keeps the VMs of " + name;
    if (host.is_storage_awaited)
        return "a network has just returned, so " + name + " gets time to reconnect";
    if (host.is_vote_needed) return "the cluster needs the vote of " + name;
    std::string need = why_platform_needs(state, scheduler, host.member);
    // A stranded host has judged its guests itself, and waits for its fence like a silent one.
    if (!need.empty() || host.is_stranded) return need;
    if (host.resources.unguarded_vms > 0 && !recovery_policy(state).fence_unguarded)
        return "unguarded VMs run on " + name + ", and recovery.fence_unguarded is not set";
    return why_no_fence_follows(state, member, wall_seconds);
}

bool helps_to_fence(const ClusterState& state, const Hosts& hosts, const Host& host,
                    std::int64_t wall_seconds) {
    const Scheduler scheduler(state, hosts);
    return why_not_fence(state, scheduler, host, wall_seconds).empty() &&
           (host.is_stranded || has_only_hung_vms(state, scheduler, host)) &&
           is_better_elsewhere(state, scheduler, host.member);
}

}  // namespace inquest::placement
