#include "vmguard/proxmox/guest_links.hpp"

#include <algorithm>

namespace inquest::proxmox {

namespace {

/// A card without a bridge uses NAT, and a device of the host may be a network card.
bool may_be_unlisted_card(const Keys::value_type& setting) {
    const auto& [key, value] = setting;
    if (key == "args")
        return value.find("-net") != value.npos || value.find("-nic") != value.npos ||
               value.find("vfio") != value.npos;
    if (key.starts_with("usb")) return value.find("spice") == value.npos;
    if (!key.starts_with("net")) return key.starts_with("hostpci") || key.starts_with("lxc.net");
    const Keys card = parse_options(value, "model");
    return !is_on(card, "link_down") && value_of(card, "bridge").empty();
}

}  // namespace

std::set<wire::GuestLink> guest_links_of(const VmUuid& vm, const Keys& settings) {
    constexpr unsigned vlan_max = 4094;
    const bool are_all_listed = std::ranges::none_of(settings, may_be_unlisted_card);
    std::set<wire::GuestLink> all;
    for (const auto& [key, value] : settings) {
        if (!key.starts_with("net")) continue;
        const Keys card = parse_options(value, "model");
        const std::string bridge = value_of(card, "bridge");
        const unsigned tag = count_of(card, "tag", 0);
        const bool is_valid =
            !bridge.empty() && bridge.size() <= wire::link_name_bytes_max && tag <= vlan_max;
        if (is_valid && !is_on(card, "link_down"))
            all.insert({vm, bridge, static_cast<std::uint16_t>(tag), are_all_listed});
    }
    return all;
}

std::string unwatched_card_of(const Keys& settings) {
    // Beside a bridge, a card with NAT is no uplink: nobody reaches the guest through it.
    if (!guest_links_of({}, settings).empty()) return "";
    const auto found = std::ranges::find_if(settings, may_be_unlisted_card);
    return found == settings.end() ? "" : found->first;
}

}  // namespace inquest::proxmox
