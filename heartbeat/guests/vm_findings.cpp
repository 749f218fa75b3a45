#include "heartbeat/guests/vm_findings.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/guests/desired_state.hpp"
#include "heartbeat/guests/storage_watch.hpp"
#include "heartbeat/guests/vm_view.hpp"
#include "vmguard/domain/back_end.hpp"
#include "vmguard/domain/extra_disks.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

namespace inquest::guests {
namespace {

using Remark = wire::VmRemark::What;

const domain::Remedies& remedies_for(const GuardedVm& vm) {
    return domain::back_end_of(vm.settings.definition.text()).remedies;
}

VmFinding of_drift(const ClusterState& state, const GuardedVm& vm) {
    const std::string node = name_of(state, vm.drift.member);
    if (vm.drift.what == VmDrift::What::unreachable)
        return {"unreachable", node,
                fmt::format("only {} reaches its disks ({}), so it cannot fail over", node,
                            vm.drift.about),
                fmt::format("move them to shared storage: {}", remedies_for(vm).move_disks)};
    const bool is_left = !is_owned(state, vm);
    if (vm.drift.what == VmDrift::What::unwatched)
        return {"changing", node,
                fmt::format("no guard watches its disks on {}, so they may have changed", node),
                is_left ? "bring that node back, or see docs/reference/vms.md for --from-agreed"
                        : "start inquest-guardd there; no other node starts the VM until then",
                is_left};
    return {"changing", node,
            fmt::format("its disks are changing on {} ({})", node, vm.drift.about),
            is_left ? "bring that node back, or see docs/reference/vms.md for --from-agreed"
                    : "wait for the change to finish; no other node starts the VM until then",
            is_left};
}

VmFinding of_remark(const GuardedVm& vm, const std::string& node, const wire::VmRemark& remark) {
    const std::string& about = remark.about;
    switch (remark.what) {
        case Remark::second_writer:
            return {"second-writer", node, fmt::format("on {} {}", node, about),
                    "detach the disk from that domain now, then check the file systems on it"};
        case Remark::edited:
            return {"edited", node, fmt::format("it was edited on {}, and starts there next", node),
                    fmt::format("`inquest vm guard {}` there commits the edit now",
                                shell_name(vm.name)),
                    false};
        case Remark::stray_edit:
            return {"stray-edit", node,
                    fmt::format(
                        "its definition on {} has a change that the cluster has not adopted", node),
                    fmt::format(
                        "edit it where it runs; {2} on {1} drops the change, and `inquest "
                        "vm guard {0}` there adopts it while the VM is stopped",
                        shell_name(vm.name), node,
                        fmt::format(fmt::runtime(remedies_for(vm).drop_edit), shell_name(vm.name))),
                    false};
        case Remark::not_agreed:
            return {"not-agreed", node,
                    fmt::format("it has changed on {}{}, and the cluster has not agreed on that",
                                node, about.empty() ? "" : " (" + about + ")"),
                    fmt::format("run `inquest vm guard {}` on {}", shell_name(vm.name), node)};
        case Remark::live_only:
            return {"live-only", node,
                    fmt::format("it runs with {}, which its next start lacks", about),
                    fmt::format("{}, to make it permanent", remedies_for(vm).keep_live_change),
                    false};
        case Remark::cached:
            return {"cached", node,
                    fmt::format("{} caches the writes to {}, and may write them after a failover",
                                node, about),
                    fmt::format("{}, or restart the VM", remedies_for(vm).bypass_cache)};
        case Remark::misplaced:
            return {"misplaced", node,
                    fmt::format("it runs on {}, and its file is in the folder of {}", node, about),
                    fmt::format("after a start without quorum it follows by itself; otherwise move "
                                "{}.conf to /etc/pve/nodes/{}/qemu-server",
                                vm.name, node)};
        case Remark::no_hook:
            return {"no-hook", node, fmt::format("{} would not refuse a second start of it", node),
                    about};
        case Remark::firmware:
            return {"firmware", node,
                    "another node would start it without its NVRAM, TPM state or console password",
                    about};
        case Remark::silent_qemu:
            return {"qemu-silent", node, fmt::format("its QEMU on {} does not answer", node),
                    about};
        case Remark::unhealthy:
            return {"unhealthy", node, about,
                    service_options(vm.settings).after.empty()
                        ? "look at the guest's console"
                        : "check the VMs of its --after, then look at the guest's console"};
        case Remark::unchecked:
            return {"unhealthy", node, about,
                    fmt::format("fix that on {}, or change --health", node)};
        case Remark::full_pool:
            return {"storage-full", node, about,
                    "free space in that pool, raise its quota or add OSDs (see `ceph df detail`); "
                    "the VM then goes on by itself"};
        case Remark::snapshots:
            return {"snapshots", node,
                    fmt::format("only {} has the metadata of its snapshots", node),
                    "revert and delete them there, or copy the metadata: see docs/reference/vms.md",
                    false};
    }
    return {};
}

/// Two VMs of a group can share a node if both were guarded there, or if a migration ended there.
std::optional<VmFinding> of_group(const ClusterState& state, const GuardedVm& vm) {
    if (vm.settings.group.empty()) return std::nullopt;
    const auto mate = std::ranges::find_if(state.vms.list, [&](const GuardedVm& other) {
        return other.owner && other.owner->member == vm.owner->member && &other != &vm &&
               other.settings.group == vm.settings.group && is_owned(state, other);
    });
    if (mate == state.vms.list.end()) return std::nullopt;
    const std::string node = name_of(state, vm.owner->member);
    return VmFinding{"group", node,
                     fmt::format("it shares {} with {}, which is in group {} too", node, mate->name,
                                 vm.settings.group),
                     "move one of them with `inquest vm move`"};
}

VmFinding of_wrong_node(const ClusterState& state, const GuardedVm& vm) {
    const std::string node = name_of(state, vm.owner->member);
    return {"outside-nodes", node, fmt::format("it runs on {}, which its --nodes leave out", node),
            "move it with `inquest vm move`; its next start is on an allowed node", false};
}

/// Without agreed disks no node detects a wrong file under the same name, and storage fencing
/// cannot free the VM. A VM that was guarded at level 0 gets them when it runs.
std::optional<VmFinding> of_unknown_disks(const ClusterState& state, const GuardedVm& vm) {
    if (!vm.settings.disks.empty()) return std::nullopt;
    const std::string_view definition = vm.settings.definition.text();
    const std::vector<domain::Disk> disks = domain::back_end_of(definition).disks_of(definition);
    if (std::ranges::none_of(disks, &domain::Disk::is_written)) return std::nullopt;
    return VmFinding{
        "disks-unknown", vm.owner ? name_of(state, vm.owner->member) : "",
        "its disks are not identified, so a node could start it from other files of the same names",
        fmt::format("run `inquest vm guard {}` on a node that reaches all of them",
                    shell_name(vm.name)),
        false};
}

/// The findings that need no parsing of the definition. They are computed every second.
std::vector<VmFinding> quick_findings(const ClusterState& state, const VmView& view,
                                      const GuardedVm& vm, Instant now) {
    std::vector<VmFinding> findings;
    const bool owned = is_owned(state, vm);
    for (const auto& [member, remark] : view.remarks(vm.uuid, now)) {
        // The file belongs with the owner, not with a fenced node's copy that is about to end.
        if (remark.what == Remark::misplaced && (!owned || vm.owner->member != member)) continue;
        if (remark.what != Remark::edited || !owned)
            findings.push_back(of_remark(vm, name_of(state, member), remark));
    }
    const wire::VmStatus* seen = owned ? view.vm(vm.owner->member, vm.uuid, now) : nullptr;
    if (seen != nullptr && seen->is_storage_full &&
        std::ranges::count(findings, std::string_view("storage-full"), &VmFinding::kind) == 0)
        findings.push_back({"storage-full", name_of(state, vm.owner->member),
                            "it is paused, because its storage is full: disk " + seen->storage,
                            full_storage_remedy});
    if (vm.drift.what != VmDrift::What::none) findings.push_back(of_drift(state, vm));
    if (auto shared = owned ? of_group(state, vm) : std::nullopt)
        findings.push_back(std::move(*shared));
    if (owned && !is_allowed_on(vm, vm.owner->member)) findings.push_back(of_wrong_node(state, vm));
    if (owned && vm.settings.on_isolation == OnIsolation::keep_running &&
        when_isolated(state, vm) == wire::WhenIsolated::stop) {
        const std::string node = name_of(state, vm.owner->member);
        findings.push_back(
            {"keep-running", node,
             fmt::format("keep-running acts as stop: a fencing level of {} cuts no power", node),
             "give each level a device that switches power, or guard it with `--on-isolation "
             "stop`"});
    }
    return findings;
}

}  // namespace

std::vector<VmFinding> findings_of(const ClusterState& state, const VmView& view,
                                   const GuardedVm& vm, Instant now) {
    std::vector<VmFinding> findings = quick_findings(state, view, vm, now);
    if (auto finding = of_unknown_disks(state, vm)) findings.push_back(std::move(*finding));
    if (std::ranges::any_of(vm.settings.disks, domain::is_uncovered))
        findings.push_back({"uncovered", vm.owner ? name_of(state, vm.owner->member) : "",
                            "it writes a folder or other storage that no storage cut covers",
                            domain::uncovered_remedy, false});
    return findings;
}

std::vector<FindingWatch::Change> FindingWatch::update_from(const ClusterState& state,
                                                            const VmView& view, Instant now) {
    std::vector<Change> changes;
    std::set<Key> ended = std::exchange(standing_, {});
    for (const GuardedVm& vm : state.vms.list) {
        for (const VmFinding& finding : quick_findings(state, view, vm, now)) {
            if (!finding.alerts) continue;
            const Key key{vm.name, finding.node, finding.kind};
            standing_.insert(key);
            if (ended.erase(key) == 0)
                changes.push_back(
                    {vm.name, finding.node, finding.kind,
                     fmt::format("{}: {}: {}", vm.name, finding.what, finding.remedy)});
        }
    }
    for (const auto& [vm, node, kind] : ended) changes.push_back({vm, node, kind, ""});
    return changes;
}

}  // namespace inquest::guests
