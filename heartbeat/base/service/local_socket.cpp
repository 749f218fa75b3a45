#include "heartbeat/base/service/local_socket.hpp"

#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/base/shortage.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

namespace inquest::service {
namespace {

constexpr int backlog = 16;
constexpr int kind = SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC;

std::optional<sockaddr_un> address_of(const std::filesystem::path& path) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    const std::string name = path.string();
    if (name.size() >= sizeof address.sun_path) return std::nullopt;
    std::memcpy(address.sun_path, name.c_str(), name.size() + 1);
    return address;
}

}  // namespace

Descriptor listening_socket(const std::filesystem::path& path, std::string_view program,
                            Callers callers) {
    const auto address = address_of(path);
    if (!address)
        throw Failure(path.string() +
                      ": the name is too long for a socket: choose a shorter --run");
    ::unlink(path.c_str());
    Descriptor fd(::socket(AF_UNIX, kind, 0));
    const mode_t before = ::umask(callers == Callers::root ? 0177 : 0111);
    const auto* const to = reinterpret_cast<const sockaddr*>(&*address);
    const bool listens =
        ::bind(fd.get(), to, sizeof *address) == 0 && ::listen(fd.get(), backlog) == 0;
    const int error = errno;
    ::umask(before);
    if (!listens) {
        throw Failure(fmt::format("{}: {}: make the directory writable for {}", path.string(),
                                  std::strerror(error), program));
    }
    return fd;
}

Descriptor connected_socket(const std::filesystem::path& path, const Connecting& how) {
    const auto address = address_of(path);
    if (!address) {
        errno = ENAMETOOLONG;
        return {};
    }
    const timeval patience{.tv_sec = how.patience.count()};
    Descriptor fd(
        ::socket(AF_UNIX, how.type | SOCK_CLOEXEC | (patience.tv_sec == 0 ? SOCK_NONBLOCK : 0), 0));
    if (!fd.is_open()) {
        note_shortage(errno);
        return {};
    }
    // This bounds connect() too, see unix(7).
    ::setsockopt(fd.get(), SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    const auto* const to = reinterpret_cast<const sockaddr*>(&*address);
    if (TEMP_FAILURE_RETRY(::connect(fd.get(), to, sizeof *address)) != 0) return {};
    return fd;
}

Received receive(int fd, std::span<std::byte> buffer, std::size_t& length) {
    const ssize_t got =
        TEMP_FAILURE_RETRY(::recv(fd, buffer.data(), buffer.size(), MSG_DONTWAIT | MSG_TRUNC));
    if (got < 0 && errno == EAGAIN) return Received::nothing_yet;
    if (got <= 0) return Received::end;
    if (static_cast<std::size_t>(got) > buffer.size()) return Received::too_long;
    length = static_cast<std::size_t>(got);
    return Received::message;
}

Sent send(int fd, std::span<const std::byte> message) {
    if (TEMP_FAILURE_RETRY(
            ::send(fd, message.data(), message.size(), MSG_DONTWAIT | MSG_NOSIGNAL)) >= 0)
        return Sent::all;
    return errno == EAGAIN ? Sent::no_room : Sent::failed;
}

Sent send(int fd, std::string_view message) { return send(fd, std::as_bytes(std::span(message))); }

Sent flush(int fd, std::deque<std::string>& outbox) {
    for (; !outbox.empty(); outbox.pop_front()) {
        if (const Sent sent = send(fd, outbox.front()); sent != Sent::all) return sent;
    }
    return Sent::all;
}

void enlarge_send_buffer(int fd, int bytes) {
    if (::setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof bytes) != 0)
        ::setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
}

bool is_trusted(int fd) {
    ucred peer{};
    socklen_t length = sizeof peer;
    return ::getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &length) == 0 &&
           (peer.uid == 0 || peer.uid == ::geteuid());
}

}  // namespace inquest::service
