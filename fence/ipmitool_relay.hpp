// Stands between fence_ipmilan and ipmitool, so that no process has the password as an argument.
//
// The agent gets no password, and inquest-fenced as its `ipmitool_path`. That process reads the
// login from the agent's side input, and becomes ipmitool, which reads the password from a file.
#pragma once

#include "fence/processes.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <span>
#include <vector>

namespace inquest::fence {

/// Sets the input and the side input of an IPMI agent.
void give_relayed_input(Launch& launch, AgentAction action, wire::AgentCall call,
                        std::vector<FenceOption> secrets);

/// True for the arguments with which the agent calls ipmitool.
bool is_ipmitool_call(std::span<char*> arguments);
/// Returns only after a failure, with the exit code.
int relay_to_ipmitool(std::span<char*> arguments);

}  // namespace inquest::fence
