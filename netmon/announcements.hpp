// The frames that show the switches where the guests are, after a bond has changed legs. Pure.
//
// The kernel announces only the host's own addresses. A switch sends to a guest's old port until a
// frame with the guest's address arrives at the new one, and a guest that only answers sends none.
#pragma once

#include "heartbeat/base/time.hpp"
#include "netmon/table.hpp"

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

namespace inquest::netmon {

struct MacOnLink {
    Mac mac{};
    std::uint16_t vlan = 0;  ///< 0: none
    LinkIndex link{};

    friend auto operator<=>(const MacOnLink&, const MacOnLink&) = default;
};

struct BridgeTables {
    struct Vlans {
        LinkIndex port{};
        std::uint16_t first = 0;
        std::uint16_t last = 0;
        bool is_tagged = false;
    };
    /// The addresses behind the ports of all bridges, and those of macvtap devices.
    std::set<MacOnLink> addresses{};
    std::vector<Vlans> vlans{};
};

/// When each address was last in the tables.
using SeenAddresses = std::map<MacOnLink, Instant>;

/// A bridge forgets a silent guest after minutes, and a switch may do so much later. So this adds
/// to `bridges` the guests' addresses of the last hour that no bridge has learnt again, if their
/// ports still exist. Returns `seen` for the next call.
SeenAddresses recall_guests(const Table& table, SeenAddresses seen, Instant now,
                            BridgeTables& bridges);

/// Each guest behind the bond, with the link and the tag that its own frames leave with. An address
/// that a bridge has learnt from outside is never among them, since that would divert its traffic.
std::set<MacOnLink> announcements(const Table& table, LinkIndex bond, const BridgeTables& bridges);

/// A RARP request (RFC 903), as QEMU sends after a migration. It changes no host's ARP cache.
std::vector<std::uint8_t> announcement_frame(const MacOnLink& guest);

}  // namespace inquest::netmon
