// The two refusals of a start that the guard has not asked for. Both hold while no guard runs.
//
//   the hook script   a key in the VM's file names it, so it refuses on every node
//   the assertion     systemd starts a VM's scope or a container's unit only while a permit exists
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::proxmox {

/// These return the error, if any.
std::optional<Error> install_hook_script();
/// Writes the script that `hookscript` names, if that chains a user's script (protection.hpp).
std::optional<Error> install_chain(const std::string& hookscript);
/// Every guest gets the one for a scope, which also records that it is guarded. A `guest` that the
/// survey lacks keeps what it has.
std::optional<Error> add_assertion(const std::string& id, const Guest& guest);
bool has_container_assertion(const std::string& id);
/// systemd keeps the unit of a running or failed container loaded, and would miss a change of its
/// assertion. This reloads systemd if one has changed.
std::optional<Error> load_assertions();

void remove_assertion(const std::string& id);
/// The IDs that have one.
std::set<std::string> asserted_ids();

/// Files below /run, one for each VM. They outlive the guard, and no boot.
class Flags {
 public:
    explicit constexpr Flags(const char* folder) : folder_(folder) {}

    bool set(const std::string& id, const std::string& text = "1") const;
    void clear(const std::string& id) const;
    /// Empty: it is not set.
    std::string text(const std::string& id) const;
    bool has(const std::string& id) const { return !text(id).empty(); }
    std::vector<std::string> ids() const;

    /// A flag that exists only as long as `target` does. It replaces no other.
    void link(const std::string& id, const std::string& target) const;
    /// Empty: the flag is no link.
    std::string target(const std::string& id) const;
    void clear_link(const std::string& id) const;

 private:
    const char* folder_;
};

inline constexpr Flags permits("/run/inquest/starts/");

}  // namespace inquest::proxmox
