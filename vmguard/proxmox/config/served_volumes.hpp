// What a node must prove about a volume that a storage plugin of Proxmox VE serves. Pure.
#pragma once

#include "vmguard/domain/disks.hpp"
#include "vmguard/proxmox/config/syntax.hpp"

#include <optional>
#include <string>

namespace inquest::proxmox {

/// True if one of the storage's servers is a loopback address, where each node finds its own.
bool has_loopback_server(const Keys& storage);

/// For a volume that the kernel shows under no fixed path or volume group. None: storage.cfg or the
/// volume's name proves that all nodes get the same one. `name` is the storage's.
/// With `hosts`: only the addresses behind these names are left to prove.
std::optional<domain::Source> source_to_prove(const Keys& storage, const std::string& name,
                                              const std::string& volume);

}  // namespace inquest::proxmox
