// The guard's own start of a guest: whether it may begin, in which way, and its permit.
#pragma once

#include "vmguard/proxmox/rules/local_guest.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace inquest::proxmox {

enum class StartWay : std::uint8_t {
    none,
    ordinary,
    lower_votes,  ///< `pvecm expected` first
    in_place,     ///< from the file where it is, without a change in /etc/pve
};

struct QuorumFacts {
    bool is_quorate = false;
    bool are_missing_nodes_off = false;  ///< corosync lacks some, and each has a receipt
    bool may_lower_votes = false;
    bool may_start_in_place = false;
};

StartWay way_to_start(const QuorumFacts& facts);

/// As Listing::start_blocker.
std::string start_blocker_of(StartWay way);

bool is_start_wanted(const Duty& duty);

/// True if the guard must kill `qm migrate` before a start. That task holds the guest's flock while
/// its ssh waits for a lost target, even if the cluster has never heard of the migration.
/// Pre: prepare_start() has passed, and the guest has no process.
bool may_migration_linger(const LocalGuest& guest);

/// Why the start has to wait. `task`: the start that waits in the hook on the node of the file.
std::optional<vmguard::ActionError> prepare_start(LocalGuest& guest, const std::string& id,
                                                  const GuestFile& file,
                                                  const std::optional<TaskRecord>& task);

/// Returns why there is no permit, if there is none.
std::optional<vmguard::ActionError> give_permit(LocalGuest& guest);

/// What it means that `qm start` has failed with this output.
vmguard::ActionError::Kind start_error_kind(const std::string& output);

/// No permit outlives the guard that gave it. `permit` is its text.
void revoke_permit(LocalGuest& guest, const std::string& permit);

}  // namespace inquest::proxmox
