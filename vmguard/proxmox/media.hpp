// Empties the drives whose media this node lacks, because Proxmox VE would not start the VM.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/time.hpp"
#include "vmguard/proxmox/config/needs.hpp"

#include <optional>
#include <string>
#include <vector>

namespace inquest::proxmox {

bool is_missing(const Medium& medium, Duration patience);

/// For a start. Like `qm start`, it first tries to mount a medium's storage.
std::vector<Medium> missing_media(const Survey& cluster, const std::string& id);

/// Both edit the VM's file in this node's folder, under qm's lock. `qm set` could not undo the
/// edit after a failed start, because it accepts no medium that is missing.
std::optional<Error> eject(const Survey& cluster, const std::string& id,
                           const std::vector<Medium>& media);
std::optional<Error> put_back(const Survey& cluster, const std::string& id,
                              const std::vector<Medium>& media);

}  // namespace inquest::proxmox
