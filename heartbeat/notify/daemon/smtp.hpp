// Hands one mail to an SMTP server.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/notify/message.hpp"
#include "heartbeat/notify/target.hpp"

#include <optional>
#include <string>

namespace inquest::notify {

/// Connects once. A login or smtps:// needs TLS with a valid certificate. Otherwise this uses
/// STARTTLS with any certificate, or plain text if the server does not offer or accept STARTTLS.
std::optional<Error> send_by_smtp(const Target& target, const std::string& password,
                                  const Message& message, Duration timeout);

}  // namespace inquest::notify
