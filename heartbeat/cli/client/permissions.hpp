// What a user other than root can do. The modes of the files and sockets enforce it; these checks
// only keep a command from mistaking a lack of permission for a fault.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <filesystem>
#include <optional>

namespace inquest::cli {

/// True if this user may not read `path`. A missing file in a readable folder is not denied.
bool is_denied(const std::filesystem::path& path);

/// True if this user may not read the keys in `etc`.
bool is_ordinary_user(const std::filesystem::path& etc);

/// Refuses a command that needs root, before it asks a question or prints a plan.
std::optional<wire::ErrorReply> permission_refusal(const Command& command);

}  // namespace inquest::cli
