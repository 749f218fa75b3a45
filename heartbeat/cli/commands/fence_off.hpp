// Switching a node off because a person wants it: what the cluster is asked for, and what came of
// it.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/client/conversation.hpp"

#include <string>

namespace inquest::cli {

/// Why `name` cannot be switched off from here, by what the daemon's status says; and whether the
/// person means it: its name is typed, unless --yes was given.
Or<void> may_switch_off(const Command& command, const std::string& name);

/// Has the cluster do it, and looks on until it is proven or has come to nothing:
/// `{"node","off","receipt","why","took_ms","steps":[{"after_ms","what"}]}`, the steps as they were
/// agreed on.
Or<Json> switch_off(const Command& command, const std::string& name);

std::string switched_off_text(const Json& result);
wire::Exit switched_off_exit(const Json& result);

}  // namespace inquest::cli
