// What the log-in takes from a stranger's headers. Pure.
#pragma once

#include <string>
#include <string_view>

namespace inquest::web {

/// The cookie PVEAuthCookie, still URL-encoded. Empty unless it is safe to put into a header.
std::string_view ticket_in(std::string_view cookies);

/// Proxmox's page under the name in a Host header. Empty unless it is safe to put into HTML.
std::string proxmox_url(std::string_view host);

}  // namespace inquest::web
