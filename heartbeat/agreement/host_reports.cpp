#include "heartbeat/agreement/host_reports.hpp"

#include "heartbeat/core/settings/digest.hpp"

#include <algorithm>
#include <utility>

namespace inquest::agreement {
namespace {

/// A lack that comes and goes makes its VM wait only once in this time.
constexpr Duration lack_remembered = placement::last_node_wait + placement::report_age_max;

using Lacks = std::set<std::pair<VmUuid, placement::Finding::Kind>>;

Lacks lacks_in(const placement::Findings* findings) {
    Lacks all;
    if (findings == nullptr) return all;
    for (const placement::Finding& finding : *findings) {
        if (!placement::is_lack(finding.kind)) continue;
        for (const VmUuid& vm : finding.vms) all.emplace(vm, finding.kind);
    }
    return all;
}

bool announces_shutdown(const placement::Findings* findings) {
    using placement::Finding;
    return findings != nullptr &&
           std::ranges::count(*findings, Finding::Kind::shuts_down, &Finding::kind) > 0;
}

}  // namespace

std::uint64_t digest_of_findings(const placement::Findings& findings) {
    Digest digest;
    for (const placement::Finding& finding : findings) {
        digest.add(static_cast<std::uint64_t>(finding.kind));
        digest.add(finding.text);
        digest.add(finding.number);
        for (const VmUuid& vm : finding.vms) digest.add(std::span<const std::byte>(vm));
    }
    return digest.value();
}

void HostReports::complete(Known& known) {
    if (!known.report || known.report->findings_digest == known.findings_digest) return;
    const ResourceReport& report = *known.report;
    const bool has_all =
        known.arriving_digest == report.findings_digest && known.arriving.size() == report.findings;
    if (report.findings > 0 && !has_all) return;
    const Lacks before = lacks_in(known.findings.get());
    known.findings_digest = report.findings_digest;
    known.findings = report.findings == 0 ? nullptr
                                          : std::make_shared<const placement::Findings>(
                                                known.arriving.begin(), known.arriving.end());
    const Lacks left = lacks_in(known.findings.get());
    for (const auto& lack : before) {
        // The wait begins when this node could get the VM, as after the lift of its storage cut.
        // A missing thing does not keep a VM that is down from being tried here.
        const bool is_blocked = left.contains({lack.first, placement::Finding::Kind::no_answer});
        if (!is_blocked && !left.contains(lack)) known.lacked.try_emplace(lack.first, known.heard);
    }
}

void HostReports::take(MemberId from, const ResourceReport& report, Instant now) {
    Known& known = known_[from];
    // The host may have booted since. Its old announcement would shut guests down if it stood in
    // for a new set that lacks a datagram.
    if (announces_shutdown(known.findings.get()) &&
        report.findings_digest != known.findings_digest &&
        now - known.heard > placement::report_age_max) {
        known.findings = nullptr;
        known.findings_digest = 0;
    }
    const bool is_known_boot = known.heard - known.follows_since >= placement::report_age_max;
    if (!known.report || now - known.heard > placement::report_age_max ||
        (!report.has_coordinator && !is_known_boot))
        known.follows_since = now;
    known.report = report;
    known.heard = now;
    if (report.resources.ready) {
        if (!known.ready || now - *known.ready > placement::report_age_max) known.ready_since = now;
        known.ready = now;
    }
    if (report.has_coordinator) known.had_coordinator = now;
    complete(known);
    std::erase_if(known.lacked,
                  [&](const auto& one) { return now - one.second >= lack_remembered; });
}

void HostReports::take(MemberId from, const FindingReport& report) {
    Known& known = known_[from];
    if (std::exchange(known.arriving_digest, report.digest) != report.digest)
        known.arriving.clear();
    if (known.arriving.size() < placement::findings_max) known.arriving.insert(report.finding);
    complete(known);
}

void HostReports::update_from(const ClusterState& state) {
    std::erase_if(known_, [&](const auto& one) { return state.member(one.first) == nullptr; });
    const auto has_not_crashed = [&](const VmUuid& uuid) {
        const GuardedVm* vm = state.vms.vm(uuid);
        return vm == nullptr || vm->failures.empty() || vm->failures.back().epoch != vm->epoch ||
               vm->failures.back().what != VmFailure::What::crashed;
    };
    for (const AgreedMember& member : state.members) {
        Known& known = known_[member.id];
        if (std::exchange(known.boot, member.incarnation) != member.incarnation) {
            known.owned.clear();
            // A shutdown may have stopped the guests of all hosts. They start as from cold.
            if (known.has_shut_down) {
                for (auto& other : known_) std::erase_if(other.second.owned, has_not_crashed);
            }
        }
        known.has_shut_down = member.departure != Departure::none;
        std::erase_if(known.owned, [&](const VmUuid& vm) { return state.vms.vm(vm) == nullptr; });
    }
    for (const GuardedVm& vm : state.vms.list) {
        const auto owner = vm.owner ? known_.find(vm.owner->member) : known_.end();
        if (owner == known_.end() || owner->second.boot != vm.owner->incarnation) continue;
        // After a failed start its storage may still be coming up.
        if (has_failed_to_start(vm))
            owner->second.owned.erase(vm.uuid);
        else
            owner->second.owned.insert(vm.uuid);
    }
}

placement::Hosts HostReports::hosts(Instant now) const {
    placement::Hosts all;
    for (const auto& [member, known] : known_) {
        if (!known.report) continue;
        all.push_back({.member = member,
                       .resources = known.report->resources,
                       .age = now - known.heard,
                       .findings = known.findings,
                       .since_ready = known.ready ? now - *known.ready : Duration::max(),
                       .ready_for = known.ready ? *known.ready - known.ready_since : Duration()});
        for (const auto& [vm, when] : known.lacked) {
            if (now - when < placement::last_node_wait) all.back().lately_lacking.push_back(vm);
        }
        // A new boot reports for a moment before the ledger has it.
        if (known.heard - known.follows_since >= placement::report_age_max)
            all.back().owned_since_boot.assign(known.owned.begin(), known.owned.end());
    }
    return all;
}

std::optional<Instant> HostReports::coordinator_lost(MemberId member) const {
    const auto known = known_.find(member);
    if (known == known_.end() || !known->second.report || known->second.report->has_coordinator)
        return std::nullopt;
    return known->second.had_coordinator;
}

}  // namespace inquest::agreement
