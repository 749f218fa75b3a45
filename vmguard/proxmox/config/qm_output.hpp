// Reads the messages of qm. Pure.
#pragma once

#include "heartbeat/core/cluster/vm_state.hpp"

#include <string>
#include <string_view>

namespace inquest::proxmox {

struct MoveFailure {
    FailedMove::Cause cause = FailedMove::Cause::error;
    std::string why;
};

/// From the whole output of a `qm migrate` to `target` that has not moved the VM.
MoveFailure migration_failure(const std::string& output, const std::string& target);

/// True if `qm migrate` has not reached the target by ssh, so that another path may help.
bool says_unreachable(std::string_view output);

/// Does the message of a failed start name something that the node lacks?
bool names_missing_thing(std::string_view message);

/// The line of a failed task's output that gives the cause; never empty.
std::string task_failure(const std::string& output);

}  // namespace inquest::proxmox
