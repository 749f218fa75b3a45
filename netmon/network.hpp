// In whose network an address is, as far as this host's own addresses tell. Pure.
#pragma once

#include "netmon/table.hpp"

#include <string>

namespace inquest::netmon {

/// False also if one of them is no address.
bool is_in_network(const std::string& address, const std::string& network, int prefix_bits);

/// The link whose network has `address`; of several the one with the smallest network. Null: none
/// has it, so that a router lies between; or it is no address.
const Link* link_to(const Table& table, const std::string& address);

}  // namespace inquest::netmon
