// What the network does to the guests, the storage, corosync and the bus.
#pragma once

#include "tests/sim/world/network.hpp"

namespace inquest::sim {

/// A firewall that drops only one of Inquest's ports lets other programs pass.
inline bool passes_others(const Network& network, std::size_t from, std::size_t to, PathId path) {
    return network.passes(from, to, path) || network.passes(from, to, path, Network::Traffic::bus);
}

/// Does the bus of `from` reach the address of `to` on that path, by its route?
inline bool routes_bus(const Network& network, std::size_t from, std::size_t to, PathId path) {
    return network.passes(from, to, network.route(from, to, path), Network::Traffic::bus);
}

}  // namespace inquest::sim
