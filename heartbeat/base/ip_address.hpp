// IP addresses and endpoints as text and back. A module that includes this needs `asio` in its
// LIBS.
#pragma once

#include <boost/asio/ip/udp.hpp>

#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

namespace inquest {

using IpAddress = boost::asio::ip::address;

/// Takes "192.0.2.1" or "2001:db8::1". Asio alone would also accept a zone, or stop at a zero byte.
inline std::optional<IpAddress> parse_ip(std::string_view text) {
    boost::system::error_code error;
    IpAddress address = boost::asio::ip::make_address(std::string(text), error);
    if (error || text.find('%') != text.npos || text.find('\0') != text.npos) return std::nullopt;
    return address;
}

/// Unused bytes are zero.
inline std::optional<sockaddr_storage> parse_socket_address(std::string_view text,
                                                            std::uint16_t port) {
    const auto address = parse_ip(text);
    if (!address) return std::nullopt;
    const boost::asio::ip::udp::endpoint endpoint(*address, port);
    sockaddr_storage storage{};
    std::memcpy(&storage, endpoint.data(), endpoint.size());
    return storage;
}

/// Drops the zone. Returns nothing for a null pointer or another family.
inline std::optional<IpAddress> ip_of(const sockaddr* address) {
    const int family = address == nullptr ? AF_UNSPEC : address->sa_family;
    if (family != AF_INET && family != AF_INET6) return std::nullopt;
    boost::asio::ip::udp::endpoint endpoint;
    std::memcpy(endpoint.data(), address,
                family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    if (family == AF_INET) return endpoint.address();
    return boost::asio::ip::address_v6(endpoint.address().to_v6().to_bytes());
}

/// Returns "192.0.2.1:7740" or "[2001:db8::1]:7740".
inline std::string endpoint_text(const std::string& address, std::uint16_t port) {
    const bool is_ipv6 = address.find(':') != std::string::npos;
    return (is_ipv6 ? "[" + address + "]" : address) + ":" + std::to_string(port);
}

}  // namespace inquest
