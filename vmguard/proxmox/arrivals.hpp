// The target's side of a migration: systemd admits the VM's scope only while Proxmox VE is
// starting the incoming QEMU.
#pragma once

#include "vmguard/proxmox/context.hpp"

#include <map>
#include <string>
#include <vector>

namespace inquest::proxmox {

using CommandLines = std::map<int, std::vector<std::string>>;

/// The processes that are a `qm start` which receives a migration of the VM.
std::vector<int> receivers_of(const CommandLines& processes, const std::string& id);

/// "/proc/PID/fd/N", if that process or a child of it holds a lock on the file. Otherwise empty.
std::string held_lock(int pid, const std::string& file);

/// A VM with a hook script of its own may never ask the guard. It has a permit while the `qm start`
/// that receives its migration holds the VM's lock. Every start holds that lock until its scope
/// exists, so no other can use the permit. Returns when no VM of that kind is awaited any more.
void watch_arrivals(const Context& context);

}  // namespace inquest::proxmox
