// What `ha-manager crm-command node-maintenance` has requested. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace inquest::proxmox {

/// `status` is the text of ha/manager_status. Nothing: it is damaged.
std::optional<bool> is_maintenance_requested(std::string_view status, const std::string& node);

}  // namespace inquest::proxmox
