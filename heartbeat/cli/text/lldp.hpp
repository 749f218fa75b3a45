// At which switches the paths of this host end, as the switches themselves say in LLDP: two paths
// that end at one are one, whatever cluster.toml calls them. Pure.
//
// lldpd listens, `lldpcli -f json0 show neighbors` has what it has heard. A neighbour's words come
// from the network, and anybody on a cable may say anything: they are shown, and decide nothing.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/api/paths.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace inquest::cli {

struct SwitchPort {
    std::string interface;  ///< here
    std::string chassis;    ///< what tells one switch from another: "mac 96:69:a0:bc:70:e6"
    std::string name;       ///< of the switch; may be empty
    std::string port;       ///< there; may be empty
};

/// At most 256; what is no neighbour, or not understood, is left out.
std::vector<SwitchPort> switch_ports(std::string_view lldpcli_json0);

/// What `doctor` says of them, as a list of its checks. `paths` is the reply that `inquest paths`
/// shows: what lies below each path.
api::Checks switch_checks(const std::vector<SwitchPort>& ports, const api::Paths& paths);

}  // namespace inquest::cli
