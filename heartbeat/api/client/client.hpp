// The control socket of inquestd, from the asking side: one message out, messages back.
#pragma once

#include "heartbeat/api/json.hpp"
#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <tl/expected.hpp>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <utility>

namespace inquest::api {

/// No wait lasts longer, except one for events that are yet to happen.
inline constexpr std::chrono::seconds wait_max{5};

template <typename T>
using Or = tl::expected<T, wire::ErrorReply>;

class Client {
 public:
    enum class Wait : std::uint8_t { bounded, for_ever };

    template <typename T>
    using Or = api::Or<T>;

    /// Connects to `folder`/inquestd.sock, or to the read-only socket if this user may not.
    static Or<Client> connect(const std::filesystem::path& folder);

    Or<void> send(const wire::Request& request);

    /// The next message; an error reply of the daemon comes back as the error that it is.
    Or<std::string> receive(Wait wait);

    /// A message has come within `timeout`, or the connection has ended.
    bool is_readable(Duration timeout) const;

 private:
    Client(Descriptor socket, std::filesystem::path path);
    wire::ErrorReply trouble(int error) const;

    Descriptor socket_;
    std::filesystem::path path_;
};

/// Connects, and sends the request.
Or<Client> send_request(const std::filesystem::path& run, const wire::Request& request);

/// The reply of the inquestd whose socket is in the folder `run`.
Or<std::string> ask_text(const std::filesystem::path& run, const wire::Request& request,
                         Client::Wait wait = Client::Wait::bounded);

/// The error for a reply that is no JSON object.
wire::ErrorReply invalid_reply();

/// A reply with its text, which `--json` prints: it keeps the fields that this release does not
/// know.
template <typename T>
struct Answer : T {
    std::string json;
};

template <typename T>
Or<Answer<T>> ask(const std::filesystem::path& run,
                  const wire::Request& request = {.verb = T::verb},
                  Client::Wait wait = Client::Wait::bounded) {
    Or<std::string> text = ask_text(run, request, wait);
    if (!text) return tl::unexpected(text.error());
    std::optional<T> reply = parse<T>(*text);
    if (!reply) return tl::unexpected(invalid_reply());
    return Answer<T>{std::move(*reply), std::move(*text)};
}

}  // namespace inquest::api
