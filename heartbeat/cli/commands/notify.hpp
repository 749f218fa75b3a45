// `inquest notify`, and its lines in `inquest doctor`.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/notify/target.hpp"

#include <map>
#include <string>

namespace inquest::cli {

wire::Exit run_notify(const Command& command);

void add_notify_checks(const Command& command, api::Checks& checks);

/// By name, without those that this version cannot read.
Or<std::map<std::string, notify::Target>> notify_targets(const Command& command);

/// True if the file has changed.
Or<bool> store_notify_secret(const Command& command, const std::string& name,
                             const notify::Target& target, const std::string& typed);

}  // namespace inquest::cli
