// Sends the full-size probes of every network path, and passes those of the peers to the
// FullSizeWatch. No call waits.
//
// They use the sockets of the heartbeats. An `rdma` path gets a UDP socket for them, because the
// ledger and migrations use its IP side. An invited machine asks for the keys there too.
#pragma once

#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/network/links.hpp"
#include "heartbeat/daemon/network/port.hpp"
#include "heartbeat/daemon/network/traffic.hpp"

#include <cstddef>
#include <map>
#include <memory>

namespace inquest::daemon {

class SizeProber {
 public:
    SizeProber(const config::HostConfig& config, Traffic& traffic, const Links& links)
        : config_(config), traffic_(traffic), links_(links) {}

    /// The event loop calls it in each wake.
    void tick(const Clocks& clocks, const Node& node);

 private:
    struct IpSide {
        netmon::LinkIndex link{};
        std::unique_ptr<Port> port{};
    };

    void choose_targets();
    void follow_ip_sides(Instant now);
    bool needs_ip_side(PathId path) const;
    std::size_t header_bytes(PathId path) const;

    const config::HostConfig& config_;
    Traffic& traffic_;
    const Links& links_;
    std::map<PathId, IpSide> ip_sides_;
    Instant due_{};
    Instant targets_due_{};
};

}  // namespace inquest::daemon
