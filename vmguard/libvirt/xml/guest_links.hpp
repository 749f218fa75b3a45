// The bridges and cards of the host, and the VLANs, that a domain's network cards are attached to.
#pragma once

#include "heartbeat/wire/local/preflight.hpp"

#include <functional>
#include <set>
#include <string>
#include <string_view>

namespace inquest::vmguard {

/// Returns the XML of this node's libvirt network of that name; empty: there is none.
using NetworkXml = std::function<std::string(const std::string& name)>;

/// Leaves out the cards that are not meant to have an uplink: those whose link is set down, and
/// those on a NAT, routed or isolated network.
std::set<wire::GuestLink> guest_links_of(const VmUuid& vm, std::string_view xml,
                                         const NetworkXml& network_xml);

/// As wire::Unwatched::card. A device of the host counts only in a domain without other cards.
std::string unwatched_card_of(std::string_view xml, const NetworkXml& network_xml);

}  // namespace inquest::vmguard
