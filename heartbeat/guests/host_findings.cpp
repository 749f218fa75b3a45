#include "heartbeat/guests/host_findings.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "vmguard/domain/back_end.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

namespace inquest::guests {
namespace {

using What = wire::VmFault::What;

/// True if the node lacks something, which matters only where the VM may run. The other faults harm
/// a VM wherever it runs.
bool is_lacking(What what) {
    switch (what) {
        case What::no_network:
        case What::idle_network:
        case What::no_link:
        case What::no_file:
        case What::own_disk:
        case What::no_volume:
        case What::no_secret:
        case What::other_disk:
        case What::no_medium:
        case What::no_device:
        case What::host_device:
        case What::own_path:
        case What::no_firmware_state:
        case What::uncovered:
        case What::full_pool:
        case What::unfit:
        case What::unusable:
        case What::no_answer:
        case What::backing_off:
        case What::start_only:
        case What::no_machine:
        case What::no_processor: return true;
        case What::starts_itself:
        case What::outlives_shutdown:
        case What::ends_with_reboot:
        case What::restarts_uncounted:
        case What::needs_restart:
        case What::stays_crashed: break;
    }
    return false;
}

/// Names only the first few: the remedy is the same for all.
std::string listed(std::vector<std::string> names) {
    constexpr std::size_t named_max = 4;
    const std::size_t others = names.size() > named_max ? names.size() - named_max + 1 : 0;
    if (others > 0) names.resize(named_max - 1);
    const std::string list = fmt::format("{}", fmt::join(names, ", "));
    return others == 0 ? list : fmt::format("{} and {} more", list, others);
}

api::Check host_warning(std::string what, std::string remedy, const char* code = "") {
    return {host_check_name, api::Check::warning, std::move(what), std::move(remedy), code};
}

api::Check finding(const domain::BackEnd& back_end, const wire::VmFault& fault,
                   const std::string& vms) {
    const std::string& about = fault.about;
    const auto cannot = [&](const std::string& why, std::string remedy) {
        return host_warning(fmt::format("{} cannot run here: {}", vms, why), std::move(remedy),
                            "vm-no-failover");
    };
    const auto harmed = [&](const std::string& why) {
        return host_warning(
            fmt::format("{}: {}", vms, why),
            fmt::format("correct that with {} on the node that runs it", back_end.remedies.edit));
    };
    switch (fault.what) {
        case What::no_network:
            return cannot(fmt::format("{} has no network {} on this node", back_end.name, about),
                          fmt::format("define it here as on the other nodes: {}",
                                      back_end.remedies.define_network));
        case What::idle_network:
            return cannot(
                fmt::format("the network {} is not started", about),
                fmt::format(fmt::runtime(back_end.remedies.start_network), shell_name(about)));
        case What::no_link:
            return cannot(fmt::format("this node has no bridge or interface {}", about),
                          "set it up here under the same name as on the other nodes");
        case What::no_file:
            return cannot(fmt::format("{} is missing on this node", about),
                          "connect the storage that the other nodes have; a copy of a disk would "
                          "not be used");
        case What::own_disk:
            return cannot(
                fmt::format("{} is on this node's local storage", about),
                "mount the shared storage there; until then the path refers to a different disk");
        case What::no_volume:
            return cannot(
                fmt::format("{} finds no volume {} on this node", back_end.name, about),
                fmt::format("define and start its pool here: {}", back_end.remedies.define_pool));
        case What::no_secret:
            return cannot(fmt::format("{} lacks the secret {}, which opens its storage",
                                      back_end.name, about),
                          fmt::format("define it here and set its value: {}",
                                      back_end.remedies.define_secret));
        case What::no_machine: return cannot(about, "install the QEMU that the other nodes have");
        case What::no_processor:
            return cannot(about, fmt::format("choose a CPU model that all nodes have ({}), or name "
                                             "the nodes that have it: `--nodes`",
                                             back_end.remedies.choose_processor));
        case What::unusable:
        case What::no_answer: return cannot(about, fault.remedy);
        case What::backing_off:
        case What::needs_restart: break;
        case What::start_only:
            return host_warning(fmt::format("{} cannot start here: {}", vms, about), fault.remedy,
                                "vm-no-failover");
        case What::unfit: return host_warning(vms + ": " + about, fault.remedy);
        case What::uncovered: return host_warning(vms + ": " + about, "", "storage-uncovered");
        case What::full_pool:
            return host_warning(vms + ": " + about, fault.remedy, "vm-storage-full");
        case What::other_disk:
            if (!fault.remedy.empty()) return cannot(about, fault.remedy);
            return cannot(fmt::format("{} is another disk on this node than the agreed one", about),
                          "name the disk by /dev/disk/by-id; if it was replaced, run `inquest vm "
                          "guard` again");
        case What::no_medium:
            return host_warning(
                fmt::format("{} would start here with an empty drive: {} is missing", vms, about),
                "put the image on shared storage, or eject it");
        case What::no_device:
            return cannot(fmt::format("this node has no {}", about),
                          "name the nodes that have it: `inquest vm guard --nodes`");
        case What::host_device:
            return host_warning(
                fmt::format("{} would use this node's {}, which may be a different device", vms,
                            about),
                "name the nodes that have an identical device: `inquest vm guard --nodes`");
        case What::own_path:
            return host_warning(
                fmt::format(
                    "{}: {} is a local directory, whose files differ from those on other nodes",
                    vms, about),
                "mount shared storage there on each node");
        case What::no_firmware_state:
            return host_warning(
                fmt::format("{}: this node finds no shared copy of its {} state, which a "
                            "failover would lose",
                            vms, about),
                fmt::format("{}, and run the VM where it ran last",
                            back_end.remedies.share_firmware_state));
        case What::starts_itself:
            return host_warning(
                fmt::format("{}: {} would autostart it at boot", vms, back_end.name),
                fmt::format("{}: the cluster starts it", back_end.remedies.disable_autostart));
        case What::outlives_shutdown:
            return harmed(fmt::format(
                "{} makes {} restart it after every shutdown, so only a forced power-off stops it",
                about, back_end.name));
        case What::ends_with_reboot:
            return harmed(about + " stops it whenever it reboots, which counts as a failure");
        case What::restarts_uncounted:
            return harmed(
                fmt::format("{} makes {} restart it after a crash, bypassing --max-restarts", about,
                            back_end.name));
        case What::stays_crashed:
            return harmed(about +
                          " preserves a crashed guest for inspection, but the cluster restarts it: "
                          "coredump-destroy keeps its memory");
    }
    return {};
}

}  // namespace

api::Checks host_findings(const wire::Preflight& preflight, const ClusterState& state,
                          MemberId self) {
    struct Affected {
        const domain::BackEnd* back_end = nullptr;
        std::vector<std::string> vms;
    };
    std::map<wire::VmFault, Affected> causes;
    const bool cuts_storage =
        std::ranges::count(state.devices, FenceProof::storage, &FenceDevice::proves) > 0;
    for (const wire::VmFault& fault : preflight.faults) {
        const GuardedVm* vm = state.vms.vm(fault.vm);
        if (vm == nullptr || (is_lacking(fault.what) && !is_allowed_on(*vm, self))) continue;
        // The failure of a start is named below, and a move asks before it restarts a VM.
        if (fault.what == What::backing_off || fault.what == What::needs_restart) continue;
        // A user who restricts the VM to named nodes has checked their devices.
        if (fault.what == What::host_device && !vm->settings.allowed.empty()) continue;
        if (!cuts_storage && fault.what == What::uncovered) continue;
        Affected& affected = causes[{fault.what, fault.about, VmUuid{}, fault.remedy}];
        affected.back_end = &domain::back_end_of(vm->settings.definition.text());
        affected.vms.push_back(vm->name);
    }
    api::Checks findings;
    for (const auto& [cause, affected] : causes)
        findings.push_back(finding(*affected.back_end, cause, listed(affected.vms)));
    for (const GuardedVm& vm : state.vms.list) {
        const auto failed =
            std::find_if(vm.failures.rbegin(), vm.failures.rend(), [&](const VmFailure& one) {
                return one.member == self && is_failed_start(one.what) && !one.why.empty();
            });
        const bool has_it = vm.owner && vm.owner->member == self;
        if (failed == vm.failures.rend() || has_it) continue;
        // A missing resource counts only while the node backs off from the VM. After that the
        // examination reports it.
        const bool rests = std::ranges::any_of(preflight.faults, [&](const wire::VmFault& fault) {
            return fault.vm == vm.uuid && fault.what == What::backing_off;
        });
        if (failed->uses_restart || rests)
            findings.push_back(host_warning(
                fmt::format("{} did not start here: {}", vm.name, failed->why),
                failed->uses_restart
                    ? fmt::format("fix that, then run `inquest vm start {}`", shell_name(vm.name))
                    : "fix that; the cluster tries again by itself"));
    }
    return findings;
}

}  // namespace inquest::guests
