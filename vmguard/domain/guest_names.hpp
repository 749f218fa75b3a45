// The names of Proxmox VE's guests, which the guard leaves in a file for inquestd: "101 web" on
// each line. inquestd does not read /etc/pve, which may hang. The agreed definition has no name.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace inquest::domain {

inline constexpr const char* guest_names_folder = "/run/inquest/proxmox/";
inline constexpr const char* guest_names_file = "guest-names";
inline constexpr std::size_t guest_names_bytes_max = std::size_t{1} << 20;

using GuestNames = std::map<std::string, std::string>;  ///< by ID

/// Both leave out a name that is no DNS name, which Proxmox VE refuses too.
std::string guest_names_text(const GuestNames& names);
GuestNames parse_guest_names(std::string_view text);

}  // namespace inquest::domain
