#include "heartbeat/guests/service_report.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/guests/lock_waits.hpp"
#include "heartbeat/guests/needed_members.hpp"
#include "heartbeat/guests/shutdown_report.hpp"
#include "heartbeat/guests/start_progress.hpp"
#include "heartbeat/guests/vlan_evidence.hpp"
#include "heartbeat/placement/plans.hpp"
#include "heartbeat/wire/bytes/sanitize.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

namespace inquest::guests {
namespace {

using Fact = placement::Finding::Kind;

/// Collects the VMs of equal findings.
class FactList {
 public:
    void add(Fact kind, const VmUuid& vm, std::string text = "", std::uint32_t number = 0) {
        vms_[{kind, std::move(text), number}].insert(vm);
    }

    void add_fault(Fact kind, const VmUuid& vm, const std::string& subject,
                   const std::string& why) {
        const std::string name = wire::sanitize(subject, wire::storage_name_bytes_max);
        add(kind, vm, wire::sanitize(name + " (" + why + ")", placement::finding_text_bytes_max),
            static_cast<std::uint32_t>(name.size()));
    }

    placement::Findings findings() const {
        placement::Findings all;
        for (const auto& [fact, vms] : vms_) {
            std::size_t count = 0;
            for (const VmUuid& vm : vms) {
                if (count++ % placement::finding_vms_max == 0)
                    all.push_back({std::get<0>(fact), std::get<1>(fact), std::get<2>(fact)});
                all.back().vms.push_back(vm);
            }
        }
        return all;
    }

 private:
    std::map<std::tuple<Fact, std::string, std::uint32_t>, std::set<VmUuid>> vms_;
};

/// The VMs about which their owner, another node, reports one of these kinds.
std::set<VmUuid> reported_by_owners(const ClusterState& state, MemberId self,
                                    const placement::Hosts& hosts, const std::set<Fact>& kinds) {
    std::set<VmUuid> all;
    for (const placement::Host& host : hosts) {
        if (host.member == self || !host.is_heard() || !host.findings) continue;
        for (const placement::Finding& finding : *host.findings) {
            if (!kinds.contains(finding.kind)) continue;
            for (const VmUuid& uuid : finding.vms) {
                const GuardedVm* vm = state.vms.vm(uuid);
                if (vm != nullptr && vm->owner && vm->owner->member == host.member)
                    all.insert(uuid);
            }
        }
    }
    return all;
}

/// A storage that holds the writes of all nodes is no fault of this one.
bool do_others_write(const wire::DiskFault& fault, const placement::Hosts& hosts) {
    std::set<std::string> unproven(fault.unwritten.begin(), fault.unwritten.end());
    for (const placement::Host& host : hosts) {
        if (!host.is_heard() || !host.findings) continue;
        for (const placement::Finding& finding : *host.findings) {
            if (finding.kind == Fact::storage_readable &&
                std::ranges::count(finding.vms, fault.vm) > 0)
                unproven.erase(finding.text);
        }
    }
    return unproven.empty();
}

void add_storage_facts(const ServiceFacts& facts, FactList& list) {
    using State = wire::DiskFault::State;
    for (const wire::DiskFault& fault : facts.status.disk_faults) {
        const State state = do_others_write(fault, facts.hosts) ? fault.state : State::doubtful;
        list.add_fault(state == State::doubtful ? Fact::storage_doubtful
                       : state == State::failed ? Fact::storage_failed
                                                : Fact::storage_hung,
                       fault.vm, fault.storage, fault.why);
    }
    for (const VmUuid& vm : facts.status.readable) {
        list.add(Fact::storage_readable, vm);
        for (const std::string& name : facts.status.written)
            list.add(Fact::storage_readable, vm, name);
    }
}

void add_unreadable_disks(const ServiceFacts& facts, FactList& list) {
    for (const wire::DiskFault& fault : facts.status.unreadable) {
        list.add_fault(Fact::storage_doubtful, fault.vm, fault.storage, fault.why);
        if (fault.state != wire::DiskFault::State::doubtful)
            list.add_fault(Fact::storage_unreadable, fault.vm, fault.storage, fault.why);
    }
}

/// The VMs of which every card is known to lead nowhere.
std::set<VmUuid> unreachable_vms(const wire::Preflight& preflight, const Uplinks& uplinks) {
    std::set<VmUuid> all, reached;
    for (const wire::GuestLink& link : preflight.links)
        (link.are_all_listed && uplinks.of(link).is_closed ? all : reached).insert(link.vm);
    std::erase_if(all, [&](const VmUuid& vm) { return reached.contains(vm); });
    return all;
}

void add_uplink_facts(const ClusterState& state, MemberId self, const ServiceFacts& facts,
                      FactList& list) {
    if (facts.preflight == nullptr || facts.preflight->links.empty()) return;
    const std::set<VmUuid> asked = reported_by_owners(state, self, facts.hosts, {Fact::no_uplink});
    for (const wire::GuestLink& link : facts.preflight->links) {
        const Uplink uplink = facts.uplinks.of(link);
        if (uplink.state == Uplink::State::lost)
            list.add_fault(Fact::no_uplink, link.vm, link_label(link), uplink.why);
        else if (state.level >= 5 && facts.uplinks.is_failing(link))
            list.add(Fact::uplink_doubtful, link.vm);
        else if (state.level >= 5 && facts.uplinks.is_unproven(link))
            list.add(Fact::uplink_unproven, link.vm);
        if (uplink.state == Uplink::State::good && asked.contains(link.vm))
            list.add(Fact::has_uplink, link.vm, link_label(link));
    }
    const std::set<VmUuid> unreachable = unreachable_vms(*facts.preflight, facts.uplinks);
    for (const wire::VmStatus& vm : facts.status.vms) {
        if (vm.state == wire::VmState::running && unreachable.contains(vm.uuid))
            list.add(Fact::unreachable, vm.uuid);
    }
}

void add_heard_probes(const ServiceFacts& facts, placement::Findings& findings) {
    if (facts.preflight == nullptr) return;
    std::set<std::string> labels;
    for (const wire::GuestLink& link : facts.preflight->links) {
        if (facts.uplinks.of(link).hears_probes) labels.insert(link_label(link));
    }
    for (const std::string& label : labels) findings.push_back(hears_probes_finding(label));
}

/// True if a lock refuses the VM's start, and is not one that expires after a failover.
bool stays_locked(const wire::VmStatus& vm, const ServiceFacts& facts) {
    constexpr Duration lock_patience = std::chrono::seconds(20);
    if (vm.reason != wire::VmReason::disk_locked || facts.preflight == nullptr) return false;
    const auto service = std::ranges::find(facts.status.services, vm.uuid, &wire::VmService::uuid);
    if (service == facts.status.services.end()) return false;
    const Duration wait = lock_wait_of(*facts.preflight, vm.uuid).value_or(Duration());
    const Duration expiry = wait == wire::LockWait::until_boot ? Duration() : wait;
    // An NFS server may need two leases.
    return (facts.now - service->owned_since - lock_patience) / 2 >= expiry;
}

void add_order_facts(const ClusterState& state, const ServiceFacts& facts, FactList& list) {
    for (const wire::VmStatus& vm : facts.status.vms) {
        if (stays_locked(vm, facts)) list.add(Fact::backing_off, vm.uuid, "it is locked");
    }
    for (const auto& [vm, progress] : seen_progress(state.vms, facts.status, facts.now)) {
        list.add(Fact::is_running, vm, "", progress.seconds);
        if (progress.is_healthy) list.add(Fact::is_healthy, vm);
    }
}

void add_guest_facts(const ServiceFacts& facts, FactList& list) {
    for (const wire::VmService& vm : facts.status.services) {
        if (vm.awaits_start_turn) list.add(Fact::awaits_start_turn, vm.uuid);
        if (vm.has_job) list.add(Fact::has_job, vm.uuid);
    }
}

void add_starts(const ServiceFacts& facts, placement::HypervisorStatus& report) {
    using State = wire::VmState;
    const std::vector<wire::VmService>& services = facts.status.services;
    for (const wire::VmStatus& vm : facts.status.vms) {
        if (vm.epoch == 0 || vm.state == State::running) continue;
        const auto service = std::ranges::find(services, vm.uuid, &wire::VmService::uuid);
        const bool is_young =
            service != services.end() && facts.now - service->owned_since < priority_wait_max;
        if (is_young && vm.state == State::starting)
            report.launching.push_back(vm.uuid);
        else if (!is_young || vm.state != State::absent)
            report.stalled.push_back(vm.uuid);
    }
}

}  // namespace

void add_service_report(const ClusterState& state, MemberId self, const ServiceFacts& facts,
                        placement::HypervisorStatus& report) {
    report.unguarded_vms = facts.status.unguarded_vms;
    add_starts(facts, report);
    FactList list;
    add_storage_facts(facts, list);
    add_unreadable_disks(facts, list);
    add_uplink_facts(state, self, facts, list);
    add_order_facts(state, facts, list);
    if (state.level >= 5) add_guest_facts(facts, list);
    // A report that is cut short must lose the evidence for a fence before the objections to it.
    placement::Findings findings = needed_members(state, facts.hosts, facts.status.quorums);
    std::ranges::move(list.findings(), std::back_inserter(findings));
    add_heard_probes(facts, findings);
    const placement::Findings announced = shutdown_findings(state, self, facts.hosts, facts.status);
    findings.insert(findings.begin(), announced.begin(), announced.end());
    for (placement::Finding& finding : findings) {
        if (report.findings.size() < placement::findings_max)
            report.findings.push_back(std::move(finding));
    }
}

std::set<VmUuid> doubted_vms(const ClusterState& state, MemberId self,
                             const placement::Hosts& hosts) {
    std::set<VmUuid> doubted = reported_by_owners(
        state, self, hosts, {Fact::storage_doubtful, Fact::storage_failed, Fact::storage_hung});
    for (const placement::Host& host : hosts) {
        if (!host.is_stranded) continue;
        for (const GuardedVm* vm : placement::vms_of(state, host.member)) doubted.insert(vm->uuid);
    }
    return doubted;
}

void mark_lost_uplinks(const wire::Preflight& preflight, const Uplinks& uplinks,
                       wire::DesiredState& desired) {
    std::set<VmUuid> cut_off;
    for (const wire::GuestLink& link : preflight.links) {
        if (uplinks.of(link).state == Uplink::State::lost) cut_off.insert(link.vm);
    }
    const std::set<VmUuid> unreachable = unreachable_vms(preflight, uplinks);
    for (wire::DesiredVm& vm : desired.vms) {
        vm.lacks_uplink |= cut_off.contains(vm.uuid);
        if (vm.move.request.cause == MoveCause::network && !unreachable.contains(vm.uuid))
            vm.move.request.is_live_only = true;
    }
}

}  // namespace inquest::guests
