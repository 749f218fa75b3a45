#include "heartbeat/bus/address.hpp"

#include "heartbeat/base/ip_address.hpp"

#include <cerrno>
#include <netinet/in.h>
#include <unistd.h>

namespace inquest::bus {

std::optional<sockaddr_storage> socket_address(std::string_view text, std::uint16_t port) {
    return parse_socket_address(text, port);
}

int bind_error(const sockaddr_storage& address) {
    const int socket = ::socket(address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (socket < 0) return errno;
    const socklen_t size =
        address.ss_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
    const auto* any = reinterpret_cast<const sockaddr*>(&address);
    const int error = ::bind(socket, any, size) == 0 ? 0 : errno;
    ::close(socket);
    return error;
}

}  // namespace inquest::bus
