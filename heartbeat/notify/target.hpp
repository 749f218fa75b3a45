// Where messages go. The ledger stores a target's settings; its secret is a file on each node.
#pragma once

#include "heartbeat/base/error.hpp"

#include <tl/expected.hpp>

#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::notify {

inline constexpr const char* sendmail_program = "/usr/sbin/sendmail";

/// Exactly one of `mail`, `webhook` and `program` is set.
struct Target {
    std::vector<std::string> mail;  ///< the recipients
    std::string from;
    std::string smtp;  ///< empty: the host's sendmail
    std::string user;
    std::string webhook;  ///< json, ntfy, slack, teams or gotify
    std::string url;      ///< empty: the URL is the secret
    bool token = false;
    std::string program;
};

/// Names the option of `inquest notify add` that is wrong, and what is expected.
std::optional<Error> check(const Target& target);

/// One line of JSON, without the fields that are empty.
std::string to_settings(const Target& target);
tl::expected<Target, Error> parse_settings(std::string_view settings);

/// "mail to root through sendmail".
std::string describe(const Target& target);

/// "password", "token" or "URL"; empty if it needs no secret.
std::string_view secret_kind(const Target& target);

/// Drops a byte order mark and the line end. An error never quotes the text.
tl::expected<std::string, Error> parse_secret(const Target& target, std::string_view text);

inline std::filesystem::path secret_file(const std::filesystem::path& etc,
                                         const std::string& name) {
    return etc / "notify" / name;
}

/// What that file holds: the secret, and the receiver that it is meant for. A target whose receiver
/// changes needs a new secret, so that an old password never goes to another server.
std::string secret_file_text(const Target& target, const std::string& secret);

/// Empty if it needs none. The error says what to do.
tl::expected<std::string, Error> read_secret(const std::filesystem::path& etc,
                                             const std::string& name, const Target& target);

}  // namespace inquest::notify
