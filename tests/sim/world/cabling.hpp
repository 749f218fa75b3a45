// The parts below the paths: a bond on each node, and the ways in which a port, a switch or the
// trunk between two switches can fail.
#pragma once

#include "heartbeat/base/ids.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace inquest::sim {

/// The MTU of every simulated interface.
inline constexpr std::uint16_t host_mtu = 1500;

/// An active-backup bond without a primary leg. It carries a node's storage and its guests' bridge.
/// A trunk joins the switches of the two legs.
struct Bond {
    PathId ip{};                   ///< the path over the bond
    std::array<PathId, 2> legs{};  ///< the l2 path on each leg; the first leg is active at first

    friend bool operator==(const Bond&, const Bond&) = default;
};

/// What passes one node's bond now.
struct BondState {
    PathId path{};
    bool has_carrier = true;
    bool receives = true;    ///< from some other node
    bool has_uplink = true;  ///< frames pass both ways
    bool has_storage = true;
};

inline std::string port_name(PathId path) { return "eth" + std::to_string(path.value); }

/// A port sends towards its switch. A switch sends towards the later nodes of the cluster, and the
/// trunk towards the second leg's switch.
enum class Defect : std::uint8_t {
    none,
    no_carrier,
    deaf,  ///< it keeps its carrier, and passes nothing
    no_send,
    no_receive,
    lossy,      ///< it loses 20 % in each direction
    stuck,      ///< its queue holds what it should send, until it is repaired
    small_mtu,  ///< it drops packets of more than 1400 bytes
};

constexpr std::string_view word(Defect defect) {
    switch (defect) {
        case Defect::none: return "none";
        case Defect::no_carrier: return "no-carrier";
        case Defect::deaf: return "deaf";
        case Defect::no_send: return "no-send";
        case Defect::no_receive: return "no-receive";
        case Defect::lossy: return "lossy";
        case Defect::stuck: return "stuck";
        case Defect::small_mtu: return "small-mtu";
    }
    return "?";
}

}  // namespace inquest::sim
