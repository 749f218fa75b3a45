// The files that a start of a guest reads, beside its disks. Pure.
#pragma once

#include "vmguard/domain/defect.hpp"
#include "vmguard/domain/host_path.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <optional>
#include <string>
#include <vector>

namespace inquest::proxmox {

/// The volume ID or the path in the options of a drive.
std::string volume_of(const Keys& drive);
/// True for the image that each start regenerates.
bool is_cloud_init(const std::string& volume);

/// Why storage.cfg denies the storage to this node, as the end of a sentence about it.
std::optional<domain::Defect> storage_denial(const Survey& cluster, const std::string& name);

struct Medium {
    std::string drive;       ///< its key
    std::string value;       ///< of that key
    std::string volume;      ///< as volume_of() returns it
    std::string storage;     ///< empty for a path
    std::string path;        ///< empty: its storage has no files
    bool is_denied = false;  ///< Proxmox VE refuses it on this node, even if the file exists

    /// `value` for an empty drive.
    std::string emptied() const;
};
/// A cloud-init drive is no medium.
std::vector<Medium> media_of(const Survey& cluster, const Keys& settings);

/// Snippets, ROMs, mapped folders, and every absolute path under a key that may name a file.
std::vector<domain::HostPath> host_files_of(const Survey& cluster, const Keys& settings);

}  // namespace inquest::proxmox
