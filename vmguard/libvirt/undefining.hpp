// Takes VMs out of this node's libvirt before the hook lets them pass: when one is unguarded, and
// when the hook is removed. `virsh start` would run a second copy of each.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/libvirt/connection.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace inquest::vmguard {

/// Saves the XML of each guarded domain and of its snapshots in `folder`, and undefines the domain.
/// Disks, NVRAM and TPM state stay. Throws Failure, before any change, if one of them runs.
void undefine_guarded(const std::string& uri, const std::filesystem::path& folder);

/// The same for one domain, whose XML goes to `folder`/NAME.`suffix`. Returns the error, if any.
std::optional<Error> undefine(const Domain& domain, const std::filesystem::path& folder,
                              const std::string& suffix);

}  // namespace inquest::vmguard
