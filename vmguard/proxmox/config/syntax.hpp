// The syntax of the files in /etc/pve. Pure; a line that is not understood is skipped.
#pragma once

#include <initializer_list>
#include <map>
#include <set>
#include <string>
#include <string_view>

namespace inquest::proxmox {

using Keys = std::map<std::string, std::string>;

/// Empty where the key is missing.
std::string value_of(const Keys& keys, const std::string& key);
bool is_on(const Keys& keys, const std::string& key);
unsigned count_of(const Keys& keys, const std::string& key, unsigned otherwise);
/// True for a stem with a number: `scsi0`.
bool is_numbered(const std::string& key, std::initializer_list<std::string_view> stems);

/// A VM's current settings, without pending changes and snapshots. `lxc.mount.entry` may be
/// repeated, and has one line for each.
Keys parse_vm_file(const std::string& text);

/// The changes that the next start applies. A key that it deletes has an empty value.
Keys parse_pending(const std::string& text);

/// The guest's file with `to` in place of the value `from`. Its snapshots stay as they are.
std::string with_value(const std::string& text, const std::string& key, const std::string& from,
                       const std::string& to);

/// The VM's file with a pending change, if the key is `from`. One that it has already wins.
std::string with_pending(const std::string& text, const std::string& key, const std::string& from,
                         const std::string& to);

/// `san:vm-100-disk-0,cache=none`. A part without a name gets the name `first`.
Keys parse_options(const std::string& text, const std::string& first);

/// storage.cfg and resources.cfg: the sections by their names, each with its kind under "type".
std::map<std::string, Keys> parse_sections(const std::string& text);

/// The names in mapping/pci.cfg that have `live-migration-capable`.
std::set<std::string> parse_migratable_mappings(const std::string& text);

/// The folders of mapping/directory.cfg on that node, by their names.
Keys parse_folder_mappings(const std::string& text, const std::string& node);

/// The nodes of corosync.conf by their names.
std::map<std::string, Keys> parse_corosync_nodes(const std::string& text);

/// The keys of one of its sections, with those of the sections inside that.
Keys parse_corosync_section(const std::string& text, const std::string& name);

}  // namespace inquest::proxmox
