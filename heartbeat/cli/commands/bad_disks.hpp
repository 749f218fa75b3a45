// A node with a bad state disk misses a change of members. The coordinator delays each part of the
// change that would cost that node its lease, and the administrator should know that beforehand.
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
