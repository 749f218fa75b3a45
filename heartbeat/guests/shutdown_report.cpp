#include "heartbeat/guests/shutdown_report.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/cluster/vm_startup.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/guests/needed_members.hpp"
#include "heartbeat/guests/shutdown_time.hpp"
#include "heartbeat/placement/going_down.hpp"

#include <algorithm>
#include <iterator>
#include <set>

namespace inquest::guests {
namespace {

/// systemd forces a shutdown after 30 minutes.
constexpr Duration witness_stay_max = std::chrono::minutes(25);
/// A witness that reboots waits this long for other hosts. Their guests need the rest of its stay.
constexpr Duration witness_wait_max = std::chrono::minutes(15);

/// The ledger has only the digest of a disk's storage. The count names the usual file systems,
/// and a fence device may name more.
std::set<std::uint64_t> storages_behind(const ClusterState& state, const wire::Quorum& quorum) {
    std::set<std::uint64_t> all;
    for (const std::string& name : quorum.storages) all.insert(digest_of(name));
    if (!all.contains(digest_of("cephfs:"))) return all;
    for (const FenceDevice& device : state.devices) {
        for (const std::string& name : device.covers) {
            if (name.starts_with("cephfs:")) all.insert(digest_of(name));
        }
    }
    return all;
}

void add_ended_storage(const ClusterState& state, const wire::Quorum& quorum,
                       placement::Findings& findings) {
    const std::set<std::uint64_t> storages = storages_behind(state, quorum);
    const auto is_lost = [&](const AgreedDisk& disk) { return storages.contains(disk.storage); };
    std::size_t count = 0;
    for (const GuardedVm& vm : state.vms.list) {
        if (std::ranges::none_of(vm.settings.disks, is_lost)) continue;
        if (count++ % placement::finding_vms_max == 0)
            findings.push_back({placement::Finding::Kind::ends_storage, quorum.name});
        findings.back().vms.push_back(vm.uuid);
    }
}

/// Ceph answers no count while its monitors elect, as they do when the host before has just gone.
bool awaits_count(const wire::GuardStatus& status) {
    return status.is_counting ||
           std::ranges::any_of(status.quorums,
                               [](const wire::Quorum& quorum) { return !quorum.error.empty(); });
}

/// A count that fails withdraws nothing.
placement::Findings ended_storages(const ClusterState& state, const placement::Hosts& hosts,
                                   const placement::Host& self, const wire::GuardStatus& status) {
    placement::Findings findings;
    bool is_unknown = false;
    for (const wire::Quorum& quorum : status.quorums) {
        is_unknown = is_unknown || !quorum.error.empty();
        if (ends_with(state, hosts, quorum, self.member))
            add_ended_storage(state, quorum, findings);
    }
    if (findings.empty() && is_unknown && self.findings)
        std::ranges::copy_if(*self.findings, std::back_inserter(findings), [](const auto& one) {
            return one.kind == placement::Finding::Kind::ends_storage;
        });
    return findings;
}

/// The host that has the VM's guest, unless it has fallen silent; otherwise null.
const placement::Host* host_of_guest(const ClusterState& state, const placement::Hosts& hosts,
                                     const GuardedVm& vm) {
    const bool has_migrated = vm.last_migration && vm.last_migration->epoch == vm.epoch &&
                              vm.target_role == TargetRole::running;
    const MemberId member = is_owned(state, vm) ? vm.owner->member
                            : has_migrated      ? vm.last_migration->member
                                                : no_member_id;
    const auto host = std::ranges::find(hosts, member, &placement::Host::member);
    return host != hosts.end() && host->age <= placement::restart_silence_max ? &*host : nullptr;
}

/// True while the host may be booting, or starting its part of a storage.
bool may_bring_storage(const placement::Host& host) {
    using placement::boot_time_max;
    constexpr Duration storage_start_max = std::chrono::minutes(2);
    if (!host.is_heard()) return host.age < boot_time_max;
    if (host.is_leaving) return false;
    return host.resources.ready ? host.ready_for < storage_start_max
                                : host.since_ready < boot_time_max;
}

/// The end of its lease would cut the power of a guest that cannot shut down yet. A power-off waits
/// only for the guests of hosts that stay, because hosts that leave together may be on a battery.
bool awaits_disks(const ClusterState& state, const placement::Hosts& hosts,
                  const wire::GuardStatus& status) {
    const auto has_guest = [&](const wire::DiskFault& fault) {
        const GuardedVm* vm = state.vms.vm(fault.vm);
        const placement::Host* host = vm == nullptr ? nullptr : host_of_guest(state, hosts, *vm);
        return host != nullptr && !(status.powers_off && host->is_leaving);
    };
    return state.armed == Armed::yes && std::ranges::any_of(hosts, may_bring_storage) &&
           (std::ranges::any_of(status.disk_faults, has_guest) ||
            std::ranges::any_of(status.unreadable, has_guest));
}

placement::Finding shuts_down(unsigned number) {
    return {placement::Finding::Kind::shuts_down, "", number};
}

/// True until a host that shuts down knows that the leases outlast it, or has announced their end.
bool may_end_leases(const ClusterState& state, const placement::Host& host) {
    return state.armed == Armed::yes && !state.vms.list.empty() && host.is_leaving &&
           host.quorum != placement::QuorumOutlook::kept &&
           finding_of(host, placement::Finding::Kind::ends_quorum) == nullptr;
}

/// Half of the votes keep the leases, but neither Ceph nor the turns of `inquest cluster stop`. So
/// the host that leaves them alone stays for the guests that a person is stopping there.
void add_requested_stops(const ClusterState& state, const placement::Hosts& hosts,
                         wire::DesiredState& desired) {
    const auto self = std::ranges::find(hosts, desired.member, &placement::Host::member);
    if (self == hosts.end() || !placement::leaves_half(state, hosts, *self)) return;
    for (wire::DesiredVm& one : desired.vms) {
        const GuardedVm& vm = *state.vms.vm(one.uuid);
        const placement::Host* host = host_of_guest(state, hosts, vm);
        if (host != nullptr && host != &*self && (one.is_stopped || vm.stops_with_cluster))
            one.goes_down = one.is_departing = true;
    }
}

}  // namespace

placement::Findings shutdown_findings(const ClusterState& state, MemberId self,
                                      const placement::Hosts& hosts,
                                      const wire::GuardStatus& status) {
    if (!status.shuts_down || state.member(self) == nullptr) return {};
    placement::Findings findings{
        {placement::Finding::Kind::shuts_down, "",
         status.powers_off && awaits_count(status) ? placement::shutdown_awaits_count : 0U}};
    if (status.owes_unguarded_stops)
        findings.push_back(shuts_down(placement::shutdown_stops_unguarded));
    if (status.powers_off) findings.push_back(shuts_down(placement::shutdown_powers_off));
    if (status.is_hurried) findings.push_back(shuts_down(placement::shutdown_is_hurried));
    const auto own = std::ranges::find(hosts, self, &placement::Host::member);
    if (own == hosts.end()) return findings;
    const bool is_in_doubt =
        state.armed == Armed::yes && own->quorum == placement::QuorumOutlook::doubtful;
    // A reboot that has just begun has no outlook yet.
    if (!status.powers_off && (!own->is_leaving || is_in_doubt))
        findings.push_back(shuts_down(placement::shutdown_is_postponed));
    if (own->is_leaving && own->quorum == placement::QuorumOutlook::ends) {
        const bool has_time = status.powers_off || !status.is_hurried;
        const bool waits = has_time && awaits_disks(state, hosts, status);
        if (waits && status.powers_off)
            findings.push_back(shuts_down(placement::shutdown_keeps_leases));
        if (waits && !status.powers_off)
            findings.front().number = placement::shutdown_awaits_disks;
        else
            findings.push_back({placement::Finding::Kind::ends_quorum});
    }
    if (status.powers_off)
        std::ranges::move(ended_storages(state, hosts, *own, status), std::back_inserter(findings));
    return findings;
}

void add_shutdowns(const ClusterState& state, const placement::Hosts& hosts,
                   wire::DesiredState& desired) {
    const std::map<VmUuid, MemberId> going_down = placement::vms_going_down(state, hosts);
    for (wire::DesiredVm& one : desired.vms) {
        const GuardedVm& vm = *state.vms.vm(one.uuid);
        const placement::Host* host = host_of_guest(state, hosts, vm);
        one.start_order = platform_order(vm);
        one.starts_after = service_options(vm.settings).after;
        one.goes_down = going_down.contains(vm.uuid);
        one.is_departing =
            host != nullptr &&
            (one.goes_down || (host->resources.evacuates &&
                               !says_of_shutdown(*host, placement::shutdown_is_postponed)));
        if (one.goes_down && host != nullptr && desired.announcement.empty())
            desired.announcement = placement::announcement_of(
                state, *std::ranges::find(hosts, going_down.at(vm.uuid), &placement::Host::member));
    }
    add_requested_stops(state, hosts, desired);
    desired.is_undecided = placement::is_undecided(state, hosts, desired.member);
    desired.awaits_disks = std::ranges::any_of(hosts, [&](const placement::Host& host) {
        return host.member == desired.member &&
               says_of_shutdown(host, placement::shutdown_keeps_leases);
    });
    desired.vote_needed = std::ranges::any_of(hosts, [&](const placement::Host& host) {
        if (host.member == desired.member) return may_end_leases(state, host);
        return host.age <= placement::report_age_max &&
               says_of_shutdown(host, placement::shutdown_stops_unguarded) &&
               !says_of_shutdown(host, placement::shutdown_is_postponed);
    });
}

void mark_ended_guests(const ClusterState& state, const VmView& view, Instant now,
                       wire::DesiredState& desired) {
    for (wire::DesiredVm& one : desired.vms) {
        const GuardedVm* vm = one.is_departing ? state.vms.vm(one.uuid) : nullptr;
        // The guest of a VM that moves may live on at its destination.
        if (vm == nullptr || !vm->owner || vm->destination != no_member_id) continue;
        const wire::VmStatus* seen = view.vm(vm->owner->member, vm->uuid, now);
        if (seen != nullptr && seen->epoch == vm->epoch && seen->state == wire::VmState::gone)
            one.is_departing = false;
    }
}

std::optional<placement::HypervisorStatus> witness_report(const ClusterState& state, MemberId self,
                                                          const placement::Hosts& hosts,
                                                          const WitnessShutdown& shutdown) {
    if (state.armed == Armed::no || state.vms.list.empty()) return std::nullopt;
    // Within that second it learns of a host that shuts down at the same moment.
    Duration stay =
        placement::is_undecided(state, hosts, self) ? witness_stay_max : std::chrono::seconds(1);
    Duration all_times = shutdown.is_reboot ? witness_wait_max : wire::undecided_time_max;
    bool has_guest = false;
    std::map<MemberId, int> unreleased;
    for (const auto& [uuid, announcer] : placement::vms_going_down(state, hosts)) {
        const GuardedVm& vm = *state.vms.vm(uuid);
        if (vm.target_role == TargetRole::running || vm.owner) all_times += shutdown_time(vm);
        // An owner counts a guest that has ended as `starting`, until its release is committed.
        const placement::Host* host = host_of_guest(state, hosts, vm);
        if (host != nullptr && ++unreleased[host->member] > host->resources.starting)
            has_guest = true;
    }
    if (has_guest) stay = std::min(all_times, witness_stay_max);
    if (shutdown.elapsed >= stay) return std::nullopt;
    const wire::GuardStatus status{.shuts_down = true,
                                   .powers_off = !shutdown.is_reboot,
                                   .is_hurried = shutdown.elapsed >= witness_wait_max};
    return placement::HypervisorStatus{.findings = shutdown_findings(state, self, hosts, status)};
}

}  // namespace inquest::guests
