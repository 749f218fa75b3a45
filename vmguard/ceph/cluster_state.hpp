// The facts of a Ceph cluster as its monitors tell them. All addresses are bare IP addresses.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

namespace inquest::ceph {

using Addresses = std::set<std::string>;

struct Pool {
    std::string name;
    bool is_rbd = true;
    bool is_full = false;
    int size = 0;
    int min_size = 0;
};

/// An option of Ceph that lengthens a failover.
struct Timer {
    std::string name;
    std::string value;
    std::string proposed;
};

struct Cluster {
    std::string health;                         ///< HEALTH_OK
    std::map<std::string, std::string> checks;  ///< the message of each failing health check
    std::map<std::string, Addresses> daemons;   ///< monitors in quorum, and OSDs that are up
    std::vector<Pool> pools;
    std::vector<std::string> monitors;  ///< for `mon_host`
    Addresses own;                      ///< from which this node reaches Ceph
    Addresses blocked;
    std::map<std::string, std::string> ranges;  ///< the blocked range that has a node's address
    bool may_block = true;                      ///< the user may change the blocklist
    bool keeps_notes = true;                    ///< the user may store what fence_ceph has cut
    std::map<std::string, Addresses> cuts;      ///< those notes, by node
    std::vector<Timer> long_timers{};           ///< those above their proposed values
    Addresses servers{};  ///< of all monitors and OSDs, also on the cluster network
};

}  // namespace inquest::ceph
