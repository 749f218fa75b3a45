// Takes the guarded VMs out of this node's libvirt before the hook is removed. Without the hook,
// `virsh start` would run a second copy of each.
#pragma once

#include <filesystem>
#include <string>

namespace inquest::vmguard {

/// Saves the XML of each guarded domain and of its snapshots in `folder`, and undefines the domain.
/// Disks, NVRAM and TPM state stay. Throws Failure, before any change, if one of them runs.
void undefine_guarded(const std::string& uri, const std::filesystem::path& folder);

}  // namespace inquest::vmguard
