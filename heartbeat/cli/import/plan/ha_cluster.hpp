// One reading of all that pve-ha-manager knows.
#pragma once

#include "heartbeat/cli/import/plan/ha_files.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace inquest::cli::importing {

struct HaCluster {
    proxmox::Survey survey{};
    SectionFile resources{};
    SectionFile groups{};
    SectionFile rules{};
    ManagerStatus status{};
    std::string commands{};  ///< ha/crm_commands: the requests that the CRM has not read yet
    proxmox::Keys datacenter{};
    std::map<std::string, std::optional<Record>> records{};  ///< by ID; nothing: it is damaged
    std::int64_t wall_seconds = 0;

    /// nullptr where there is none.
    const Section* resource(const std::string& id) const;
    /// nullptr where there is none, or it is damaged, or it belongs to an earlier VM.
    const Record* record(const std::string& id) const;
    bool has_damaged_record(const std::string& id) const;
    /// Has a new guest taken the ID of the VM in the record?
    bool is_replaced(const std::string& id) const;
    /// The state that its resource asks for; empty: it has no resource.
    std::string requested_state(const std::string& id) const;
    bool manages(const std::string& id) const;
    /// As requested_state(), but for an imported VM the state from before the import.
    std::string original_state(const std::string& id) const;
};

}  // namespace inquest::cli::importing
