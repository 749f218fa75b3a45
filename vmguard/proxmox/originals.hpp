// What a VM's file said before the guard changed it: its `onboot`, and the keys that tell it from a
// later VM with its ID. All nodes share these files, below /etc/pve/inquest.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/proxmox/config/syntax.hpp"

#include <optional>
#include <string>

namespace inquest::proxmox {

/// Empty: none is saved.
Keys original_of(const std::string& id);
/// Keeps an `onboot` that is saved for the same VM, unless `settings` lack that key. Returns the
/// error, if any.
std::optional<Error> save_original(const std::string& id, const Keys& settings);
void remove_original(const std::string& id);

}  // namespace inquest::proxmox
