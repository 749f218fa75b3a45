// The disk images of simulated VMs, the storages that hold them, and the XML that names them.
//
// All machines mount two shared storages, `san` and `nas`. Each also has a local folder. A
// world may also have Ceph; the path of an image there is `pool/image`.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"
#include "vmguard/domain/disks.hpp"
#include "vmguard/domain/evidence.hpp"
#include "vmguard/domain/identity.hpp"

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::sim {

/// Storages, as `covers` of a fence device names them.
inline constexpr const char* san_storage = "nfs:san";
inline constexpr const char* nas_storage = "nfs:nas";
inline constexpr const char* ceph_storage = "rbd:vms";
inline constexpr const char* local_storage = "";

struct SharedStorage {
    std::string_view word;  ///< in a timeline
    const char* name;
    std::string_view folder;
};

inline constexpr std::array shared_storages{SharedStorage{"san", san_storage, "/san/"},
                                            SharedStorage{"nas", nas_storage, "/nas/"},
                                            SharedStorage{"ceph", ceph_storage, "vms/"}};

/// The paths of the images that a VM writes, in the order of its disks.
using Images = std::vector<std::string>;

std::string image_path(std::string_view storage, std::string_view name);
std::string storage_of(std::string_view path);
bool is_on_ceph(std::string_view path);
const std::string& path_of(const domain::Source& source);
/// Is the image on one of these storages?
bool are_disks_fenced(const std::vector<std::string>& storages, std::string_view path);
bool all_lie_on(const std::vector<std::string>& storages, const Images& images);

/// The texts of the notes on the shared storages, by their paths.
using DiskNotes = std::map<std::string, std::string>;
/// The folder of a VM's note; empty: none of its images is a file on shared storage.
std::string note_folder(const Images& images);

/// `mirror`: a block job copies the first disk to that path; empty: no job runs.
std::string domain_text(const VmUuid& uuid, std::string_view name, const Images& images,
                        std::string_view mirror = "");
Images images_of(std::string_view xml);
std::vector<AgreedDisk> agreed_disks(const Images& images);
/// The images of one storage have one subject, like the files of one folder.
domain::FoundDisk found_image(const std::string& path, const domain::Identity& identity);
std::vector<DiskEvidence> agreed_evidence(const Images& images);

}  // namespace inquest::sim
