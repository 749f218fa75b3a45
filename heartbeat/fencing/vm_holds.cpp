#include "heartbeat/fencing/vm_holds.hpp"

#include "heartbeat/wire/bytes/sanitize.hpp"

#include <algorithm>
#include <map>
#include <vector>

namespace inquest::fencing {

std::string node_hold(const Unfencing& access, const ClusterState& state) {
    const auto is_held = [&](const GuardedVm& vm) { return access.hold_on(vm).has_value(); };
    return std::ranges::all_of(state.vms.list, is_held) ? access.error() : "";
}

void report_holds(const Unfencing& access, const ClusterState& state,
                  placement::HypervisorStatus& report) {
    if (access.has_access()) return;
    std::map<std::string, placement::Findings> causes;
    for (const GuardedVm& vm : state.vms.list) {
        const auto hold = access.hold_on(vm);
        if (!hold || std::ranges::count(report.running, vm.uuid) > 0) continue;
        placement::Findings& parts = causes[hold->why];
        if (parts.empty() || parts.back().vms.size() == placement::finding_vms_max)
            parts.push_back({placement::Finding::Kind::no_answer,
                             wire::sanitize(hold->why, placement::finding_text_bytes_max)});
        parts.back().vms.push_back(vm.uuid);
    }
    placement::Findings& all = report.findings;
    for (const auto& [why, parts] : causes) all.insert(all.begin(), parts.begin(), parts.end());
    all.resize(std::min(all.size(), placement::findings_max));
}

void bar_held_starts(const Unfencing& access, const ClusterState& state,
                     wire::DesiredState& desired) {
    if (access.has_access()) return;
    for (wire::DesiredVm& one : desired.vms) {
        const GuardedVm* vm = state.vms.vm(one.uuid);
        const auto hold = vm == nullptr ? std::nullopt : access.hold_on(*vm);
        if (hold && hold->bars_start) one.is_allowed = false;
    }
}

}  // namespace inquest::fencing
