// Passes `inquest vm guard` on to the node that has the VM, since only its guard can examine it.
#pragma once

#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <optional>
#include <string>

namespace inquest::cli {

/// Nothing if the command is this node's to carry out. `what` begins a refusal.
std::optional<wire::Exit> guard_elsewhere(const Command& command, const api::Vms& vms,
                                          const std::string& what);

}  // namespace inquest::cli
