// Whether the bridge or card that a guest is attached to leads out of this host. Pure.
#pragma once

#include "netmon/open_vswitch.hpp"
#include "netmon/table.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::netmon {

struct UplinkState {
    enum class Kind : std::uint8_t {
        good,
        lost,
        absent,  ///< there is no such link, or the bridge has no port that leads out
        opaque,  ///< it leads into a tunnel or the like, whose carrier says nothing
    };
    Kind kind = Kind::absent;
    std::string why{};  ///< if `lost` or `absent`; names the port
    /// If `good`: the working ports of the bridge, or else the link itself. The guests' frames pass
    /// them with the tags that the bridge has added. Those behind a patch port are left out.
    std::vector<const Link*> ports{};
    std::vector<const Link*> cards{};       ///< the cards and bonds that those ports stand on
    std::vector<std::string> dead_ports{};  ///< if `lost`; a bond counts as its legs
    /// The first link on the way that says nothing. With one, the state never becomes `lost`.
    std::string opaque_link{};
};

/// The names of a bond's legs, or else of the link itself.
std::vector<std::string> port_names(const Table& table, const Link& link);

/// Follows bridges, those of SDN zones and of `ovs` too, VLAN interfaces, macvlans and bonds down
/// to the cards. One working port of a bridge is enough.
UplinkState follow_uplink(const Table& table, const OvsInterfaces& ovs, std::string_view name);

}  // namespace inquest::netmon
