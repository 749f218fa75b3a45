#include "heartbeat/bus/knet_sends.hpp"

#include "heartbeat/base/send_buffer.hpp"

#include <atomic>
#include <cerrno>
#include <cstddef>
#include <dlfcn.h>
#include <ifaddrs.h>
#include <netinet/in.h>
#include <span>
#include <sys/socket.h>

namespace inquest::bus {
namespace {

/// A send also fails once for an ICMP error that another peer has caused.
constexpr int send_attempts = 3;

std::atomic<int> dropping_port{-1};
/// No other thread sends to the bus's port.
thread_local bool is_knet_thread = false;

// dlsym takes the linker's lock, so it runs before main().
const auto libc_sendto = reinterpret_cast<decltype(&::sendto)>(::dlsym(RTLD_NEXT, "sendto"));
const auto libc_sendmsg = reinterpret_cast<decltype(&::sendmsg)>(::dlsym(RTLD_NEXT, "sendmsg"));
const auto libc_getifaddrs =
    reinterpret_cast<decltype(&::getifaddrs)>(::dlsym(RTLD_NEXT, "getifaddrs"));

bool goes_to_bus(const void* address, socklen_t size) {
    static_assert(offsetof(sockaddr_in, sin_port) == offsetof(sockaddr_in6, sin6_port));
    if (address == nullptr || size < sizeof(sockaddr_in)) return false;
    const sa_family_t family = static_cast<const sockaddr*>(address)->sa_family;
    return (family == AF_INET || family == AF_INET6) &&
           ntohs(static_cast<const sockaddr_in*>(address)->sin_port) == dropping_port;
}

template <typename Send>
ssize_t send_or_drop(int socket, std::size_t bytes, const Send& send) {
    is_knet_thread = true;
    for (int attempt = 0; attempt < send_attempts; ++attempt) {
        const ssize_t sent = send();
        // knet learns the MTU from these two errors, and goes on to the next link.
        if (sent >= 0 || errno == EMSGSIZE || errno == EPERM) return sent;
        if (errno == ENOBUFS) break;
        if (errno == EAGAIN) grow_send_buffer(socket);
    }
    return static_cast<ssize_t>(bytes);
}

}  // namespace

void drop_failed_sends_to(std::uint16_t port) { dropping_port = port; }

}  // namespace inquest::bus

extern "C" int getifaddrs(ifaddrs** list) noexcept {
    if (!inquest::bus::is_knet_thread) return inquest::bus::libc_getifaddrs(list);
    errno = EWOULDBLOCK;
    return -1;
}

extern "C" ssize_t sendto(int fd, const void* data, std::size_t bytes, int flags,
                          const sockaddr* to, socklen_t to_bytes) {
    using namespace inquest::bus;
    const auto once = [&] { return libc_sendto(fd, data, bytes, flags, to, to_bytes); };
    return goes_to_bus(to, to_bytes) ? send_or_drop(fd, bytes, once) : once();
}

extern "C" ssize_t sendmsg(int fd, const msghdr* message, int flags) {
    using namespace inquest::bus;
    const auto once = [&] { return libc_sendmsg(fd, message, flags); };
    if (!goes_to_bus(message->msg_name, message->msg_namelen)) return once();
    std::size_t bytes = 0;
    for (const iovec& piece : std::span(message->msg_iov, message->msg_iovlen))
        bytes += piece.iov_len;
    return send_or_drop(fd, bytes, once);
}
