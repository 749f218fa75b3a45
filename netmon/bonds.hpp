// What a link stands on, and how the legs of a bond fare, in sentences for people. Pure.
//
// The address of a path is often not on a card but on a VLAN, a bridge or a bond, and then the
// cable that matters has another name. Of a bond with two legs one may be gone for months
// unnoticed, until the other one goes as well: so each leg is looked at by itself.
#pragma once

#include "netmon/table.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace inquest::netmon {

/// A port through which a bridge reaches its guests, and no other host.
bool leads_to_guests(const Link& port);

/// A bridge or an internal port of Open vSwitch. The kernel names no link below it and never drops
/// its carrier; its bonds and uplinks are known only to ovs-vswitchd.
bool is_open_vswitch(const Link& link);

/// The links right below: of a VLAN the one it stands on, of a bond its legs, of a bridge the ports
/// that lead out of this host. In the order of their numbers.
std::vector<const Link*> below(const Table& table, const Link& link);

/// `link` and all that is below it, each once, from the top down.
std::vector<const Link*> foundation(const Table& table, const Link& link);

/// The first bond of the foundation; null: there is none.
const Link* bond_under(const Table& table, const Link& link);

/// Why a leg does not carry: "no carrier". Empty: it does, or would at once if it were needed.
/// Pre: `bond` is one, and `leg` a leg of it.
std::string trouble_of(const Link& bond, const Link& leg);

/// The bond sends on this leg.
bool is_in_use(const Link& bond, const Link& leg);

/// It notices by itself that a leg is broken.
bool is_watched(const Bond& bond);

/// "bond0 runs on eth0": what people want to know when another leg is gone.
std::string runs_on(const Table& table, const Link& bond);

/// "eth0", "eth0 and eth1", "eth0, eth1 and eth2".
std::string listed(const std::vector<std::string>& names);

}  // namespace inquest::netmon
