#include "heartbeat/daemon/network/health_sample.hpp"

#include "netmon/bonds.hpp"
#include "netmon/hca.hpp"
#include "netmon/port_readings.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace inquest::daemon {
namespace {

/// In a routed mesh each peer has an interface of its own.
const netmon::Link* routed_link(const Links& links, PathId path, const std::string& peer) {
    for (const netmon::Way& way : links.ways()) {
        if (way.destination.path == path && way.destination.peer == peer)
            return links.table().link(way.by);
    }
    return nullptr;
}

bool is_on_broadcast_bond(const Links& links, const netmon::Link* link) {
    const netmon::Link* const bond =
        link == nullptr ? nullptr : netmon::bond_under(links.table(), *link);
    return bond != nullptr && bond->bond && bond->bond->mode == netmon::BondMode::broadcast;
}

std::vector<std::string> port_names(const Links& links, const netmon::Bearer& bearer) {
    std::vector<std::string> names;
    if (bearer.port != nullptr) names.push_back(bearer.port->name());
    if (bearer.link == nullptr) return names;
    for (const netmon::Link* link : netmon::foundation(links.table(), *bearer.link)) {
        const netmon::HcaPort* const port =
            link->is_ipoib() ? netmon::hca_port_of(links.hca_ports(), *link) : nullptr;
        names.push_back(port == nullptr ? link->name : port->name());
    }
    return names;
}

std::vector<HealthSample::Peer> peer_samples(const config::HostConfig& config,
                                             const Traffic& traffic, const Links& links,
                                             PathId path) {
    const netmon::Bearer bearer =
        netmon::bearer_of(links.table(), links.hca_ports(), links.link_of(path),
                          traffic.port(path.value).interface());
    const bool is_mesh = links.is_routed(path) || is_on_broadcast_bond(links, bearer.link);
    // Walking a bridge with many VMs is costly, so it is done once for all peers.
    std::map<const netmon::Link*, std::vector<std::string>> ports;
    std::vector<HealthSample::Peer> peers;
    for (const config::Endpoint& there : config.endpoints) {
        if (there.path != path || there.member == config.self) continue;
        const std::string& name = config.member(there.member).name;
        const netmon::Link* link = routed_link(links, path, name);
        if (link == nullptr) link = bearer.link;
        if (!ports.contains(link)) ports[link] = port_names(links, {link, bearer.port});
        peers.push_back({name, traffic.loss().counts(path, there.member), ports[link], is_mesh,
                         traffic.full_size().state(path, there.member),
                         traffic.full_size().bytes(path, there.member)});
    }
    return peers;
}

}  // namespace

HealthSample health_sample(const config::HostConfig& config, const Traffic& traffic,
                           const Links& links) {
    HealthSample sample{.ports = links.ethernet_ports()};
    for (const netmon::HcaPort& port : links.hca_ports()) {
        if (port.layer == "InfiniBand") sample.ports.push_back(netmon::infiniband_reading(port));
    }
    for (std::size_t i = 0; i < config.cluster.paths.size(); ++i) {
        const PathConfig& path = config.cluster.paths[i];
        if (path.kind == PathKind::disk || !traffic.port(i).is_here()) continue;
        sample.paths[path.name] =
            peer_samples(config, traffic, links, PathId(static_cast<std::uint8_t>(i)));
    }
    return sample;
}

}  // namespace inquest::daemon
