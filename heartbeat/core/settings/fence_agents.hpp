// The agents of the package fence-agents, by what their "off" proves. Pure.
//
// An agent's metadata does not tell that: fence_dummy offers the same actions as a power switch.
#pragma once

#include "heartbeat/core/settings/fence_topology.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace inquest {

enum class AgentKind : std::uint8_t {
    unknown,     ///< not in the table: its metadata decides
    controller,  ///< switches the one machine at its address; a plug can only be that address
    outlets,     ///< switches the outlet, blade or virtual machine that the plug names
    storage,     ///< cuts a node off from storage and leaves it running
    no_proof,    ///< its "off" says nothing of the machine
};

AgentKind kind_of_agent(std::string_view agent);

/// True if the agent's plugs may be outlets of a power strip, and not blades or virtual machines.
bool may_switch_outlets(std::string_view agent);

/// For an agent that cuts storage. False only if it is known to leave the IP networks alone.
bool may_shut_network_ports(std::string_view agent);

/// The reason why a device must not be asked for a proof.
struct FenceConfigError {
    std::string what;
    std::string why;
    std::string remedy;

    std::string line() const { return what + ": " + why + ": " + remedy; }
};

/// Objects to the agents of kind `no_proof`.
std::optional<FenceConfigError> objection_to_agent(std::string_view agent);

/// Objects to the plugs of a controller, unless `options` make them its address.
std::optional<FenceConfigError> objection_to_plugs(std::string_view agent,
                                                   std::span<const FenceOption> options);

}  // namespace inquest
