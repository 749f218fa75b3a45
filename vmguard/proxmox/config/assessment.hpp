// Judges whether a VM or a container of Proxmox VE can fail over. Pure.
#pragma once

#include "vmguard/domain/defect.hpp"
#include "vmguard/domain/rbd_image.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace inquest::proxmox {

/// A file, a folder, a device or a volume group that a guest's data lie in. A node may have
/// something else under that name.
struct Place {
    domain::Source source{};
    std::string volume_group{};  ///< instead of a source
    std::string mapping{};       ///< of directory.cfg, which gives each node a path of its own

    friend auto operator<=>(const Place&, const Place&) = default;
};

/// Each finding has `; ` in front of its remedy.
struct Assessment {
    domain::Summary summary;
    std::vector<domain::Defect> ties{};      ///< it must not, or cannot, start on another node
    std::vector<domain::Defect> problems{};  ///< these, and others for which it is not guarded
    std::vector<domain::Defect> notes{};
    std::set<std::string> bridges{};
    std::set<std::string> storages{};
    std::vector<std::string> devices{};  ///< passed through
    std::vector<domain::RbdImage> images{};
    std::vector<domain::Disk> host_disks{};  ///< as Hypervisor::host_disks returns them
    std::multimap<std::string, domain::Source> image_files{};  ///< by their storages
    std::vector<std::string> host_paths{};  ///< the host's devices and folders that it needs
    std::string local_resources{};  ///< the keys that rule out a live migration: `serial0, usb1`
    /// What the host mounts writable for a container: devices, image files, folders and RBD images.
    std::set<domain::Source> mounts{};
    std::vector<domain::Disk> extra_disks{};  ///< as in domain/extra_disks.hpp
    std::set<Place> places{};
};

Assessment assess(const Survey& cluster, const std::string& id);
/// The same with its pending changes, which the next start applies, also in a failover. A finding
/// that only they cause says so.
Assessment assess_next_start(const Survey& cluster, const std::string& id);

/// The warnings of `inquest vm guard` about qcow2 volumes on LVM. Only the start activates such a
/// volume and its base images, so no other node can read its header or look for their devices.
std::vector<domain::Defect> volume_chain_warnings(const Assessment& vm);

/// May its last writes outlast QEMU in the host's cache?
bool is_cached(const domain::Disk& disk);

/// The folder that must be mounted for this storage; empty: none.
std::string mount_point(const Keys& storage);
/// True if the path lies on a share that this node mounts from the same server as all others.
bool is_mounted_by_proxmox(const Survey& cluster, const std::string& path);

domain::Defect ha_conflict(const Survey& cluster, const std::string& id);

}  // namespace inquest::proxmox
