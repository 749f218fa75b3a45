// The second half of `init` and `join`: the files are written, inquestd starts, and the checks are
// shown until this node is a member.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/client/node_files.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <string>

namespace inquest::cli {

Folders folders(const Command& command);

/// What the files would be refused for, before they are written.
std::optional<Error> complaints_of(const NodeFiles& files);

/// `uuid` in hexadecimal: the cluster that this node is to be a member of.
wire::Exit become_member(const Command& command, const std::string& uuid);

/// Adds to node.toml the interface that carries each of this node's addresses.
void name_interfaces(NodeFiles& files);

}  // namespace inquest::cli
