// Connects to the libvirt of another node.
#pragma once

#include "vmguard/libvirt/connection.hpp"
#include "vmguard/libvirt/migration_route.hpp"

#include <tl/expected.hpp>

#include <functional>
#include <string>

namespace inquest::vmguard {

/// The address as a URI has it: an IPv6 address stands in brackets.
std::string uri_host(const std::string& address);
/// `pattern` has {} for the address.
std::string peer_uri(std::string pattern, const std::string& address);

/// Returns the connection, or libvirt's reason. Gives up after 20 s, or when `is_cancelled`.
tl::expected<Connection, std::string> connect_to_peer(
    const std::string& uri, const std::function<bool()>& is_cancelled = {});

/// The same. A managed route is retried for some seconds, since the nodes do not renew their
/// certificates at the same instant.
tl::expected<Connection, std::string> connect_by_route(
    const MigrationRoute& route, const std::string& address,
    const std::function<bool()>& is_cancelled = {});

}  // namespace inquest::vmguard
