// How a simulated host reaches its storages, and what their faults do to its guests.
#include "heartbeat/core/settings/digest.hpp"
#include "tests/sim/world/hypervisor.hpp"
#include "tests/sim/world/vms.hpp"
#include "vmguard/libvirt/xml/marking.hpp"
#include "vmguard/rules/disk_terms.hpp"

#include <algorithm>

namespace inquest::sim {

bool Hypervisor::reaches(const std::string& path) const {
    if (storage_of(path) != local_storage) return !are_disks_fenced(cut_, path);
    return std::find(local_images_.begin(), local_images_.end(), path) != local_images_.end();
}

domain::Identity Hypervisor::identify(const std::string& path) const {
    using Kind = domain::Identity::Kind;
    if (!reaches(path)) return {};
    const std::string storage = storage_of(path);
    if (is_look_alike(path)) return {Kind::shared, "replica of " + path, "replica of " + storage};
    return {storage == local_storage ? Kind::local_file : Kind::shared, path, storage};
}

bool Hypervisor::is_look_alike(const std::string& path) const {
    return has_look_alikes && storage_of(path) != local_storage && !is_on_ceph(path);
}

bool Hypervisor::can_take(const VmUuid& uuid, const Images& images) const {
    const auto is_replica = [this](const std::string& path) { return is_look_alike(path); };
    return lack(uuid).empty() && std::ranges::none_of(images, is_replica);
}

std::vector<domain::FoundDisk> Hypervisor::found_disks(
    const std::string& xml, const std::vector<AgreedDisk>& agreed) const {
    std::vector<domain::FoundDisk> found;
    for (const std::string& path : images_of(xml)) {
        const domain::Identity identity = identify(path);
        found.push_back(found_image(path, identity));
        found.back().is_vouched = domain::is_agreed(identity, agreed);
    }
    return found;
}

std::optional<vmguard::ActionError> Hypervisor::check_disks(
    const vmguard::ActionRequest& start) const {
    if (start.terms.are_binding)
        return vmguard::check_disks(start, found_disks(start.definition, start.disks)).error;
    const auto find = [this](const domain::Source& source) { return identify(path_of(source)); };
    return result_of(start, wrong_disk(start, find)).error;
}

void Hypervisor::cut_off(const std::vector<std::string>& storages) {
    cut_.insert(cut_.end(), storages.begin(), storages.end());
    for (auto& [uuid, domain] : domains_) {
        for (const std::string& path : domain.images) {
            if (is_active(domain.seen.run_state) && is_on_ceph(path) && !reaches(path))
                domain.is_blocklisted = true;
        }
    }
}

void Hypervisor::unfence(Moment now) {
    cut_.clear();
    for (auto& [uuid, domain] : domains_) {
        if (executes(uuid) && domain.is_blocklisted) run(domain, now);
    }
}

void Hypervisor::befall_storage(const Event& event, Moment now) {
    storage_.befall(event, now);
    for (auto& [uuid, domain] : domains_) {
        // A QEMU that stands still makes no request. It meets the errors that outlast its hang.
        if (executes(uuid) && disks_fail(domain.images, now) && !domain.qemu_hang.has(now))
            run(domain, now);
    }
}

bool Hypervisor::disks_fail(const Images& images, Moment now) const {
    return std::ranges::any_of(
        images, [&](const std::string& path) { return storage_fails(storage_of(path), now); });
}

bool Hypervisor::has_disks(const Images& images, Moment now) const {
    return !disks_stall(images, now) && !disks_fail(images, now) &&
           std::ranges::all_of(images, [this](const std::string& path) { return reaches(path); });
}

std::optional<domain::DiskRead> Hypervisor::read(const std::string& path, Moment now) const {
    using Outcome = domain::DiskRead::Outcome;
    if (is_on_ceph(path) && !reaches(path) && !storage_.holds_reads(ceph_storage, now))
        return domain::DiskRead{Outcome::failed, "Ceph blocks this node"};
    // A blocked node that no OSD answers cannot learn of the block: its read hangs.
    if (storage_of(path) == local_storage || (!reaches(path) && !is_on_ceph(path)))
        return domain::DiskRead{};
    if (storage_.holds_reads(storage_of(path), now)) return std::nullopt;
    if (storage_fails(storage_of(path), now))
        return domain::DiskRead{Outcome::failed, "Input/output error"};
    return domain::DiskRead{Outcome::good};
}

}  // namespace inquest::sim
