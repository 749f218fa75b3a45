// A node that is to be worked on hands its guarded VMs to others first, and gets them back.
#pragma once

#include "heartbeat/cli/client/command_line.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/wire/local.hpp"

#include <string>
#include <vector>

namespace inquest::cli {

struct Departure {
    std::string vm;
    std::string from;
    std::string to;  ///< empty: it cannot go now

    friend bool operator==(const Departure&, const Departure&) = default;
};

/// Where each VM that the node owns would go: to the node with the most memory left, one after the
/// other. Pure: of the reply to `vms`.
std::vector<Departure> departures(const Json& reply, const std::string& node);

/// The VMs that have made room on the node, and run elsewhere since. Pure, as above.
std::vector<Departure> returns(const Json& reply, const std::string& node);

/// Has each VM of the node moved, and waits until they have. Degraded where one has to stay.
wire::Exit drain(const Command& command, const std::string& node, Waiting& waiting);

/// Has those that made room on the node come back, and waits until they have. Degraded as above.
wire::Exit take_back(const Command& command, const std::string& node, Waiting& waiting);

}  // namespace inquest::cli
