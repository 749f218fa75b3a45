// The definition of a Proxmox VE guest as the ledger keeps it: a summary without secrets. The guest
// starts from its file in /etc/pve, which every node has. Pure.
//
//   proxmox-ve 100 2048 2                      ID, MiB, processors
//   scsi0 none rbd vms/vm-100-disk-0           drive, cache, and the source's kind and name
#pragma once

#include "vmguard/domain/disks.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace inquest::domain {

inline constexpr std::string_view summary_head = "proxmox-ve ";
/// The protocols of a volume on a shared storage other than RBD, and on a storage of one node.
inline constexpr const char* shared_volume = "pve";
inline constexpr const char* local_volume = "pve-local";

struct Summary {
    std::string id;
    std::uint32_t memory_mib = 0;
    std::uint16_t vcpus = 0;
    std::vector<Disk> disks{};  ///< those that the guest writes, ascending by drive
};

std::string to_text(const Summary& summary);
/// Any other text gives an empty ID.
Summary parse_summary(std::string_view text);

bool is_vm_id(std::string_view text);
/// Pre: is_vm_id(id).
std::string uuid_of_id(const std::string& id);
/// Empty for the uuid of another hypervisor.
std::string id_of_uuid(const std::string& uuid);

}  // namespace inquest::domain
