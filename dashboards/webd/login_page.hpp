// What a visitor gets whom Proxmox VE has not admitted. It says nothing of the cluster.
#pragma once

#include "dashboards/webd/proxmox_login.hpp"
#include "dashboards/webd/site.hpp"

#include <string_view>

namespace inquest::web {

/// Is served to everybody.
inline constexpr std::string_view login_style_target = "/login.css";
Response login_style();

/// JSON below /api/, else a short page that leads to Proxmox's log-in under the name `host`.
Response login_refusal(Access access, std::string_view host, std::string_view target);

}  // namespace inquest::web
