// "Start at boot" of a guarded guest. The guard saves it, and writes `onboot: 0`. Pure.
//
// The guard deletes a user's own `onboot: 0`, which is the default. So a clone or a backup that has
// this line and the hook script is of a guest whose setting was on.
#pragma once

#include "vmguard/proxmox/config/survey.hpp"

#include <cstdint>
#include <string>

namespace inquest::proxmox {

/// `original` is what the guard has saved. A user who deletes the key turns the setting off.
bool starts_at_boot(const Keys& original, const Keys& settings);
/// True if the file has an `onboot: 0` that is not the guard's.
bool has_users_zero(const Keys& original, const Keys& settings);

/// The guest's settings, without an `onboot` that it may keep.
Keys settings_to_protect(const Guest& guest);

/// The guest's file with the guard's `onboot: 0` turned on. Its snapshots stay as they are.
std::string with_onboot(std::string file);

/// A guest of this node that has the mark of a Bulk Shutdown.
struct BulkStop {
    bool is_of_this_boot = true;
    bool is_wanted = false;   ///< by a current ledger
    bool is_stopped = false;  ///< the same
    bool runs_on = false;     ///< it runs, and no task is stopping it
    bool starts_at_boot = false;
};

enum class BulkStopStep : std::uint8_t { wait, return_onboot, start, forget };
BulkStopStep next_step(const BulkStop& stop);

}  // namespace inquest::proxmox
