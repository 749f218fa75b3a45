#include "heartbeat/paths/local_interface.hpp"

#include <cerrno>
#include <cstring>
#include <ifaddrs.h>
#include <memory>
#include <net/if.h>
#include <string_view>

namespace inquest::paths {
namespace {

Endpoint endpoint_of(const sockaddr* address) {
    Endpoint endpoint;
    if (address == nullptr) return endpoint;
    if (address->sa_family == AF_INET) std::memcpy(endpoint.data(), address, sizeof(sockaddr_in));
    if (address->sa_family == AF_INET6) std::memcpy(endpoint.data(), address, sizeof(sockaddr_in6));
    return endpoint;
}

/// A dummy is an Ethernet interface without ARP (dummy_setup). Tunnels have no broadcast.
bool is_loopback_or_dummy(unsigned flags) {
    constexpr unsigned dummy = IFF_BROADCAST | IFF_NOARP;
    return (flags & IFF_LOOPBACK) != 0 || (flags & dummy) == dummy;
}

}  // namespace

Result<LocalInterface> interface_of(const Endpoint& local, const std::string& expected) {
    ifaddrs* list = nullptr;
    if (::getifaddrs(&list) != 0) return failed(errno);
    const std::unique_ptr<ifaddrs, decltype(&::freeifaddrs)> owner(list, ::freeifaddrs);
    const std::string address = local.address();
    const bool can_be_routed = !address.starts_with("127.") && address != "::1";
    LocalInterface found;
    for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
        if (endpoint_of(entry->ifa_addr).address() != address) continue;
        const std::string_view label = entry->ifa_name;  // "eth0:1" for an alias
        const std::string_view name = label.substr(0, label.find(':'));
        const bool is_second = !found.name.empty() && name != found.name;
        if (is_second || is_loopback_or_dummy(entry->ifa_flags)) found.is_routed = can_be_routed;
        if (found.name.empty() || name == expected) found.name = name;
    }
    if (found.name.empty()) found.name = expected;
    if (found.name.empty()) return failed(EADDRNOTAVAIL);
    return found;
}

}  // namespace inquest::paths
