// Finds the guest beside which a clone or a restored backup must not start by itself. Pure.
#pragma once

#include "vmguard/proxmox/config/survey.hpp"

#include <optional>
#include <string>

namespace inquest::proxmox {

struct Twin {
    std::string id;
    std::string shared;  ///< a uuid, an address or a disk that both guests have
};

/// Pre: `cluster` has the settings of all guests.
std::optional<Twin> twin_of(const Survey& cluster, const std::string& id);

}  // namespace inquest::proxmox
