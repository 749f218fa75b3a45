// One reading of /etc/pve. Every access may wait for ever while pmxcfs hangs.
#pragma once

#include "vmguard/proxmox/config/guest_kind.hpp"
#include "vmguard/proxmox/config/syntax.hpp"

#include <tl/expected.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace inquest::proxmox {

/// pmxcfs stores no longer file.
inline constexpr std::size_t pve_file_bytes_max = 1024 * 1024;

struct Guest {
    std::string node;  ///< in whose folder its file is
    bool is_container = false;
    Keys settings{};                   ///< empty: not read
    std::int64_t changed_seconds = 0;  ///< of a locked file, since 1970; 0: not known
    std::string dead_lock{};           ///< of a locked file: the text of dead_lock_file()
    std::string bulk_stopped_on{};     ///< the node whose Bulk Shutdown has stopped it; empty: none
    Keys pending{};                    ///< as parse_pending() returns them

    /// The settings that its next start uses.
    Keys next_settings() const;
    const GuestKind& kind() const { return is_container ? container_kind : vm_kind; }
    /// True if it has an `onboot` that the guard must take over.
    bool starts_itself() const { return bulk_stopped_on.empty() && is_on(settings, "onboot"); }
    std::string name() const { return value_of(settings, kind().name_key); }
};

struct Survey {
    std::string cluster;
    std::string self;
    bool is_quorate = false;
    std::set<std::string> online;
    std::map<std::string, Keys> nodes;    ///< as corosync.conf has them
    std::map<std::string, Guest> guests;  ///< by ID
    std::map<std::string, Keys> storages;
    std::set<std::string> in_ha;                ///< the IDs that pve-ha-manager manages
    std::set<std::string> migratable_mappings;  ///< of PCI devices that can migrate live
    Keys folder_mappings;                       ///< the paths on this node, by their names
    Keys addresses{};                           ///< where ssh reaches each node
    std::string migration_network{};            ///< of datacenter.cfg; empty: it names none
    Keys quorum{};                              ///< that section of corosync.conf
    Keys totem{};                               ///< likewise
    unsigned max_workers = 0;                   ///< of datacenter.cfg; 0: it is not set

    /// An empty one where there is none.
    const Guest& guest(const std::string& id) const;
    /// Proxmox's spelling of a member's name, which is in lower case; empty: it has no such node.
    std::string node_named(const std::string& member) const;
};

/// The error is one line with a remedy.
using Surveyed = tl::expected<Survey, std::string>;

bool is_installed();

/// Reads the settings of this node's guests, and of the `wanted` ones.
Surveyed survey(const std::function<bool(const std::string&)>& wanted);
/// For the command line: all VMs, and an error after ten seconds.
Surveyed survey_in_time();

std::string vm_file(const std::string& node, const std::string& id,
                    const GuestKind& kind = vm_kind);

/// It keeps what the guest's file said before `vm guard`. After `vm unguard` the guard of the
/// guest's node removes it last.
std::string original_file(const std::string& id);

/// There a guard notes a lock that an earlier boot of its node has left.
std::string dead_lock_file(const std::string& id);

}  // namespace inquest::proxmox
