#include "heartbeat/cli/commands/upgrade_disks.hpp"

#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/evidence/disk_finder.hpp"
#include "vmguard/proxmox/config/assessment.hpp"

#include <fmt/format.h>

#include <optional>

namespace inquest::cli {
namespace {

/// `local:BOOT:MAJOR:MINOR`. A loop device and a volume of DRBD have other evidence.
bool is_nameless_device(const std::string& storage) {
    if (!storage.starts_with("local:")) return false;
    const std::string numbers = storage.substr(storage.find(':', sizeof "local:") + 1);
    return !numbers.starts_with("7:") && !numbers.starts_with("147:");
}

std::optional<domain::Defect> reported_lack(const api::Vm& vm) {
    const std::string remedy = "move it to storage that all nodes share";
    if (std::ranges::any_of(vm.storages, is_nameless_device))
        return domain::Defect{"a disk of it is a device without a worldwide name", remedy};
    for (const api::VmFinding& finding : vm.findings) {
        if (finding.kind == "firmware") return domain::Defect{finding.what, finding.remedy};
        if (finding.kind == "disks-unknown")
            return domain::Defect{"a disk of it is not identified", remedy};
    }
    return std::nullopt;
}

std::optional<domain::Defect> lack_on_proxmox(const proxmox::Survey& cluster, const api::Vm& vm) {
    evidence::DiskFinder finder({}, evidence::examination_patience);
    for (const proxmox::Place& place :
         proxmox::assess(cluster, domain::id_of_uuid(vm.uuid)).places) {
        const domain::FoundDisk disk = place.volume_group.empty()
                                           ? finder.disk(place.source)
                                           : finder.volume_group(place.volume_group);
        if (auto lack = domain::lack_of_proof(disk)) return lack;
    }
    return std::nullopt;
}

}  // namespace

void warn_of_unshared_disks(const Command& command, const api::Status& status) {
    if (status.level >= 5) return;
    const std::vector<api::Vm> vms = ask_or_empty<api::Vms>(command).vms;
    const bool is_proxmox = !vms.empty() && !domain::id_of_uuid(vms.front().uuid).empty();
    const proxmox::Surveyed cluster = is_proxmox ? proxmox::survey_in_time() : proxmox::Survey();
    if (!cluster) say("warning: the disks of the VMs are not checked: " + cluster.error() + "\n");
    for (const api::Vm& vm : vms) {
        auto lack = reported_lack(vm);
        if (!lack && is_proxmox && cluster) lack = lack_on_proxmox(*cluster, vm);
        if (lack)
            say(fmt::format("warning: {} will lose its failover with release 0.6: {}\n", vm.name,
                            lack->line()));
        else if (!is_proxmox &&
                 std::ranges::count(vm.findings, "uncovered", &api::VmFinding::kind) > 0)
            say(
                fmt::format("warning: {} will lose its failover with release 0.6 if it writes a "
                            "local folder or file beside its drives: see `inquest doctor`\n",
                            vm.name));
    }
}

}  // namespace inquest::cli
