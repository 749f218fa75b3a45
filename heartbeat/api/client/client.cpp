#include "heartbeat/api/client/client.hpp"

#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/wire/local/reply_pieces.hpp"

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <fstream>
#include <poll.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace inquest::api {
namespace {

constexpr const char* look_into_log = "check its log: journalctl -u inquestd";

void set_wait(int socket, int option, std::chrono::seconds wait) {
    const timeval length{.tv_sec = wait.count(), .tv_usec = 0};
    setsockopt(socket, SOL_SOCKET, option, &length, sizeof length);
}

/// Does the process exist that the lock beside the socket names?
bool is_locked(const std::filesystem::path& socket) {
    long pid = 0;
    std::ifstream(socket.parent_path() / "inquestd.lock") >> pid;
    std::string name;
    std::ifstream("/proc/" + std::to_string(pid) + "/comm") >> name;
    return name == "inquestd";
}

/// Why the daemon cannot be asked, in the words of a person who has to do something about it.
wire::ErrorReply refusal(const std::string& path, int error) {
    const std::string why = path + ": " + std::generic_category().message(error);
    switch (error) {
        case ENOENT:
        case ECONNREFUSED:
        case ENOTDIR:
            if (is_locked(path))
                return {{"inquestd is starting or stopping", why, "try again in a moment"},
                        wire::Exit::failed};
            return {{"inquestd is not running", why,
                     "systemctl start inquestd; journalctl -u inquestd shows why it stopped"},
                    wire::Exit::failed};
        case EACCES:
        case EPERM:
            return {{"not permitted to ask inquestd", why, "run this as root"},
                    wire::Exit::not_permitted};
        case EAGAIN:
            return {{"inquestd does not answer",
                     "no reply from " + path + " within " + std::to_string(wait_max.count()) + " s",
                     look_into_log},
                    wire::Exit::failed};
        case EPIPE:
        case ECONNRESET:
            return {{"inquestd closed the connection", path + " was closed before the answer",
                     look_into_log},
                    wire::Exit::failed};
        default: return {{"cannot query inquestd", why, look_into_log}, wire::Exit::failed};
    }
}

/// A call that a signal interrupted is made again.
template <typename Call>
auto repeated(Call call) {
    auto result = call();
    while (result < 0 && errno == EINTR) result = call();
    return result;
}

}  // namespace

Client::Client(Descriptor socket, std::filesystem::path path)
    : socket_(std::move(socket)), path_(std::move(path)) {}

wire::ErrorReply Client::trouble(int error) const { return refusal(path_.string(), error); }

Or<Client> Client::connect(const std::filesystem::path& folder) {
    std::filesystem::path path = folder / "inquestd.sock";
    const std::filesystem::path read_only = folder / "watch.sock";
    const bool is_denied = ::access(path.c_str(), R_OK) != 0 && errno == EACCES;
    if (is_denied && ::access(read_only.c_str(), F_OK) == 0) path = read_only;
    Descriptor fd = service::connected_socket(path, {.patience = wait_max});
    if (const int error = errno; !fd.is_open())
        return tl::unexpected(refusal(path.string(), error));
    return Client(std::move(fd), path);
}

Or<void> Client::send(const wire::Request& request) {
    const std::string text = wire::to_text(request);
    const ssize_t sent =
        repeated([&] { return ::send(socket_.get(), text.data(), text.size(), MSG_NOSIGNAL); });
    if (sent < 0) return tl::unexpected(trouble(errno));
    return {};
}

Or<std::string> Client::receive(Wait wait) {
    set_wait(socket_.get(), SO_RCVTIMEO,
             wait == Wait::bounded ? wait_max : std::chrono::seconds(0));
    std::string text;
    for (bool is_whole = false; !is_whole;) {
        // The first call only asks for the message's length.
        const ssize_t length =
            repeated([&] { return recv(socket_.get(), nullptr, 0, MSG_PEEK | MSG_TRUNC); });
        if (length < 0) return tl::unexpected(trouble(errno));
        if (length == 0) return tl::unexpected(trouble(EPIPE));
        if (text.size() + static_cast<std::size_t>(length) > wire::reply_bytes_max)
            return tl::unexpected(trouble(EMSGSIZE));
        std::string piece(static_cast<std::size_t>(length), '\0');
        if (repeated([&] { return recv(socket_.get(), piece.data(), piece.size(), 0); }) < 0)
            return tl::unexpected(trouble(errno));
        is_whole = wire::add_piece(text, std::move(piece));
    }
    if (auto error = wire::parse_error_reply(text)) return tl::unexpected(std::move(*error));
    return text;
}

bool Client::is_readable(Duration timeout) const {
    pollfd ready{.fd = socket_.get(), .events = POLLIN, .revents = 0};
    return ::poll(&ready, 1, static_cast<int>(timeout / std::chrono::milliseconds(1))) == 1;
}

Or<Client> send_request(const std::filesystem::path& run, const wire::Request& request) {
    Or<Client> client = Client::connect(run);
    if (!client) return client;
    if (const auto sent = client->send(request); !sent) return tl::unexpected(sent.error());
    return client;
}

Or<std::string> ask_text(const std::filesystem::path& run, const wire::Request& request,
                         Client::Wait wait) {
    Or<Client> client = send_request(run, request);
    if (!client) return tl::unexpected(client.error());
    return client->receive(wait);
}

wire::ErrorReply invalid_reply() {
    return {{"invalid reply from inquestd", "it is not a JSON object",
             "install the same version of inquest and inquestd"},
            wire::Exit::failed};
}

}  // namespace inquest::api
