// Delivers one message to one target.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/notify/message.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace inquest::notify {

/// What this node lacks for the target: its secret, a mailer, or its program.
std::optional<Error> missing_for(const std::filesystem::path& etc, const std::string& name,
                                 const std::string& settings);

/// Blocks for `delivery_timeout` at most. Any thread may call it. An error has no secret in it.
std::optional<Error> deliver(const std::filesystem::path& etc, const std::string& name,
                             const std::string& settings, const Message& message);

}  // namespace inquest::notify
