// Hands one mail to an SMTP server.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/notify/message.hpp"
#include "heartbeat/notify/target.hpp"

#include <optional>
#include <string>

namespace inquest::notify {

/// A login or smtps:// needs TLS with a valid certificate. Otherwise this tries STARTTLS with any
/// certificate, and then plain text. If the server refuses the mail under the host's full name,
/// this tries the short one. It connects again only if the server surely has not taken the mail.
std::optional<Error> send_by_smtp(const Target& target, const std::string& password,
                                  const Message& message, Duration timeout);

}  // namespace inquest::notify
