#include "vmguard/libvirt/examination.hpp"

#include "heartbeat/base/files/own_file.hpp"
#include "vmguard/domain/extra_disks.hpp"
#include "vmguard/libvirt/console_store.hpp"
#include "vmguard/libvirt/firmware_state.hpp"
#include "vmguard/libvirt/found_disks.hpp"
#include "vmguard/libvirt/missing_media.hpp"
#include "vmguard/libvirt/pool_volumes.hpp"
#include "vmguard/libvirt/xml/comparing.hpp"
#include "vmguard/libvirt/xml/guest_links.hpp"
#include "vmguard/libvirt/xml/host_paths.hpp"
#include "vmguard/libvirt/xml/media.hpp"
#include "vmguard/libvirt/xml/migration.hpp"
#include "vmguard/libvirt/xml/needs.hpp"
#include "vmguard/rules/disk_terms.hpp"
#include "vmguard/rules/vm_record.hpp"
#include "vmguard/storage/base_images.hpp"
#include "vmguard/storage/disk_read.hpp"
#include "vmguard/storage/host_memory.hpp"
#include "vmguard/storage/identify.hpp"
#include "vmguard/storage/nfs_locks.hpp"
#include "vmguard/storage/pool_volume.hpp"
#include "vmguard/storage/presence.hpp"
#include "vmguard/storage/shared_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <glob.h>
#include <libvirt/virterror.h>
#include <map>
#include <memory>
#include <net/if.h>
#include <optional>
#include <set>
#include <sys/stat.h>

namespace inquest::vmguard {
namespace {

using What = wire::VmFault::What;

/// Before and after the first `/`.
std::pair<std::string, std::string> halves(const std::string& name) {
    const std::size_t middle = name.find('/');
    return {name.substr(0, middle), middle == std::string::npos ? "" : name.substr(middle + 1)};
}

/// QEMU may enter a folder that NFS closes to root.
bool is_there(const std::string& file) {
    struct stat found {};
    return ::stat(file.c_str(), &found) == 0 || errno == EACCES;
}

std::optional<What> network_fault(virConnectPtr connection, const std::string& name) {
    const std::unique_ptr<virNetwork, decltype(&virNetworkFree)> network(
        virNetworkLookupByName(connection, name.c_str()), virNetworkFree);
    if (!network) return What::no_network;
    if (virNetworkIsActive(network.get()) == 0) return What::idle_network;
    return std::nullopt;
}

std::string network_xml(virConnectPtr connection, const std::string& name) {
    const std::unique_ptr<virNetwork, decltype(&virNetworkFree)> network(
        virNetworkLookupByName(connection, name.c_str()), virNetworkFree);
    const std::unique_ptr<char, decltype(&std::free)> xml(
        network ? virNetworkGetXMLDesc(network.get(), 0) : nullptr, std::free);
    return xml ? xml.get() : "";
}

bool has_secret(virConnectPtr connection, const std::string& name) {
    const auto [type, usage] = halves(name);
    const int kind = type == "iscsi"        ? VIR_SECRET_USAGE_TYPE_ISCSI
                     : type == "passphrase" ? VIR_SECRET_USAGE_TYPE_VOLUME
                                            : VIR_SECRET_USAGE_TYPE_CEPH;
    const std::unique_ptr<virSecret, decltype(&virSecretFree)> secret(
        parse_uuid(name) ? virSecretLookupByUUIDString(connection, name.c_str())
                         : virSecretLookupByUsage(connection, kind, usage.c_str()),
        virSecretFree);
    if (!secret) return false;
    // A private secret with a value gives another error.
    std::size_t size = 0;
    const std::unique_ptr<unsigned char, decltype(&std::free)> value(
        virSecretGetValue(secret.get(), &size, 0), std::free);
    return value || virGetLastErrorCode() != VIR_ERR_NO_SECRET;
}

bool matches_a_file(const char* pattern) {
    glob_t found{};
    const bool matches = ::glob(pattern, 0, nullptr, &found) == 0;
    ::globfree(&found);
    return matches;
}

/// A QEMU without modules has its drivers built in.
bool lacks_rbd_driver() {
    return matches_a_file("/usr/lib/*/qemu/*.so") &&
           !matches_a_file("/usr/lib/*/qemu/block-rbd.so");
}

/// Checks only PCI devices.
What device_fault(const std::string& name) {
    const std::string address = name.substr(name.rfind(' ') + 1);
    const bool is_missing =
        name.starts_with("PCI ") && !is_there("/sys/bus/pci/devices/" + address);
    return is_missing ? What::no_device : What::host_device;
}

/// The lock of a shareable disk keeps no other QEMU from starting.
std::optional<Duration> lock_wait(const domain::Disk& disk, const domain::Identity& identity) {
    if (disk.is_shareable || !identity.storage.starts_with("nfs:")) return std::nullopt;
    const bool is_volume = disk.source.kind == domain::Source::Kind::volume;
    return storage::nfs_lock_wait(is_volume ? storage::behind_volume("/", disk.source).path
                                            : disk.source.path);
}

void examine_disks(const Examined& vm, std::vector<wire::VmFault>& faults,
                   std::set<std::string>& storages, std::set<wire::LockWait>& lock_waits) {
    const std::vector<domain::Disk> disks = domain::disks_of(vm.definition);
    const auto is_rbd = [](const domain::Disk& disk) { return disk.source.protocol == "rbd"; };
    if (std::any_of(disks.begin(), disks.end(), is_rbd) && lacks_rbd_driver())
        faults.push_back({What::unusable, "this node's QEMU has no RBD driver", vm.uuid,
                          "install qemu-block-extra"});
    for (const domain::Disk& disk : disks) {
        if (!disk.is_written()) continue;
        const domain::Identity identity = storage::identify(disk.source);
        const std::string name = disk.source.path.empty() ? text_of(disk.source) : disk.source.path;
        if (const auto error = storage::read_error(disk.source))
            faults.push_back(
                {What::no_answer,
                 fmt::format("this node cannot read its disk {}: {}", disk.target, error->message),
                 vm.uuid, "check the node's connection to the storage"});
        if (const auto wait = lock_wait(disk, identity))
            lock_waits.insert({vm.uuid, identity.storage, *wait});
        if (domain::is_agreed(identity, vm.disks))
            storages.insert(domain::as_agreed(identity, vm.disks).storage);
        else if (vm.terms.are_binding)
            continue;
        else if (identity.kind == domain::Identity::Kind::local_file)
            faults.push_back({What::own_disk, name, vm.uuid});
        else if (domain::is_another_disk(identity, vm.disks))
            faults.push_back({What::other_disk, name, vm.uuid});
    }
}

std::string unprobed_disk_of(const std::string& xml) {
    for (const auto& disks : {domain::disks_of(xml), domain::extra_disks_of(xml)}) {
        for (const domain::Disk& disk : disks) {
            if (disk.is_written() && !storage::is_probed(disk)) return disk.target;
        }
    }
    return "";
}

void examine_extra_disks(const Examined& vm, std::vector<wire::VmFault>& faults,
                         std::set<std::string>& storages) {
    for (const domain::Disk& disk :
         domain::extra_disks_of(vm.live.empty() ? vm.definition : vm.live)) {
        const domain::Identity identity = storage::identify(disk.source);
        if (domain::can_be_cut(disk, identity)) {
            storages.insert(identity.storage);
        } else {
            const domain::Defect found = domain::extra_disk_warning(disk, identity);
            faults.push_back({domain::is_beyond_cuts(disk) ? What::uncovered : What::unfit,
                              found.what, vm.uuid, found.remedy});
        }
    }
}

std::optional<What> fault_of(virConnectPtr connection, const Need& need) {
    const auto unless = [](bool is_met, What what) {
        return is_met ? std::nullopt : std::optional(what);
    };
    switch (need.kind) {
        case Need::Kind::network: return network_fault(connection, need.name);
        case Need::Kind::link:
            return unless(::if_nametoindex(need.name.c_str()) != 0, What::no_link);
        case Need::Kind::disk:
        case Need::Kind::boot_file:
        case Need::Kind::file: return unless(is_there(need.name), What::no_file);
        case Need::Kind::device: return device_fault(need.name);
        case Need::Kind::folder:
            return is_there(need.name) ? unless(storage::is_shared(need.name), What::own_path)
                                       : What::no_file;
        case Need::Kind::volume:
            return unless(has_volume(connection, halves(need.name).first, halves(need.name).second,
                                     storage::examination_patience),
                          What::no_volume);
        case Need::Kind::secret: return unless(has_secret(connection, need.name), What::no_secret);
    }
    return std::nullopt;
}

/// Why QEMU refuses this machine, whichever VM uses it.
std::optional<wire::VmFault> fault_of(virConnectPtr connection, const Machine& machine) {
    const auto said = [](const std::string& text) { return text.empty() ? nullptr : text.c_str(); };
    const char* const emulator = said(machine.emulator);
    const char* const architecture = said(machine.architecture);
    const char* const type = said(machine.type);
    const char* const driver = said(machine.driver);
    const std::unique_ptr<char, decltype(&std::free)> capabilities(
        virConnectGetDomainCapabilities(connection, emulator, architecture, type, driver, 0),
        std::free);
    if (!capabilities) return wire::VmFault{What::no_machine, libvirt_error()};
    if (machine.processor.empty() || is_offered(machine.processor, capabilities.get()))
        return std::nullopt;
    const int compared = virConnectCompareHypervisorCPU(connection, emulator, architecture, type,
                                                        driver, machine.processor.c_str(),
                                                        VIR_CONNECT_COMPARE_CPU_FAIL_INCOMPATIBLE);
    if (compared >= 0) return std::nullopt;
    return wire::VmFault{What::no_processor, virGetLastErrorMessage()};
}

/// The filter, or one that it refers to, that libvirt lacks; empty: it has all of them.
std::string missing_filter(virConnectPtr connection, const std::string& name) {
    std::set<std::string> seen;
    for (std::set<std::string> wanted{name}; !wanted.empty();) {
        const std::string next = wanted.extract(wanted.begin()).value();
        if (!seen.insert(next).second) continue;
        const std::unique_ptr<virNWFilter, decltype(&virNWFilterFree)> filter(
            virNWFilterLookupByName(connection, next.c_str()), virNWFilterFree);
        if (!filter) return next;
        const std::unique_ptr<char, decltype(&std::free)> xml(
            virNWFilterGetXMLDesc(filter.get(), 0), std::free);
        if (xml) wanted.merge(filters_of(xml.get()));
    }
    return "";
}

/// Why the VM, which runs here, cannot migrate; empty: nothing says so.
std::string restart_reason(const Connection& connection, const Examined& vm) {
    const Domain domain = domain_of(connection, vm.uuid);
    if (domain && virDomainSnapshotNum(domain.get(), 0) > 0)
        return "libvirt migrates no VM that has snapshots";
    unsigned long version = 0;
    if (virConnectGetLibVersion(connection.get(), &version) != 0) return "";
    return migration_obstacle(vm.live, version);
}

/// Asks libvirt once for what many VMs need.
class Examiner {
 public:
    Examiner(const Connection& connection, const std::vector<Domain>& domains)
        : connection_(connection),
          qemu_conf_(files::read_private("/etc/libvirt/qemu.conf").value_or("")) {
        for (const Domain& domain : domains)
            uuids_[virDomainGetName(domain.get())] = uuid_of(domain.get());
    }

    void examine_needs(const Examined& vm, std::vector<wire::VmFault>& faults) {
        Needs needs = needs_of(vm.definition);
        for (const std::string& secret : tls_secrets_of(vm.definition, qemu_conf_))
            needs.things.push_back({Need::Kind::secret, secret});
        const auto [machine, is_new_machine] = machines_.try_emplace(needs.machine);
        if (is_new_machine) machine->second = fault_of(connection_.get(), needs.machine);
        if (const auto& fault = machine->second)
            faults.push_back({fault->what, fault->about, vm.uuid});
        for (const Need& need : needs.things) {
            const auto [thing, is_new] = things_.try_emplace(need);
            if (is_new) thing->second = fault_of(connection_.get(), need);
            if (thing->second) faults.push_back({*thing->second, need.name, vm.uuid});
        }
    }

    void examine_paths(const Examined& vm, std::vector<wire::VmFault>& faults) {
        std::vector<domain::HostPath> files = host_paths_of(vm.definition);
        for (const auto& [path, fallback] : tls_folders_of(vm.definition, qemu_conf_))
            files.push_back({"TLS", (is_there(path) ? path : fallback) + "/ca-cert.pem"});
        for (const domain::Disk& image : open_chains_of(vm.definition))
            std::ranges::copy(storage::base_images(image), std::back_inserter(files));
        for (const domain::HostPath& file : files) {
            const auto [known, is_new] = paths_.try_emplace(file);
            if (is_new) known->second = storage::lack_of(file);
            if (const auto& lack = known->second)
                faults.push_back({lack->fails_start ? What::unusable : What::unfit,
                                  lack->defect.what, vm.uuid, lack->defect.remedy});
        }
        for (const domain::Disk& drive :
             missing_media(connection_.get(), vm.definition, storage::examination_patience))
            faults.push_back({What::no_medium, medium_name(drive), vm.uuid});
    }

    /// An overlay that was merged or given up can stay newer than an idle disk, and would hold the
    /// next failover. `vm.live` may predate a snapshot, so libvirt has the last word.
    void outdate_leftover_overlays(const Examined& vm) const {
        for (const domain::Disk& disk : domain::disks_of(vm.live)) {
            if (storage::newer_overlay(disk).empty()) continue;
            const Domain running = domain_of(connection_, vm.uuid);
            char* const xml = running ? virDomainGetXMLDesc(running.get(), 0) : nullptr;
            const auto disks = domain::disks_of(xml == nullptr ? "" : xml);
            std::free(xml);
            if (std::ranges::count(disks, disk.source, &domain::Disk::source) > 0 &&
                virDomainIsActive(running.get()) == 1)
                storage::touch_image(disk);
        }
    }

    void examine_filters(const Examined& vm, std::vector<wire::VmFault>& faults) {
        for (const std::string& name : filters_of(vm.definition)) {
            const auto [filter, is_new] = filters_.try_emplace(name);
            if (is_new) filter->second = missing_filter(connection_.get(), name);
            if (filter->second.empty()) continue;
            faults.push_back({What::unusable,
                              fmt::format("this node lacks the network filter {}", filter->second),
                              vm.uuid, "define it with `virsh nwfilter-define`"});
        }
    }

    void examine_name(const Examined& vm, std::vector<wire::VmFault>& faults) const {
        const auto namesake = uuids_.find(name_of(vm.definition));
        if (namesake == uuids_.end() || namesake->second == vm.uuid) return;
        faults.push_back({What::unusable,
                          fmt::format("another domain here has the same name and the uuid {}",
                                      uuid_text(namesake->second)),
                          vm.uuid, "rename that one with `virsh domrename`, or undefine it"});
    }

    /// Where the VM runs, the cards count that it has now.
    std::set<wire::GuestLink> links_of(const Examined& vm) {
        return guest_links_of(vm.uuid, vm.live.empty() ? vm.definition : vm.live, networks());
    }

    wire::Unwatched unwatched_of(const Examined& vm) {
        const std::string& xml = vm.live.empty() ? vm.definition : vm.live;
        return {vm.uuid, unwatched_card_of(xml, networks()), unprobed_disk_of(xml)};
    }

 private:
    NetworkXml networks() {
        return [this](const std::string& name) {
            const auto [network, is_new] = networks_.try_emplace(name);
            if (is_new) network->second = network_xml(connection_.get(), name);
            return network->second;
        };
    }

    Connection connection_;
    std::string qemu_conf_;
    std::map<std::string, VmUuid> uuids_;  ///< of this node's domains, by name
    std::map<Machine, std::optional<wire::VmFault>> machines_;
    std::map<Need, std::optional<What>> things_;
    std::map<domain::HostPath, std::optional<storage::Lack>> paths_;
    std::map<std::string, std::string> filters_;
    std::map<std::string, std::string> networks_;  ///< their XML, by name
};

}  // namespace

PreflightResult libvirt_examination(const Connection& connection, const std::vector<Examined>& vms,
                                    const std::filesystem::path& state, DomainLister& lister) {
    const auto domains = all_domains(connection);
    if (!domains) return std::nullopt;
    Examiner examiner(connection, *domains);
    wire::Preflight preflight;
    std::vector<wire::VmFault>& faults = preflight.faults;
    std::set<std::string> storages;
    std::set<wire::LockWait> lock_waits;
    std::set<wire::GuestLink> links;
    for (const Examined& vm : vms) {
        examiner.examine_needs(vm, faults);
        examiner.examine_paths(vm, faults);
        examiner.outdate_leftover_overlays(vm);
        examiner.examine_filters(vm, faults);
        examiner.examine_name(vm, faults);
        links.merge(examiner.links_of(vm));
        preflight.unwatched.push_back(examiner.unwatched_of(vm));
        if (const auto kib = huge_page_kib_of(vm.definition))
            preflight.huge_pages.push_back(
                {vm.uuid, *kib != 0 ? *kib : storage::default_huge_page_kib()});
        if (std::string why = vm.live.empty() ? "" : restart_reason(connection, vm); !why.empty())
            faults.push_back({What::needs_restart, std::move(why), vm.uuid});
        examine_disks(vm, faults, storages, lock_waits);
        examine_extra_disks(vm, faults, storages);
        if (vm.terms.are_binding)
            report_disks(vm,
                         found_disks({vm.definition, state, vm.disks, vm.terms},
                                     evidence::examination_patience),
                         preflight);
        if (std::string missing = FirmwareState(state, vm.definition).missing(); !missing.empty())
            faults.push_back({What::no_firmware_state, std::move(missing), vm.uuid});
        const std::string passwords = vm.is_defined ? lister.passwords(vm.uuid) : "";
        const domain::Defect console = ConsoleStore(state, vm.definition).finding(passwords);
        if (!console.what.empty())
            faults.push_back({What::unfit, console.what, vm.uuid, console.remedy});
        for (wire::VmFault& habit : habits_of(vm)) faults.push_back(std::move(habit));
    }
    if (virConnectIsAlive(connection.get()) != 1) return std::nullopt;
    preflight.storages = {storages.begin(), storages.end()};
    preflight.lock_waits = {lock_waits.begin(), lock_waits.end()};
    preflight.links = {links.begin(), links.end()};
    return preflight;
}

}  // namespace inquest::vmguard
