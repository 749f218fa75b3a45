#include "vmguard/libvirt/xml/guest_links.hpp"

#include "vmguard/domain/xml_document.hpp"

namespace inquest::vmguard {
namespace {

void add_tagged(wire::GuestLink link, const pugi::xml_node& vlan, std::set<wire::GuestLink>& all) {
    constexpr unsigned vlan_max = 4094;
    if (link.name.empty() || link.name.size() > wire::link_name_bytes_max) return;
    if (!vlan.child("tag")) all.insert(link);
    for (const pugi::xml_node& tag : vlan.children("tag")) {
        const unsigned id = tag.attribute("id").as_uint();
        link.vlan = static_cast<std::uint16_t>(id);
        if (id <= vlan_max) all.insert(link);
    }
}

/// Empty for a pool of several cards, from which libvirt picks one at each start.
std::string host_link_of(const pugi::xml_node& network) {
    const pugi::xml_node forward = network.child("forward"), card = forward.child("interface");
    const std::string_view mode = forward.attribute("mode").value();
    if (mode != "bridge" && mode != "vepa" && mode != "private") return "";
    if (!card) return network.child("bridge").attribute("name").value();
    return card.next_sibling("interface") ? "" : card.attribute("dev").value();
}

/// The card's own tags come first, then those of its port group, then the network's.
pugi::xml_node vlan_on(const pugi::xml_node& network, const pugi::xml_node& card) {
    if (card.child("vlan")) return card.child("vlan");
    const pugi::xml_attribute named = card.child("source").attribute("portgroup");
    const pugi::xml_node group =
        named ? network.find_child_by_attribute("portgroup", "name", named.value())
              : network.find_child_by_attribute("portgroup", "default", "yes");
    return group.child("vlan") ? group.child("vlan") : network.child("vlan");
}

std::set<wire::GuestLink> links_of_card(const VmUuid& vm, const pugi::xml_node& card,
                                        const NetworkXml& network_xml) {
    const pugi::xml_node source = card.child("source");
    const std::string_view type = card.attribute("type").value();
    std::set<wire::GuestLink> all;
    if (type == "bridge")
        add_tagged({vm, source.attribute("bridge").value()}, card.child("vlan"), all);
    // A card that is passed through may be down on every node that does not run the VM.
    if (type == "direct" && std::string_view(source.attribute("mode").value()) != "passthrough")
        add_tagged({vm, source.attribute("dev").value()}, card.child("vlan"), all);
    if (type != "network") return all;
    const XmlDocument network(network_xml(source.attribute("network").value()));
    add_tagged({vm, host_link_of(network.root)}, vlan_on(network.root, card), all);
    return all;
}

bool is_set_down(const pugi::xml_node& card) {
    return std::string_view(card.child("link").attribute("state").value()) == "down";
}

/// A device of the host may be a network card, and so may one that QEMU's own arguments add.
bool may_have_foreign_card(const pugi::xml_node& root) {
    for (const pugi::xml_node& argument : root.child("qemu:commandline").children("qemu:arg")) {
        const std::string_view value = argument.attribute("value").value();
        if (value.starts_with("-net") || value == "-nic" || value.find("vfio") != value.npos)
            return true;
    }
    return !root.child("devices").child("hostdev").empty();
}

}  // namespace

std::set<wire::GuestLink> guest_links_of(const VmUuid& vm, std::string_view xml,
                                         const NetworkXml& network_xml) {
    const XmlDocument read(xml);
    std::set<wire::GuestLink> found, all;
    bool are_all_listed = !may_have_foreign_card(read.root);
    for (const pugi::xml_node& card : read.root.child("devices").children("interface")) {
        if (is_set_down(card)) continue;
        std::set<wire::GuestLink> links = links_of_card(vm, card, network_xml);
        are_all_listed = are_all_listed && !links.empty();
        found.merge(links);
    }
    for (const wire::GuestLink& link : found)
        all.insert({vm, link.name, link.vlan, are_all_listed});
    return all;
}

std::string unwatched_card_of(std::string_view xml, const NetworkXml& network_xml) {
    const XmlDocument read(xml);
    const pugi::xml_node devices = read.root.child("devices");
    // Beside a bridge, a card with NAT is no uplink: nobody reaches the guest through it.
    const bool has_links = !guest_links_of({}, xml, network_xml).empty();
    for (const pugi::xml_node& card : devices.children("interface")) {
        if (is_set_down(card) || !links_of_card({}, card, network_xml).empty()) continue;
        const std::string type = card.attribute("type").value();
        if (type == "user" && has_links) continue;
        if (type != "network") return "the card of type " + type;
        const std::string name = card.child("source").attribute("network").value();
        const XmlDocument network(network_xml(name));
        const pugi::xml_node forward = network.root.child("forward");
        const bool is_nat = std::string_view(forward.attribute("mode").as_string("nat")) == "nat";
        // An isolated network has no uplink.
        if (forward && !(is_nat && has_links)) return "the card on the network " + name;
    }
    const bool needs_foreign_card = !devices.child("interface") && may_have_foreign_card(read.root);
    return needs_foreign_card ? "a card that is passed through or added by arguments" : "";
}

}  // namespace inquest::vmguard
