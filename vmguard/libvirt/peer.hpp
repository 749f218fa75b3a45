// Connects to the libvirt of another node.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/local/migration_path.hpp"
#include "vmguard/libvirt/connection.hpp"
#include "vmguard/libvirt/migration_route.hpp"

#include <tl/expected.hpp>

#include <functional>
#include <string>

namespace inquest::vmguard {

/// After a key change the nodes' certificates match again within this time.
inline constexpr Duration renewal_patience = std::chrono::seconds(8);

/// The address as a URI has it: an IPv6 address stands in brackets.
std::string uri_host(const std::string& address);
/// `pattern` has {} for the address.
std::string peer_uri(std::string pattern, const std::string& address);

/// Returns the connection, or libvirt's reason. Gives up after 20 s.
tl::expected<Connection, std::string> connect_to_peer(const std::string& uri);

/// Those of the `allowed` paths that may carry a guest's memory. `qemu+tcp` encrypts nothing, so it
/// gets a substitute only when the heartbeats show a fault on each path that the administrator
/// expects. A libvirtd that is slow or refuses is not reason enough.
wire::MigrationPaths paths_for_memory(const MigrationRoute& route, wire::MigrationPaths allowed);

struct ReachedPeer {
    Connection connection;
    wire::MigrationPath path;
};

/// Tries the paths in their order, since heartbeats say nothing about a firewall or a certificate.
/// The error is that of the first path. A managed route is retried for some seconds, since the
/// nodes do not renew their certificates at the same instant.
tl::expected<ReachedPeer, std::string> connect_by_route(
    const MigrationRoute& route, const wire::MigrationPaths& paths,
    const std::function<bool()>& is_cancelled = {});

}  // namespace inquest::vmguard
