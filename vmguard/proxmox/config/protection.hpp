// The keys that the guard sets in a guarded VM's file, and how it takes them back. Pure.
//
// A VM has one hook script. The guard replaces a user's script by one that runs both, and whose
// name contains the user's. So a clone, a snapshot or a backup still knows which script was its
// own.
#pragma once

#include "vmguard/proxmox/config/syntax.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::proxmox {

inline constexpr const char* our_hook_script = "local:snippets/inquest";
inline constexpr const char* our_tag = "inquest";

/// The value of `hookscript` that asks the guard, and runs `script` too unless that is empty.
/// Nothing: the name of `script` cannot be chained.
std::optional<std::string> hook_with(const std::string& script);
/// The user's script in a value of hook_with(), or empty. Nothing: the value is not the guard's.
std::optional<std::string> chained_script(const std::string& hookscript);

/// Both return the arguments for `qm set` or `pct set`; empty: nothing is to change.
std::vector<std::string> protecting_arguments(const Keys& settings);
std::vector<std::string> restoring_arguments(const Keys& settings, bool had_onboot);

bool has_our_tag(const Keys& settings);
bool has_our_hook(const Keys& settings);

/// The guard sets and removes its tag together with its hook script, and clones, snapshots and
/// backups copy both. So only a user's edit leaves one without the other.
enum class TagEdit : std::uint8_t { none, added, removed };
TagEdit tag_edit_of(const Keys& settings);

/// The keys of a guest's file that tell it from a later guest with the same ID.
Keys identity_of(const Keys& settings);
/// Has another guest taken the ID of the one that had `before`? A new uuid alone is an edit.
bool is_other_vm(const Keys& before, const Keys& now);
/// True if a clone, a restore or a rollback has brought the hook script. `original` is what the
/// guard has saved under this ID; empty: nothing.
bool is_copy(const Keys& original, const Keys& now);
/// True if `now` is a restored backup of the guest that had `before`. A clone is not, and neither
/// is a restore with `--unique`.
bool is_same_guest(const Keys& before, const Keys& now);

}  // namespace inquest::proxmox
