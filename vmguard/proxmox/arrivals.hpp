// The target's side of a migration: systemd admits the VM's scope only while Proxmox VE is
// starting the incoming QEMU.
#pragma once

#include "vmguard/proxmox/context.hpp"

#include <map>
#include <string>
#include <vector>

namespace inquest::proxmox {

/// The text of the permit for an incoming migration.
inline constexpr const char* incoming_start = "arrival";

/// Records the epoch of the copy that comes in, and permits its scope. False: that has failed.
bool permit_arrival(const std::string& id, std::uint64_t epoch);

/// Keeps an incoming migration in the hook until this node is the VM's co-owner. Nothing: the rules
/// decide now.
std::optional<Error> await_offer(const Context& context, const std::string& id);

/// Lists a QEMU that is admitted, and does not exist yet, as a copy that comes in.
void add_admission(vmguard::ListedVm& vm, bool has_qemu);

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
