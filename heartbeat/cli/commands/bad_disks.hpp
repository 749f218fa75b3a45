// A node with a bad state disk misses a change of voters. It then refuses the grants of the others,
// and loses its lease and its VMs. From release 0.5 on the coordinator delays such a change.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <optional>
#include <string>

namespace inquest::cli {

/// Before `node` joins or leaves: warns of each other node with a bad state disk, and asks at a
/// terminal. Returns the refusal `what` if the person declines.
std::optional<wire::ErrorReply> ask_about_bad_disks(const Command& command, const std::string& node,
                                                    const std::string& what);

}  // namespace inquest::cli
