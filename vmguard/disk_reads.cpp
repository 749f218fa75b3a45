#include "vmguard/disk_reads.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/base/shortage.hpp"
#include "vmguard/ceph/asking.hpp"
#include "vmguard/storage/pool_volume.hpp"
#include "vmguard/storage/storage_name.hpp"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <iterator>
#include <set>

namespace inquest::vmguard {
namespace {

/// A storage that loses a read now and then must not take all threads in the end.
constexpr std::size_t open_reads_of_disk_max = 64;

/// Adds the name under which QEMU counts the guest's requests. Proxmox VE describes a disk twice,
/// and only one of the two shows librbd's cache.
domain::ProbedDisk with_target(domain::ProbedDisk probed, const std::string& target,
                               const std::vector<domain::Disk>& disks) {
    std::set<std::string> modes;
    for (const domain::Disk& disk : disks) {
        if (disk.target == target && !disk.cache.empty()) modes.insert(disk.cache);
    }
    // That mode ignores the guest's flushes.
    if (!modes.contains("unsafe")) probed.target = target;
    probed.is_cached = modes.empty() || modes.contains("writeback") || modes.contains("default");
    return probed;
}

std::string target_of(const domain::RbdImage& image, const std::vector<domain::Disk>& disks) {
    const auto found = std::ranges::find_if(disks, [&](const domain::Disk& disk) {
        return ("/" + image.name).ends_with("/" + disk.source.name);
    });
    return found == disks.end() ? "" : found->target;
}

/// A disk that QEMU reaches by another protocol than RBD is left out.
std::vector<domain::ProbedDisk> probed_disks(const std::vector<domain::Disk>& disks,
                                             const std::vector<domain::RbdImage>& images) {
    using Kind = domain::Source::Kind;
    std::set<domain::ProbedDisk> all;
    for (const domain::Disk& disk : disks) {
        const domain::Source source = disk.source.kind == Kind::volume
                                          ? storage::behind_volume("/", disk.source)
                                          : disk.source;
        const bool is_path = source.kind == Kind::file || source.kind == Kind::block;
        // Only the owner has mapped such an image, so all nodes read it through Ceph.
        const bool is_mapped = source.path.starts_with("/dev/rbd");
        if (!disk.is_written() || !is_path || is_mapped || !source.path.starts_with('/')) continue;
        std::ifstream mounts("/proc/self/mountinfo");
        if (!mounts.is_open()) note_shortage(errno);
        const storage::NamedStorage named = storage::name_storage(source.path, mounts);
        const domain::ProbedDisk probed{.storage = named.name,
                                        .name = source.path,
                                        .is_on_san = named.is_on_san,
                                        .mount = named.mount};
        all.insert(with_target(probed, disk.target, disks));
    }
    for (const domain::RbdImage& image : images) {
        const std::string pool = "pool " + image.name.substr(0, image.name.find('/'));
        all.insert(with_target({pool, image.name, true}, target_of(image, disks), disks));
    }
    return {all.begin(), all.end()};
}

}  // namespace

void DiskReads::carry_out(const Tasks& tasks, Hypervisor& hypervisor) {
    for (const auto& [vm, definition] : tasks.disk_searches) search(vm, definition, hypervisor);
    for (const domain::DiskProbe& probe : tasks.disk_reads) read(probe);
    for (const VmUuid& vm : tasks.write_counts)
        hypervisor.count_writes(vm, [this, vm](const domain::WriteCounts& counts) {
            reconciler_.counted_writes(vm, counts);
        });
    for (const VmUuid& vm : tasks.queue_checks)
        hypervisor.check_queues(vm, [this, vm](const domain::BusyQueues& queues) {
            reconciler_.checked_queues(vm, queues);
        });
    forget_unused_disks();
}

ImageReader& DiskReads::image_reader() {
    if (!image_reader_) image_reader_ = std::make_shared<ImageReader>(io_, ceph::program);
    return *image_reader_;
}

void DiskReads::forget_unused_disks() {
    if (boot_now() < next_sweep_) return;
    next_sweep_ = after(boot_now(), std::chrono::minutes(10));
    for (auto& [disk, vms] : users_) {
        std::erase_if(vms, [this](const VmUuid& vm) { return !reconciler_.knows(vm); });
        if (!vms.empty()) continue;
        images_.erase(disk);
        activated_paths_.erase(disk);
    }
    std::erase_if(users_, [](const auto& one) { return one.second.empty(); });
}

void DiskReads::search(const VmUuid& vm, const std::string& definition,
                       const Hypervisor& hypervisor) {
    std::vector<domain::Disk> disks = hypervisor.host_disks(vm);
    const auto is_unprobed = [](const domain::Disk& disk) { return !disk.is_probed; };
    std::erase_if(disks, is_unprobed);
    for (const domain::Disk& disk : disks) {
        if (disk.source.kind != domain::Source::Kind::block) continue;
        activated_paths_.insert(disk.source.path);
        users_[disk.source.path].insert(vm);
    }
    for (domain::Disk& disk : driver_.disks_of(definition)) disks.push_back(std::move(disk));
    std::ranges::remove_copy_if(driver_.extra_disks_of(definition), std::back_inserter(disks),
                                is_unprobed);
    lanes_.take("disk search", [this, vm, definition, disks, find = hypervisor.image_finder()] {
        const std::vector<domain::RbdImage> images =
            service::without_shortage([&] { return find(definition); });
        const auto found = service::without_shortage([&] { return probed_disks(disks, images); });
        return [this, vm, images, found] {
            for (const domain::RbdImage& image : images) {
                images_[image.name] = image;
                users_[image.name].insert(vm);
            }
            reconciler_.located(vm, found);
        };
    });
}

/// On a lane of its own: a listing that hangs must not count as a read that hangs.
void DiskReads::list_groups() {
    if (boot_now() < next_listing_) return;
    next_listing_ = never;
    lanes_.take("physical volumes", [this, groups = groups_] {
        groups->update_from(list_physical_volumes());
        return [this] { next_listing_ = after(boot_now(), std::chrono::minutes(1)); };
    });
}

void DiskReads::read(const domain::DiskProbe& probe) {
    const domain::ProbedDisk& disk = probe.disk;
    const auto done = [this, probe, place = open_.insert(disk)](const domain::DiskRead& result) {
        open_.erase(place);
        reconciler_.read_disk(probe, result, read_clocks());
    };
    if (open_.count(disk) > open_reads_of_disk_max) return done({});
    if (disk.is_rbd) return image_reader().read(images_.at(disk.name), probe.number, done);
    const auto groups = activated_paths_.contains(disk.name) ? groups_ : nullptr;
    if (groups && !volume_group_of(disk.name).empty()) list_groups();
    lanes_.take("read " + std::to_string(probe.number), [done, groups, path = disk.name] {
        const service::ShortageWatch watch;
        auto result = groups ? groups->read(path) : storage::read_disk(path);
        // To wait for descriptors would look like a storage that hangs.
        if (watch.error()) result = {};
        return [done, result] { done(result); };
    });
}

}  // namespace inquest::vmguard
