#include "vmguard/proxmox/examination.hpp"

#include "heartbeat/wire/local/fault_effect.hpp"
#include "vmguard/domain/extra_disks.hpp"
#include "vmguard/evidence/disk_finder.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/container_group.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/found_disks.hpp"
#include "vmguard/proxmox/guest_links.hpp"
#include "vmguard/proxmox/media.hpp"
#include "vmguard/proxmox/originals.hpp"
#include "vmguard/proxmox/runtime.hpp"
#include "vmguard/proxmox/without_quorum.hpp"
#include "vmguard/rules/disk_terms.hpp"
#include "vmguard/storage/base_images.hpp"
#include "vmguard/storage/disk_read.hpp"
#include "vmguard/storage/identify.hpp"
#include "vmguard/storage/presence.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <net/if.h>
#include <optional>
#include <set>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::proxmox {
namespace {

std::string sole_corosync_address(const Survey& cluster) {
    const auto self = cluster.nodes.find(cluster.self);
    if (self == cluster.nodes.end()) return "";
    std::string address;
    for (const auto& [key, value] : self->second) {
        if (!key.starts_with("ring")) continue;
        if (!address.empty()) return "";
        address = value;
    }
    return address;
}

using What = wire::VmFault::What;

bool is_absent(const std::string& path) {
    return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT;
}

bool is_mounted(const std::string& path) {
    struct statx found {};
    return ::statx(AT_FDCWD, path.c_str(), 0, 0, &found) == 0 &&
           (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;
}

/// Why this node cannot use the storage; nothing if it can.
std::optional<domain::Defect> storage_fault(const Survey& cluster, const std::string& name) {
    if (auto denial = storage_denial(cluster, name)) return denial;
    const std::string mount =
        cluster.storages.contains(name) ? mount_point(cluster.storages.at(name)) : "";
    if (mount.empty() || is_mounted(mount)) return std::nullopt;
    return domain::Defect{"is not mounted at " + mount, "see `pvesm status`"};
}

bool has_page_size(std::uint32_t kib) {
    return !is_absent("/sys/kernel/mm/hugepages/hugepages-" + std::to_string(kib) + "kB");
}

/// 0: the VM uses none.
std::uint32_t huge_page_kib(const std::string& setting, std::uint32_t memory_mib) {
    if (setting.empty()) return 0;
    constexpr std::uint32_t small_kib = 2 * 1024, large_kib = 1024 * 1024;
    const bool fits_large = memory_mib % 1024 == 0 && has_page_size(large_kib);
    return setting == "1024" || (setting == "any" && fits_large) ? large_kib : small_kib;
}

void examine_storage(const Survey& cluster, const Assessment& vm, const VmUuid& uuid,
                     wire::Preflight& preflight) {
    const auto add = [&](What what, const std::string& about, const std::string& remedy = "") {
        preflight.faults.push_back({what, about, uuid, remedy});
    };
    const auto read = [&](const domain::Source& source) {
        if (is_absent(source.path)) return add(What::no_file, source.path);
        if (const auto error = storage::read_error(source))
            add(What::no_answer, source.path + " cannot be read (" + error->message + ")",
                "check its storage on this node");
    };
    for (const std::string& name : vm.storages) {
        if (const auto fault = storage_fault(cluster, name)) {
            add(What::unusable, "the storage " + name + " " + fault->what, fault->remedy);
            continue;
        }
        for (auto [file, end] = vm.image_files.equal_range(name); file != end; ++file)
            read(file->second);
    }
    for (const domain::Disk& disk : vm.summary.disks) {
        const domain::Identity identity = storage::identify(disk.source);
        if (identity.is_known()) preflight.storages.push_back(identity.storage);
        if (!disk.source.path.empty()) read(disk.source);
    }
    for (const domain::Disk& disk : vm.extra_disks) {
        const domain::Identity identity = storage::identify(disk.source);
        if (domain::can_be_cut(disk, identity)) {
            preflight.storages.push_back(identity.storage);
        } else {
            const domain::Defect found = domain::extra_disk_warning(disk, identity);
            preflight.faults.push_back(
                {domain::is_beyond_cuts(disk) ? What::uncovered : What::unfit, found.what, uuid,
                 found.remedy});
        }
    }
}

/// Why this node can start no container, though it can start VMs.
std::optional<domain::Defect> container_obstacle(const Survey& cluster) {
    if (container_groups().empty())
        return domain::Defect{"this node has no control groups of version 2",
                              "boot it with the unified hierarchy"};
    const config::ProxmoxConfig allowed = allowed_here(cluster);
    if (allowed.start_without_quorum && !allowed.lower_expected_votes)
        return container_needs_quorum();
    return std::nullopt;
}

void examine_files(const Survey& cluster, const Keys& settings, const Assessment& vm,
                   const VmUuid& uuid, std::vector<wire::VmFault>& faults) {
    std::vector<domain::HostPath> files = host_files_of(cluster, settings);
    for (const auto& [name, image] : vm.image_files) {
        if (!image.path.ends_with(".qcow2") || storage_denial(cluster, name)) continue;
        const domain::Disk disk{.target = image.path.substr(image.path.rfind('/') + 1),
                                .format = "qcow2",
                                .source = image};
        std::ranges::copy(storage::base_images(disk), std::back_inserter(files));
    }
    for (const domain::HostPath& file : files) {
        if (const auto lack = storage::lack_of(file))
            faults.push_back({lack->fails_start ? What::unusable : What::unfit, lack->defect.what,
                              uuid, lack->defect.remedy});
    }
    for (const Medium& medium : media_of(cluster, settings)) {
        if (is_missing(medium, storage::examination_patience))
            faults.push_back({What::no_medium, medium.volume, uuid});
    }
}

/// Proxmox VE counts all of a VM's sockets and cores, also those that `vcpus` leaves unplugged.
std::optional<domain::Defect> processor_obstacle(const Assessment& vm) {
    const long here = ::sysconf(_SC_NPROCESSORS_ONLN);
    if (here <= 0 || vm.summary.vcpus <= here) return std::nullopt;
    return domain::Defect{"it has " + std::to_string(vm.summary.vcpus) +
                              " processors, and this node only " + std::to_string(here),
                          "give it fewer, or name the larger nodes with --nodes"};
}

/// The findings of `next` that the current settings do not have.
std::vector<domain::Defect> pending_findings(const Assessment& now, const Assessment& next) {
    std::vector<domain::Defect> all = next.problems;
    all.insert(all.end(), next.notes.begin(), next.notes.end());
    std::erase_if(all, [&](const domain::Defect& one) {
        return std::ranges::count(now.problems, one) + std::ranges::count(now.notes, one) > 0;
    });
    return all;
}

/// Why a guest that runs here cannot migrate live. A migration applies no pending change.
std::string restart_reason(const Guest& guest, const Assessment& now, const Assessment& next) {
    if (guest.kind().restart_reason != nullptr) return guest.kind().restart_reason;
    if (!now.local_resources.empty())
        return "Proxmox VE does not migrate a VM with " + now.local_resources;
    return !now.ties.empty() && next.ties.empty() ? now.ties.front().what : "";
}

/// `vm` is the assessment of `settings`.
void examine_needs(const Survey& cluster, const Keys& settings, const Assessment& vm,
                   const VmUuid& uuid, wire::Preflight& preflight) {
    for (const std::string& path : vm.host_paths) {
        if (is_absent(path)) preflight.faults.push_back({What::no_file, path, uuid});
    }
    for (const std::string& bridge : vm.bridges) {
        if (::if_nametoindex(bridge.c_str()) == 0)
            preflight.faults.push_back({What::no_link, bridge, uuid});
    }
    examine_storage(cluster, vm, uuid, preflight);
    examine_files(cluster, settings, vm, uuid, preflight.faults);
    const bool is_container = cluster.guest(id_of(uuid)).is_container;
    if (const auto why = is_container ? container_obstacle(cluster) : processor_obstacle(vm))
        preflight.faults.push_back({What::unusable, why->what, uuid, why->remedy});
}

/// A migration applies no pending change, and keeps the cloud-init image. True if it differs from a
/// start in that way, and this node has all that it needs.
bool lacks_only_for_start(const Survey& cluster, const VmUuid& uuid) {
    const Guest& guest = cluster.guest(id_of(uuid));
    Keys settings = guest.settings;
    const bool has_snippets = settings.erase("cicustom") > 0;
    if (guest.is_container || (!has_snippets && guest.pending.empty())) return false;
    const Assessment now = assess(cluster, id_of(uuid));
    wire::Preflight found;
    examine_needs(cluster, settings, now, uuid, found);
    return now.ties.empty() && std::ranges::all_of(found.faults, [](const wire::VmFault& fault) {
               return wire::effect_of(fault.what) == wire::FaultEffect::none;
           });
}

void mark_start_only(wire::VmFault& fault) {
    if (fault.what == What::no_link) fault.about.insert(0, "the bridge ");
    if (fault.what != What::unusable) {
        fault.about = "after a pending change, " + fault.about + " is missing";
        fault.remedy = "revert the change, or provide it here";
    }
    fault.what = What::start_only;
}

std::set<std::string> disk_paths(const Survey& cluster, const Assessment& vm) {
    std::set<std::string> paths;
    for (const auto& [name, image] : vm.image_files) {
        if (!storage_denial(cluster, name)) paths.insert(image.path);
    }
    for (const domain::Disk& disk : vm.summary.disks) paths.insert(disk.source.path);
    paths.erase("");
    return paths;
}

/// An examination that hung on such a disk would rule out a migration too. Empty: there is none.
std::string silent_pending_disk(const Survey& cluster, const Assessment& now,
                                const Assessment& next) {
    const std::set<std::string> in_use = disk_paths(cluster, now);
    for (const std::string& path : disk_paths(cluster, next)) {
        if (!in_use.contains(path) && storage::is_disk_silent(path, storage::start_patience))
            return path;
    }
    return "";
}

/// Proxmox VE makes huge pages out of ordinary memory, but only of the sizes that the kernel has.
void examine_huge_pages(const Guest& guest, const Assessment& now, const Assessment& next,
                        const VmUuid& uuid, wire::Preflight& preflight) {
    const auto in_use =
        huge_page_kib(value_of(guest.settings, "hugepages"), now.summary.memory_mib);
    auto kib = huge_page_kib(value_of(guest.next_settings(), "hugepages"), next.summary.memory_mib);
    if (kib != 0 && kib != in_use && !has_page_size(kib)) {
        preflight.faults.push_back(
            {What::unusable,
             "after a pending change, it needs huge pages of " + std::to_string(kib) + " KiB", uuid,
             "revert the change, or enable that size here"});
        kib = in_use;
    }
    if (kib != 0) preflight.huge_pages.push_back({uuid, kib});
}

/// A disk that only a pending change adds keeps no migration away.
void examine_evidence(const Survey& cluster, vmguard::Examined vm, const Assessment& now,
                      const Assessment& next, wire::Preflight& preflight) {
    if (!vm.terms.are_binding) return;
    const std::string id = id_of(vm.uuid);
    const auto find = [&](const std::set<Place>& places) {
        return found_disks(cluster, places, vm.terms, evidence::examination_patience);
    };
    std::vector<domain::FoundDisk> disks = find(now.places);
    vm.terms = terms_in(cluster, id, vm.terms, disks);
    std::set<Place> pending;
    std::ranges::set_difference(next.places, now.places, std::inserter(pending, pending.end()));
    for (const domain::FoundDisk& disk : find(pending)) {
        if (const auto why = domain::objection_to(disk, terms_in(cluster, id, vm.terms, {disk})))
            preflight.faults.push_back(
                {What::start_only, "after a pending change, " + why->what, vm.uuid, why->remedy});
        else
            disks.push_back(disk);
    }
    report_disks(vm, disks, preflight);
}

/// The summary names a volume only by its storage, and `host_disks` has its path. The TPM state is
/// rarely written, and usually lies beside a disk.
std::string unprobed_disk_of(const Assessment& vm) {
    for (const auto* disks : {&vm.summary.disks, &vm.extra_disks}) {
        for (const domain::Disk& disk : *disks) {
            const domain::Disk* on_host = domain::disk_at(vm.host_disks, disk.target);
            if (!disk.target.starts_with("tpmstate") && !storage::is_probed(disk) &&
                (on_host == nullptr || !storage::is_probed(*on_host)))
                return disk.target;
        }
    }
    return "";
}

void examine_one(const Survey& cluster, const vmguard::Examined& examined,
                 wire::Preflight& preflight) {
    const auto add = [&](What what, const std::string& about, const std::string& remedy = "") {
        preflight.faults.push_back({what, about, examined.uuid, remedy});
    };
    const std::string id = id_of(examined.uuid);
    const Guest& guest = cluster.guest(id);
    if (guest.settings.empty())
        return add(What::unusable, "Proxmox VE has no such VM", "run `inquest vm unguard`");
    const Keys settings = guest.next_settings();
    const Assessment now = assess(cluster, id), vm = assess_next_start(cluster, id);
    const bool is_filed = guest.node == cluster.self;
    for (const auto& findings : {now.problems, now.notes, pending_findings(now, vm)}) {
        for (const domain::Defect& finding : findings) {
            const bool is_tied_elsewhere = !is_filed && std::ranges::count(vm.ties, finding) > 0;
            add(is_tied_elsewhere ? What::unusable : What::unfit, finding.what, finding.remedy);
        }
    }
    for (const std::string& device : vm.devices) add(What::host_device, device);
    const bool runs_here = !examined.live.empty();
    const Keys& in_use = runs_here ? guest.settings : settings;
    for (const wire::GuestLink& link : guest_links_of(examined.uuid, in_use))
        preflight.links.push_back(link);
    preflight.unwatched.push_back(
        {examined.uuid, unwatched_card_of(in_use), unprobed_disk_of(runs_here ? now : vm)});
    if (const std::string disk = silent_pending_disk(cluster, now, vm); !disk.empty()) {
        add(What::unusable, "after a pending change, it needs " + disk + ", which does not answer",
            "revert the change, or check its storage on this node");
        examine_needs(cluster, guest.settings, now, examined.uuid, preflight);
        examine_evidence(cluster, examined, now, now, preflight);
    } else {
        examine_needs(cluster, settings, vm, examined.uuid, preflight);
        examine_evidence(cluster, examined, now, vm, preflight);
    }
    // The running guest still writes a disk that a pending change removes.
    for (const domain::Disk& disk : now.summary.disks) {
        if (!guest.pending.contains(disk.target)) continue;
        const domain::Identity identity = storage::identify(disk.source);
        if (identity.is_known()) preflight.storages.push_back(identity.storage);
    }
    if (const std::string why = restart_reason(guest, now, vm); runs_here && !why.empty())
        add(What::needs_restart, why);
    examine_huge_pages(guest, now, vm, examined.uuid, preflight);
}

/// A finding outlasts its cause until the next examination, so the guard first gets time to set its
/// keys.
void examine_keys(const Context& context, const Survey& cluster, const VmUuid& uuid,
                  wire::Preflight& preflight) {
    constexpr Duration keys_set_within = std::chrono::seconds(15);
    const Keys& settings = cluster.guest(id_of(uuid)).settings;
    if (settings.empty() || context.guarded_for(uuid) < keys_set_within) return;
    const auto add = [&](What what, const std::string& about, const std::string& remedy = "") {
        preflight.faults.push_back({what, about, uuid, remedy});
    };
    if (!settings.contains("hookscript"))
        add(What::unfit, "its file names no hook script",
            "the guard sets one as soon as the file is writable");
    if (cluster.guest(id_of(uuid)).starts_itself()) add(What::starts_itself, "");
}

}  // namespace

vmguard::Candidate candidate(Context& context, const std::string& id) {
    const Surveyed cluster = context.read();
    if (!cluster) return {id, Error{cluster.error()}};
    const Guest& guest = cluster->guest(id);
    if (guest.node.empty())
        return {id, Error{"Proxmox VE has no VM with this ID, or not exactly one with this name"}};
    if (guest.node != cluster->self) return {id, Error{"it is on " + guest.node}};
    Assessment vm = assess(*cluster, id);
    const Assessment next = assess_next_start(*cluster, id);
    std::ranges::copy(pending_findings(vm, next), std::back_inserter(vm.notes));
    std::ranges::copy(volume_chain_warnings(next), std::back_inserter(vm.notes));
    for (const domain::HostPath& file : host_files_of(*cluster, guest.next_settings())) {
        if (file.use == domain::HostPath::Use::unknown)
            vm.notes.push_back(domain::unknown_path_warning(file));
    }
    if (const auto why = guest.is_container ? container_obstacle(*cluster) : std::nullopt)
        vm.problems.push_back(*why);
    if (guest.settings.contains("lock"))
        vm.problems.push_back(
            {"it is locked (" + guest.settings.at("lock") + ")", "wait for that task"});
    for (const std::string& device : vm.devices)
        vm.notes.push_back({"it uses the " + device + " of this host",
                            "name the nodes that have one with --nodes"});
    if (!vm.local_resources.empty())
        vm.notes.push_back({"Proxmox VE does not migrate a VM with " + vm.local_resources,
                            "only a restart can move it"});
    // Otherwise the VM that is being guarded would count as a stranger under a guarded ID.
    if (is_other_vm(original_of(id), guest.settings)) remove_original(id);
    const std::string text = to_text(vm.summary);
    const bool runs = runtime_of(guest).has_process(id);
    return {.name = id,
            .definition = text,
            .running = runs,
            .memory_mib = vm.summary.memory_mib,
            .vcpus = vm.summary.vcpus,
            .live = runs ? text : "",
            .problems = domain::defect_lines(vm.problems),
            .notes = domain::defect_lines(vm.notes),
            .extra_disks = vm.extra_disks};
}

void examine_guest(const Survey& cluster, const vmguard::Examined& vm, wire::Preflight& preflight) {
    examine_one(cluster, vm, preflight);
    const auto is_lack = [&](const wire::VmFault& fault) {
        return fault.vm == vm.uuid && fault.what != What::start_only &&
               wire::effect_of(fault.what) == wire::FaultEffect::missing;
    };
    if (std::ranges::none_of(preflight.faults, is_lack) || !lacks_only_for_start(cluster, vm.uuid))
        return;
    for (wire::VmFault& fault : preflight.faults) {
        if (is_lack(fault)) mark_start_only(fault);
    }
}

vmguard::PreflightResult examination(Context& context, const std::vector<vmguard::Examined>& vms) {
    const Surveyed cluster = context.read();
    if (!cluster) return std::nullopt;
    wire::Preflight preflight;
    preflight.corosync_address = sole_corosync_address(*cluster);
    for (const vmguard::Examined& vm : vms) {
        examine_guest(*cluster, vm, preflight);
        examine_keys(context, *cluster, vm.uuid, preflight);
    }
    const std::set<std::string> storages(preflight.storages.begin(), preflight.storages.end());
    preflight.storages.assign(storages.begin(), storages.end());
    return preflight;
}

}  // namespace inquest::proxmox
