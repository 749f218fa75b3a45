#include "heartbeat/daemon/network/port.hpp"

#include "heartbeat/base/assert.hpp"

namespace inquest::daemon {
namespace {

paths::Endpoint endpoint_of(const config::Endpoint& endpoint, std::uint16_t port) {
    if (!config::is_ip(endpoint.address)) return {};
    const auto parsed = paths::Endpoint::parse(endpoint.address.text, port);
    INQUEST_ASSERT(parsed.has_value());  // the configuration was checked
    return *parsed;
}

}  // namespace

std::unique_ptr<Port> make_port(PathKind kind, PathId path, const wire::Keyring& keys) {
    switch (kind) {
        case PathKind::udp:
        case PathKind::l2: return socket_port(path, keys);
        case PathKind::rdma: return rdma_port(path, keys);
        case PathKind::disk: return disk_port(path, keys);
    }
    return nullptr;
}

void Port::update_from(const config::HostConfig& config, Instant now) {
    here_ = config.cluster.paths[path_.value].admin == Switched::on &&
            config.endpoint(config.self, path_) != nullptr;
    configure(config, now);
}

Port::Peers Port::peers_in(const config::HostConfig& config) const {
    Peers peers;
    for (const config::Endpoint& end : config.endpoints) {
        if (end.path == path_ && end.member != config.self)
            peers.emplace_back(end.member, endpoint_of(end, config.ports[path_.value]));
    }
    return peers;
}

}  // namespace inquest::daemon
