#include "heartbeat/cli/client/fence_line.hpp"

#include "heartbeat/base/service/local_socket.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <poll.h>
#include <string>
#include <string_view>
#include <sys/socket.h>
#include <utility>

namespace inquest::cli {
namespace {

using namespace std::chrono_literals;

/// Beyond the device's own time, for a daemon that is busy.
constexpr Duration grace = 5s;

tl::unexpected<wire::ErrorReply> trouble(const std::filesystem::path& path, int error) {
    const bool denied = error == EACCES || error == EPERM;
    const bool absent = error == ENOENT || error == ECONNREFUSED;
    return tl::unexpected(wire::ErrorReply{
        {path.string(), absent ? "inquest-fenced is not listening there" : std::strerror(error),
         denied ? "run it as root" : "systemctl start inquest-fenced; then again"},
        denied ? wire::Exit::not_permitted : wire::Exit::failed});
}

}  // namespace

Or<FenceLine> FenceLine::connect(const std::filesystem::path& folder) {
    std::filesystem::path path = folder / "fenced.sock";
    Descriptor fd = service::connected_socket(path, {.patience = std::chrono::seconds(5)});
    if (!fd.is_open()) return trouble(path, errno);
    return FenceLine(std::move(fd), std::move(path));
}

Or<wire::AgentReport> FenceLine::rehearse(const wire::AgentCall& call) {
    ++last_.value;
    const std::string order = wire::to_text(wire::FenceRehearse{.id = last_, .call = call});
    if (::send(socket_.get(), order.data(), order.size(), MSG_NOSIGNAL) < 0)
        return trouble(path_, errno);
    const auto end = std::chrono::steady_clock::now() + call.timeout + grace;
    std::string text;
    while (true) {
        const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(
            end - std::chrono::steady_clock::now());
        pollfd readable{.fd = socket_.get(), .events = POLLIN, .revents = 0};
        const int ready = ::poll(&readable, 1, static_cast<int>(std::max(left, 0ms).count()));
        if (ready < 0 && errno == EINTR) continue;
        if (ready < 0) return trouble(path_, errno);
        if (ready == 0) return trouble(path_, ETIMEDOUT);
        text.assign(wire::fence_message_bytes_max + 1, '\0');
        const ssize_t length = ::recv(socket_.get(), text.data(), text.size(), 0);
        if (length < 0 && errno == EINTR) continue;
        if (length <= 0) return trouble(path_, length == 0 ? ECONNRESET : errno);
        const auto answer = wire::parse_agent_report(
            std::string_view(text).substr(0, static_cast<std::size_t>(length)));
        if (!answer) return trouble(path_, EPROTO);
        if (answer->id == last_ && answer->answer != wire::AgentOutcome::begun) return *answer;
    }
}

}  // namespace inquest::cli
