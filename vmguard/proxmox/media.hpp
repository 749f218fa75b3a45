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

/// After a start without these media. One whose storage was only silent or not mounted becomes a
/// pending change, so that every node knows of it.
std::optional<Error> keep_pending(const Survey& cluster, const std::string& id,
                                  std::vector<Medium> media);

/// The options of `qm set` that insert those of them which this node has by now.
std::vector<std::string> returned_media(const Survey& cluster, const Guest& guest);

}  // namespace inquest::proxmox
