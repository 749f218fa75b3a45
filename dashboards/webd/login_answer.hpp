// What pvedaemon's answer says of a ticket. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace inquest::web {

enum class Access : std::uint8_t { granted, no_login, no_privilege, unchecked };

/// A privilege on a path of Proxmox's access control.
struct Privilege {
    const char* path;
    const char* name;
    bool must_propagate;
};

/// What the page demands. Proxmox checks VM.Audit on /vms/ID, and the page shows every guest.
inline constexpr std::array<Privilege, 2> page_privileges{
    {{"/", "Sys.Audit", false}, {"/vms", "VM.Audit", true}}};

/// Judges the HTTP response to a request for the ticket's permissions.
Access access_in(unsigned status, std::string_view body, const Privilege& needed);

}  // namespace inquest::web
