#include "heartbeat/agreement/vm_ownership.hpp"

#include "heartbeat/agreement/holds.hpp"
#include "heartbeat/core/cluster/recovery_rules.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/settings/quorum.hpp"
#include "heartbeat/ledger/membership.hpp"
#include "heartbeat/placement/plans.hpp"
#include "heartbeat/placement/recovery.hpp"
#include "heartbeat/placement/remedy.hpp"
#include "heartbeat/placement/stranded.hpp"
#include "heartbeat/placement/wishes.hpp"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

namespace inquest::agreement {
namespace {

/// A daemon that has just started has few reports, and would give all VMs to the first host.
constexpr int rounds_before_assigning = 2;

constexpr Duration recovery_interval = std::chrono::milliseconds(500);

/// A storage fence takes a VM from its owner at once, before another node gets it.
bool may_take_vms_away(const ClusterEntry& entry) {
    return std::holds_alternative<VmAssigned>(entry.body) ||
           std::holds_alternative<FenceResultRecorded>(entry.body) ||
           std::holds_alternative<PowerOffChecked>(entry.body) ||
           std::holds_alternative<SelfFenceElapsed>(entry.body);
}

/// By then every member that can has exchanged a report with a new coordinator.
constexpr Duration new_coordinator_grace = std::chrono::seconds(2);

/// A node confirms a move to it only once the coordinator has answered it since the request. Else
/// the VM might migrate in, and the node could never become its owner.
void withhold_confirmations(placement::Findings& findings, const ClusterState& state,
                            std::uint64_t answered_index) {
    const auto is_newer = [&](const VmUuid& uuid) {
        const GuardedVm* vm = state.vms.vm(uuid);
        return vm != nullptr && vm->move.index > answered_index;
    };
    for (auto one = findings.begin(); one != findings.end();) {
        const bool confirms = one->kind == placement::Finding::Kind::preflight_done;
        if (confirms) std::erase_if(one->vms, is_newer);
        one = confirms && one->vms.empty() ? findings.erase(one) : one + 1;
    }
}

void send_to_all(Step& step, const Request& report) {
    const wire::Bytes bytes = encode(report);
    for (const AgreedMember& member : step.state().members) {
        if (member.id != step.replica().self() &&
            member.join_state == AgreedMember::JoinState::joined)
            step.emit(SendMessage{member.id, Channel::request, bytes});
    }
}

/// A migrated guest waits for its destination, and a stranded owner is recovered, also if this
/// daemon has no report from them yet.
void add_silent_hosts(placement::Hosts& hosts, const Replica& replica, Duration uptime) {
    const auto add = [&](MemberId member) {
        const auto place = std::ranges::lower_bound(hosts, member, {}, &placement::Host::member);
        const bool has_reported = place != hosts.end() && place->member == member;
        if (has_reported || replica.state.member(member) == nullptr) return;
        hosts.insert(
            place,
            {.member = member, .resources = {}, .age = uptime, .since_ready = Duration::max()});
    };
    for (const GuardedVm& vm : replica.state.vms.list) {
        if (vm.last_migration && vm.last_migration->epoch == vm.epoch)
            add(vm.last_migration->member);
    }
    for (const MemberId member : replica.reachability.stranded) add(member);
}

/// An owner also lacks a coordinator during an election. It must have missed this one for as long
/// as a silent node.
std::optional<Condemned> next_stranded(const Replica& replica, const placement::Hosts& hosts) {
    const ClusterState& state = replica.state;
    for (const placement::Host& host : hosts) {
        if (!host.is_stranded) continue;
        const Instant answered =
            std::max(replica.raft.heard(host.member), replica.coordinator_since);
        if (replica.now < after(answered, state.timing.condemn_after)) continue;
        Condemned entry =
            lost_storage_condemnation(state, *state.member(host.member), replica.wall_seconds());
        if (check_lost_storage(state, entry) == EntryRefusal::none &&
            placement::helps_to_fence(state, hosts, host, entry.wall_seconds))
            return entry;
    }
    return std::nullopt;
}

/// The voters that this node hears, and that are not about to leave.
std::vector<MemberId> steady_voters(const Replica& replica, const placement::Hosts& hosts) {
    std::vector<MemberId> voters;
    for (const AgreedMember& member : replica.state.members) {
        const auto host = std::ranges::find(hosts, member.id, &placement::Host::member);
        const bool may_leave =
            member.maintenance == Maintenance::on ||
            (host != hosts.end() && (host->resources.evacuates || host->is_leaving));
        const bool is_heard =
            replica.is_responsive(member.id) &&
            (replica.coordinates() || ledger::contains(replica.reachability.heard, member.id));
        if (member.votes == Vote::yes && is_heard && !member.condemnation && !may_leave)
            voters.push_back(member.id);
    }
    // A voter that a member does not hear counts too, unless that member is another of these.
    std::vector<MemberId> steady = voters;
    for (const auto& [from, to] : replica.reachability.cuts) {
        if (std::ranges::count(voters, from) == 0 || std::ranges::count(voters, to) == 0) continue;
        for (const MemberId id : {from, to}) {
            if (!ledger::contains(replica.reachability.heard, id)) std::erase(steady, id);
        }
    }
    return steady;
}

/// True if no card connects the guest.
bool is_unreachable(const placement::Hosts& hosts, const placement::Trouble& trouble) {
    if (trouble.kind != placement::Trouble::Kind::network) return false;
    const auto owner = std::ranges::find(hosts, trouble.owner, &placement::Host::member);
    return std::ranges::any_of(*owner->findings, [&](const placement::Finding& finding) {
        return finding.kind == placement::Finding::Kind::unreachable &&
               std::ranges::count(finding.vms, trouble.vm) > 0;
    });
}

}  // namespace

void VmOwnership::take(const placement::HypervisorStatus& seen, Instant now) {
    const bool has_changed =
        !hypervisor_ || hypervisor_->ready != seen.ready || hypervisor_->running != seen.running ||
        hypervisor_->launching != seen.launching || hypervisor_->stalled != seen.stalled ||
        hypervisor_->findings != seen.findings;
    hypervisor_ = seen;
    departures_.keep_announcement(*hypervisor_, now);
    hypervisor_updated_ = now;
    if (has_changed) report_due_ = now;
}

void VmOwnership::report_if_due(Step& step, const ProgressReporter& reporter) {
    const Replica& replica = step.replica();
    const Instant now = step.now();
    const bool has_coordinator = reporter.has_coordinator(replica);
    if (!std::exchange(had_coordinator_, has_coordinator) && has_coordinator) report_due_ = now;
    departures_.update_from(replica);
    if (!hypervisor_ || now < report_due_) return;
    report_due_ = now + replica.settings.report_interval;
    departures_.expire_announcement(*hypervisor_, now);
    // The coordinator would mistake a clone's report for one of the old machine.
    if (replica.status != Replica::Status::member || replica.is_on_another_machine()) return;
    if (now - hypervisor_updated_ > placement::report_age_max) hypervisor_->ready = false;
    const MemberId self = replica.self();
    // The guests end with the lease, and their findings with them. That must not acquit the node.
    const bool stays_so = is_stranded(now) && !replica.reachability.may_lead;
    const bool gives_up =
        !has_coordinator && (stays_so || placement::is_stranded(replica.state, self, *hypervisor_));
    stranded_until_ = gives_up ? after(hypervisor_updated_, placement::report_age_max) : Instant{};
    const bool is_member = replica.state.member(self) != nullptr;
    placement::Findings findings = hypervisor_->findings;
    withhold_confirmations(findings, replica.state, reporter.answered_index(replica));
    placement::HostResources resources = resources_of(replica.state, self, *hypervisor_);
    // A guest that began here would end with what is left of the lease. A sole voter renews its
    // own.
    if (!replica.reachability.may_lead && replica.state.votes() > 1) resources.ready = false;
    const ResourceReport summary{resources, digest_of_findings(findings),
                                 static_cast<std::uint16_t>(findings.size()), has_coordinator};
    for (const placement::Finding& finding : findings) {
        const FindingReport report{summary.findings_digest, finding};
        if (is_member) take(self, report);
        send_to_all(step, report);
    }
    if (is_member) take(self, summary, now);
    send_to_all(step, summary);
}

void VmOwnership::on_applied(const ClusterState& state, const ClusterEntry& entry) {
    if (may_take_vms_away(entry)) changed_at_ = state.index;
}

/// The coordinator goes by the member's answers, and a follower by the member's own reports.
std::optional<Instant> VmOwnership::silent_since(const Replica& replica, MemberId member) const {
    if (!replica.is_responsive(member))
        return std::max(replica.raft.heard(member), replica.coordinator_since);
    const bool follows = replica.coordinator() != no_member_id && !replica.coordinates() &&
                         replica.now >= after(replica.coordinator_since, new_coordinator_grace);
    if (!follows || member == replica.self()) return std::nullopt;
    const std::optional<Instant> lost = reports_.coordinator_lost(member);
    return lost ? std::optional(std::max(*lost, replica.coordinator_since)) : std::nullopt;
}

placement::Hosts VmOwnership::hosts(const Replica& replica) const {
    placement::Hosts all = reports_.hosts(replica.now);
    const Duration uptime = replica.now - replica.started;
    add_silent_hosts(all, replica, uptime);
    departures_.complete(replica, all);
    const std::vector<MemberId> voters = steady_voters(replica, all);
    for (placement::Host& host : all) {
        const auto others = std::ssize(voters) - std::ranges::count(voters, host.member);
        host.is_vote_needed =
            !has_quorum(static_cast<int>(others), static_cast<int>(replica.state.votes()));
        host.watched_for = uptime;
        host.is_stranded = ledger::contains(replica.reachability.stranded, host.member);
        host.is_storage_awaited = replica.reachability.awaits_reconnection;
        const std::optional<Instant> since = silent_since(replica, host.member);
        host.is_responsive = !since;
        if (host.is_responsive) continue;
        // A node that cannot hear the coordinator may still report itself as ready.
        host.age = std::max(host.age, replica.now - *since);
        host.since_ready = std::max(host.since_ready, replica.now - *since);
    }
    return all;
}

std::optional<VmAssigned> VmOwnership::next_assignment(const Replica& replica,
                                                       const placement::Hosts& all) {
    const ClusterState& state = replica.state;
    turns_.forget_before(replica.coordinator_since);
    std::set<VmUuid> overdue = turns_.passed_over(state, all, replica.now);
    std::erase_if(order_waits_, [&](const auto& wait) {
        const GuardedVm* vm = state.vms.vm(wait.first.first);
        if (vm == nullptr || vm->epoch != wait.first.second ||
            vm->target_role != TargetRole::running || wait.second < replica.coordinator_since)
            return true;
        const ServiceOptions options = service_options(vm->settings);
        if (!options.after.empty() && replica.now - wait.second >= options.after_timeout)
            overdue.insert(vm->uuid);
        return false;
    });
    const placement::VmPlan plan = placement::plan_vms(state, all, replica.wall_seconds(), overdue);
    for (const placement::WaitingVm& waiting : plan.waiting) {
        if (waiting.blocker == placement::VmBlocker::awaits_order)
            order_waits_.try_emplace({waiting.vm, state.vms.vm(waiting.vm)->epoch}, replica.now);
    }
    turns_.follow(state, all, plan, replica.now);
    return plan.next;
}

/// A wait for a restart counts only while this coordinator watches it without a break.
std::optional<ClusterEntry::Body> VmOwnership::next_recovery(const Replica& replica,
                                                             const placement::Hosts& all) {
    const ClusterState& state = replica.state;
    auto waits = std::exchange(restart_waits_, {});
    if (replica.now - std::exchange(recovery_planned_, replica.now) > placement::report_age_max)
        waits.clear();
    std::set<VmUuid> overdue;
    for (const auto& [key, since] : waits) {
        const GuardedVm* vm = state.vms.vm(key.first);
        if (vm != nullptr && vm->epoch == key.second &&
            replica.now - since >= network_restart_delay)
            overdue.insert(vm->uuid);
    }
    auto plan = placement::plan_recovery(state, all, replica.wall_seconds(), overdue);
    for (const placement::Trouble& trouble : plan.troubles) {
        using Outlook = placement::Trouble::Outlook;
        const GuardedVm& vm = *state.vms.vm(trouble.vm);
        const std::pair key{trouble.vm, vm.epoch};
        // A target that is unfit for a moment now and then must not put the restart off for ever,
        // and the time of a move that fails in the end counts too.
        const bool counts = trouble.outlook == Outlook::moves
                                ? vm.destination != no_member_id
                                : trouble.outlook == Outlook::blocked && waits.contains(key);
        if (trouble.outlook != Outlook::awaits_restart && !(counts && is_unreachable(all, trouble)))
            continue;
        restart_waits_[key] = waits.try_emplace(key, replica.now).first->second;
    }
    return std::move(plan.next);
}

std::vector<ClusterEntry::Body> VmOwnership::due(const Replica& replica) {
    const ClusterState& state = replica.state;
    const Duration warm_up = rounds_before_assigning * replica.settings.report_interval;
    if (state.vms.list.empty() || replica.now < after(replica.started, warm_up)) return {};
    const placement::Hosts all = hosts(replica);
    std::vector<ClusterEntry::Body> entries;
    if (const auto stop = cluster_stop_.next(state, replica.now)) entries.emplace_back(*stop);
    if (const auto assignment = next_assignment(replica, all)) entries.emplace_back(*assignment);
    if (replica.now < recovery_due_) return entries;
    if (auto stranded = next_stranded(replica, all)) entries.emplace_back(std::move(*stranded));
    if (auto next = next_recovery(replica, all)) {
        entries.push_back(std::move(*next));
        return entries;
    }
    recovery_due_ = after(replica.now, recovery_interval);
    if (const auto move = placement::plan_wishes(state, all, replica.wall_seconds()))
        entries.emplace_back(*move);
    return entries;
}

bool VmOwnership::has_applied_revocations(const Replica& replica, const Followers& followers,
                                          MemberId member) const {
    const AgreedMember* known = replica.state.member(member);
    // A manual fence may have replaced a condemnation that had its receipt.
    const bool is_fenced =
        known != nullptr && known->condemnation &&
        (is_fenced_or_manual(*known->condemnation) || !known->condemnation->freed_vms.empty() ||
         !known->condemnation->fenced_storages.empty());
    return !is_fenced || replica.state.vms.list.empty() || member == replica.self() ||
           followers.has_applied(replica, member, changed_at_);
}

}  // namespace inquest::agreement
