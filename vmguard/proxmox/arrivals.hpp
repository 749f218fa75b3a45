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

using CommandLines = std::map<int, std::vector<std::string>>;

/// True if the `qm start` that receives a migration of the VM runs, and no other start of it does.
/// Another one needs about a second to load, so a poll sees it before it can use the permit.
bool is_arriving_alone(const CommandLines& processes, const std::string& id);

/// A VM with a hook script of its own may never ask the guard. It has a permit while it arrives
/// alone. Returns when no VM of that kind is awaited any more.
void watch_arrivals(const Context& context);

}  // namespace inquest::proxmox
