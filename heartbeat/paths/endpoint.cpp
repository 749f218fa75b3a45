#include "heartbeat/paths/endpoint.hpp"

#include "heartbeat/base/ip_address.hpp"

#include <cerrno>
#include <cstring>

namespace inquest::paths {

Result<Endpoint> Endpoint::parse(std::string_view address, std::uint16_t port) {
    const auto parsed = parse_socket_address(address, port);
    if (!parsed) return failed(EINVAL);
    Endpoint endpoint;
    std::memcpy(endpoint.data(), &*parsed, capacity());
    return endpoint;
}

std::uint16_t Endpoint::port() const {
    if (family() == AF_INET) return ntohs(storage_.v4.sin_port);
    if (family() == AF_INET6) return ntohs(storage_.v6.sin6_port);
    return 0;
}

std::string Endpoint::address() const {
    const auto ip = ip_of(data());
    return ip ? ip->to_string() : "";
}

std::string Endpoint::text() const { return endpoint_text(address(), port()); }

socklen_t Endpoint::size() const {
    if (family() == AF_INET) return sizeof(sockaddr_in);
    if (family() == AF_INET6) return sizeof(sockaddr_in6);
    return 0;
}

bool operator==(const Endpoint& a, const Endpoint& b) {
    if (a.family() != b.family() || a.port() != b.port()) return false;
    if (a.family() == AF_INET) {
        return a.storage_.v4.sin_addr.s_addr == b.storage_.v4.sin_addr.s_addr;
    }
    return std::memcmp(&a.storage_.v6.sin6_addr, &b.storage_.v6.sin6_addr, sizeof(in6_addr)) == 0;
}

}  // namespace inquest::paths
