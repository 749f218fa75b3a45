// Could these VMs run on this node, as far as its libvirt and its own files say?
#pragma once

#include "heartbeat/wire/local/guard_line.hpp"
#include "vmguard/libvirt/connection.hpp"
#include "vmguard/libvirt/lister.hpp"
#include "vmguard/rules/hypervisor.hpp"

#include <filesystem>
#include <vector>

namespace inquest::vmguard {

/// What is wrong. Nothing where libvirt has gone meanwhile:
/// then nothing is known. Waits for libvirt, and for the storage of the disks.
PreflightResult libvirt_examination(const Connection& connection, const std::vector<Examined>& vms,
                                    const std::filesystem::path& state, DomainLister& lister);

}  // namespace inquest::vmguard
