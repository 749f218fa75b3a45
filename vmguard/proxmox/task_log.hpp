// Writes an entry into the task list of Proxmox VE, for users who have only its web page.
#pragma once

#include "heartbeat/base/error.hpp"
#include "vmguard/proxmox/context.hpp"

#include <optional>
#include <string>

namespace inquest::proxmox {

struct TaskOutcome {
    std::optional<Error> error;  ///< the task's status
    std::string output{};        ///< its log
};

/// The entry also appears in the guest's Task History, and in the guard's journal. False: Proxmox
/// VE has not listed it.
bool log_task(const Context& context, const std::string& type, const std::string& id,
              const TaskOutcome& outcome);

}  // namespace inquest::proxmox
