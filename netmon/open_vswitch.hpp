// The interfaces of Open vSwitch's bridges, from its database. The kernel does not know them: all
// bridges share one datapath, and the one in user space leaves no mark on a card. Pure.
//
// Source: RFC 7047; ovs-vswitchd.conf.db(5).
#pragma once

#include "netmon/table.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::netmon {

struct OvsInterface {
    enum class Kind : std::uint8_t {
        system,    ///< a link of the kernel: a card, a bond, a guest's tap
        internal,  ///< a link that leads into the bridge, such as the one with the bridge's name
        inner,     ///< a patch port, or a guest's socket
        other,     ///< a tunnel, or a card that DPDK drives
    };
    std::string bridge;
    Kind kind = Kind::system;
    std::string peer{};  ///< of a patch port
};
/// By their names.
using OvsInterfaces = std::map<std::string, OvsInterface>;

/// True if the host has a datapath of Open vSwitch, in the kernel or in user space.
bool has_ovs_datapath(const Table& table);

/// The transaction that reads them all. It changes nothing.
std::string_view ovs_request();
/// Nothing unless `reply` is the whole answer to ovs_request().
std::optional<OvsInterfaces> parse_ovs_reply(std::string_view reply);

}  // namespace inquest::netmon
