// A message in the form that its receiver expects. Names and reasons stay text in each form.
#pragma once

#include "heartbeat/notify/message.hpp"
#include "heartbeat/notify/target.hpp"

#include <string>
#include <vector>

namespace inquest::notify {

/// The address that mail comes from. `host` is this machine's name.
std::string mail_sender(const Target& target, const std::string& host);

/// RFC 5322, with line feeds.
std::string mail_text(const Target& target, const Message& message, const std::string& host);

struct HttpPost {
    std::string url;
    std::vector<std::string> headers;
    std::string body;
};
HttpPost webhook_post(const Target& target, const std::string& secret, const Message& message);

/// NAME=value, for a program that gets the body on standard input.
std::vector<std::string> program_environment(const Message& message);

}  // namespace inquest::notify
