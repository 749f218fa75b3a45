#include "tests/sim/world/images.hpp"

#include "heartbeat/core/settings/digest.hpp"
#include "vmguard/domain/disks.hpp"
#include "vmguard/libvirt/xml/marking.hpp"
#include "vmguard/rules/vm_record.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::sim {
namespace {

std::string_view folder_of(std::string_view storage) {
    for (const SharedStorage& shared : shared_storages) {
        if (storage == shared.name) return shared.folder;
    }
    return "/local/";
}

std::string disk_text(std::size_t number, std::string_view path, std::string_view mirror) {
    const std::string job =
        mirror.empty()
            ? ""
            : fmt::format("<mirror type='file' job='copy'><source file='{}'/></mirror>", mirror);
    const bool is_rbd = is_on_ceph(path);
    return fmt::format(
        "<disk type='{}' device='disk'><source {}='{}'/>{}<target dev='vd{}'/></disk>",
        is_rbd ? "network" : "file", is_rbd ? "protocol='rbd' name" : "file", path, job,
        static_cast<char>('a' + number));
}

}  // namespace

std::string image_path(std::string_view storage, std::string_view name) {
    return fmt::format("{}{}", folder_of(storage), name);
}

std::string storage_of(std::string_view path) {
    for (const SharedStorage& shared : shared_storages) {
        if (path.starts_with(shared.folder)) return shared.name;
    }
    return local_storage;
}

bool is_on_ceph(std::string_view path) { return storage_of(path) == ceph_storage; }

const std::string& path_of(const domain::Source& source) {
    return source.kind == domain::Source::Kind::network ? source.name : source.path;
}

bool are_disks_fenced(const std::vector<std::string>& storages, std::string_view path) {
    return std::find(storages.begin(), storages.end(), storage_of(path)) != storages.end();
}

bool all_lie_on(const std::vector<std::string>& storages, const Images& images) {
    return std::all_of(images.begin(), images.end(),
                       [&](const std::string& path) { return are_disks_fenced(storages, path); });
}

std::string note_folder(const Images& images) {
    const auto file = std::ranges::find_if(images, [](const std::string& path) {
        return storage_of(path) != local_storage && !is_on_ceph(path);
    });
    return file == images.end() ? "" : image_path(storage_of(*file), ".inquest/");
}

/// The text is what `inquest vm guard` would commit: marked, and with the drivers settled.
std::string domain_text(const VmUuid& uuid, std::string_view name, const Images& images,
                        std::string_view mirror) {
    std::string disks;
    for (std::size_t i = 0; i < images.size(); ++i)
        disks += disk_text(i, images[i], i == 0 ? mirror : "");
    const std::string xml = fmt::format(
        "<domain><name>{}</name><uuid>{}</uuid><memory unit='KiB'>1048576</memory>"
        "<vcpu>1</vcpu><devices>{}</devices></domain>",
        name, vmguard::uuid_text(uuid), disks);
    return vmguard::startable(xml, uuid).value();
}

Images images_of(std::string_view xml) {
    Images images;
    for (const domain::Disk& disk : domain::disks_of(xml)) images.push_back(path_of(disk.source));
    return images;
}

domain::FoundDisk found_image(const std::string& path, const domain::Identity& identity) {
    using Reach = domain::FoundDisk::Reach;
    const std::string subject = storage_of(path);
    if (!identity.is_known()) return {path, subject};
    if (subject == local_storage) return {path, subject, Reach::local};
    return {path, subject, Reach::shared, {digest_of(identity.storage)}};
}

std::vector<DiskEvidence> agreed_evidence(const Images& images) {
    std::vector<domain::FoundDisk> found;
    for (const std::string& path : images)
        found.push_back(
            found_image(path, {domain::Identity::Kind::shared, path, storage_of(path)}));
    return domain::evidence_of(found, "");
}

std::vector<AgreedDisk> agreed_disks(const Images& images) {
    std::vector<AgreedDisk> disks;
    for (const std::string& path : images)
        disks.push_back({digest_of(path), digest_of(storage_of(path))});
    std::sort(disks.begin(), disks.end());
    return disks;
}

}  // namespace inquest::sim
