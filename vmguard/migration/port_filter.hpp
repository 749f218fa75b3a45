// Keeps strangers from libvirt's TLS port, with an nftables table of its own. The table only drops
// new connections: it opens no firewall, and ends no migration.
#pragma once

#include "heartbeat/config/here.hpp"
#include "heartbeat/config/host_config.hpp"

#include <string>
#include <vector>

namespace inquest::vmguard::migration {

/// The text for nft. It admits connections to this node's address on each IP path that migrations
/// may take, from that address's subnet. On a routed path the peers' source addresses are unknown,
/// so any counts.
std::string port_filter_rules(const config::HostConfig& host,
                              const std::vector<config::LocalAddress>& here);

bool has_port_filter();
void remove_port_filter();

class PortFilter {
 public:
    /// Loads the rules if they have changed, or a firewall's reload has deleted them. Removes them
    /// if the administrator has taken libvirt's TLS over. Logs each new error.
    void follow(const config::HostConfig& host);
    /// Empty unless the last attempt has failed.
    const std::string& error() const { return logged_; }

 private:
    std::string rules_;
    std::string logged_;
    Instant check_due_{};
};

}  // namespace inquest::vmguard::migration
