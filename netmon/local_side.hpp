// Is the local half of a path good? A pure judgement over the links and addresses of this host.
//
// A path whose own link is down says nothing about the peer: it is blind, not silent
// (docs/internals/verdicts.md). So that a person can repair it, a judgement that something is wrong
// names the interface, what is missing there and, where one command repairs it, that command.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "netmon/table.hpp"

#include <cstdint>
#include <string>

namespace inquest::netmon {

/// The local half of one path, as configured.
struct Wanted {
    PathId path;
    std::string interface;  ///< where the address is expected; the path follows it to another one
    std::string address;    ///< canonical; empty: it needs none

    friend bool operator==(const Wanted&, const Wanted&) = default;
};

enum class Fault : std::uint8_t {
    none,
    no_interface,
    switched_off,
    no_carrier,
    dormant,
    not_changed_over,  ///< the bond goes on sending on a leg that is broken
    no_address,
    address_tentative,
    address_duplicate,
    no_route,  ///< of a routed path: none to any peer works
};

struct Judgement {
    Fault fault = Fault::none;
    LinkIndex usable_on;  ///< where a socket can be bound to the address now; no_link if nowhere
    std::string reason;   ///< for a person; empty when all is good
};

/// The link that bears the path: the one that is named, or else has the address; null: none.
const Link* link_of(const Table& table, const Wanted& wanted);

/// The nearest cause wins: a missing interface before a missing carrier, and that before a missing
/// address, because the kernel takes IPv6 addresses away with the link. A fault of the link that a
/// VLAN or a bridge stands on is one of theirs, and is named as what it is. So it is told by the
/// first notice, however late the kernel passes it on to those above.
Judgement judge(const Table& table, const Wanted& wanted);

}  // namespace inquest::netmon
