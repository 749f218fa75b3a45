// Which bridges and VLANs of the host a VM uses.
#include "vmguard/libvirt/xml/guest_links.hpp"

#include "vmguard/proxmox/guest_links.hpp"

#include <doctest/doctest.h>

#include <string>

namespace inquest::vmguard::guest_links_test {
namespace {

std::string text_of(const std::set<wire::GuestLink>& links) {
    std::string text;
    for (const wire::GuestLink& link : links)
        text += (text.empty() ? "" : " ") + link.name + "/" + std::to_string(link.vlan);
    return text;
}

std::string links_of(const std::string& type, const std::string& inside,
                     const std::string& network = "") {
    const std::string xml = "<domain><devices><interface type='" + type + "'>" + inside +
                            "</interface></devices></domain>";
    return text_of(guest_links_of({}, xml, [&](const std::string& name) {
        return name == "lan" ? "<network>" + network + "</network>" : "";
    }));
}

TEST_CASE("guest links: a card names its bridge or its parent, and its tags") {
    const std::string br0 = "<source bridge='br0'/>";
    CHECK(links_of("bridge", br0) == "br0/0");
    CHECK(links_of("bridge", br0 + "<vlan trunk='yes'><tag id='7'/><tag id='20'/></vlan>") ==
          "br0/7 br0/20");
    CHECK(links_of("bridge", br0 + "<vlan><tag id='65556'/></vlan>") == "");
    CHECK(links_of("bridge", br0 + "<link state='down'/>") == "");
    CHECK(links_of("direct", "<source dev='eth0' mode='bridge'/>") == "eth0/0");
    CHECK(links_of("direct", "<source dev='eth0' mode='passthrough'/>") == "");
    CHECK(links_of("user", "") == "");
}

TEST_CASE("guest links: only a bridged libvirt network has an uplink") {
    const std::string lan = "<source network='lan'/>", bridge = "<bridge name='br0'/>";
    const std::string pool = "<forward mode='bridge'><interface dev='eth0'/>";
    CHECK(links_of("network", lan, "<forward mode='bridge'/>" + bridge) == "br0/0");
    CHECK(links_of("network", lan, "<forward mode='nat'/>" + bridge) == "");
    CHECK(links_of("network", lan, bridge) == "");
    CHECK(links_of("network", lan, pool + "</forward>") == "eth0/0");
    CHECK(links_of("network", lan, pool + "<interface dev='eth1'/></forward>") == "");
    CHECK(links_of("network", "<source network='missing'/>") == "");
}

TEST_CASE("guest links: the card's tag overrides the port group's, and that the network's") {
    const auto tag = [](const std::string& id) { return "<vlan><tag id='" + id + "'/></vlan>"; };
    const std::string network = "<forward mode='bridge'/><bridge name='br0'/>" + tag("1") +
                                "<portgroup name='a'>" + tag("2") + "</portgroup>";
    const std::string lan = "<source network='lan'/>";
    const std::string in_group = "<source network='lan' portgroup='a'/>";
    CHECK(links_of("network", lan, network) == "br0/1");
    CHECK(links_of("network", in_group, network) == "br0/2");
    CHECK(links_of("network", in_group + tag("3"), network) == "br0/3");
    CHECK(links_of("network", lan,
                   network + "<portgroup name='b' default='yes'>" + tag("4") + "</portgroup>") ==
          "br0/4");
}

TEST_CASE("guest links: a card that is not listed may still connect the guest") {
    const auto on_libvirt = [](const std::string& device) {
        const std::string xml =
            "<domain><devices><interface type='bridge'><source bridge='br0'/></interface>" +
            device + "</devices></domain>";
        return guest_links_of({}, xml, [](const std::string& name) { return name; })
            .begin()
            ->are_all_listed;
    };
    CHECK(on_libvirt("<interface type='user'><link state='down'/></interface>"));
    CHECK_FALSE(on_libvirt("<interface type='user'/>"));
    CHECK_FALSE(on_libvirt("<hostdev type='pci'/>"));
    const auto on_proxmox = [](const std::string& line) {
        const auto settings = proxmox::parse_vm_file("net0: virtio,bridge=vmbr0\n" + line + "\n");
        return proxmox::guest_links_of({}, settings).begin()->are_all_listed;
    };
    CHECK(on_proxmox("net1: virtio,link_down=1"));
    CHECK(on_proxmox("usb0: spice"));
    CHECK_FALSE(on_proxmox("net1: virtio"));
    CHECK_FALSE(on_proxmox("hostpci0: 01:00.1"));
}

TEST_CASE("guest links: a card that leads out through no link is not watched") {
    const auto on_libvirt = [](const std::string& devices, const std::string& network = "") {
        return unwatched_card_of(
            "<domain><devices>" + devices + "</devices></domain>",
            [&](const std::string&) { return "<network>" + network + "</network>"; });
    };
    const std::string bridged = "<interface type='bridge'><source bridge='br0'/></interface>";
    const std::string lan = "<interface type='network'><source network='lan'/></interface>";
    CHECK(on_libvirt(bridged + "<hostdev type='pci'/>") == "");
    CHECK(on_libvirt("<hostdev type='pci'/>") != "");
    CHECK(on_libvirt(bridged + "<interface type='hostdev'/>") == "the card of type hostdev");
    CHECK(on_libvirt("<interface type='user'><link state='down'/></interface>") == "");
    CHECK(on_libvirt(lan) == "");
    CHECK(on_libvirt(lan, "<forward mode='nat'/>") == "the card on the network lan");
    CHECK(on_libvirt(bridged + lan + "<interface type='user'/>", "<forward/>") == "");
    CHECK(on_libvirt(bridged + lan, "<forward mode='route'/>") == "the card on the network lan");
    const auto on_proxmox = [](const std::string& file) {
        return proxmox::unwatched_card_of(proxmox::parse_vm_file(file));
    };
    CHECK(on_proxmox("net0: virtio,bridge=vmbr0\nhostpci0: 01:00.1\n") == "");
    CHECK(on_proxmox("net0: virtio,bridge=vmbr0\nnet1: virtio\n") == "");
    CHECK(on_proxmox("net1: virtio\n") == "net1");
    CHECK(on_proxmox("hostpci0: 01:00.1\n") == "hostpci0");
}

TEST_CASE("guest links: Proxmox VE names them in the VM's file") {
    const proxmox::Keys settings = proxmox::parse_vm_file(
        "net0: virtio=02:00:00:00:00:01,bridge=vmbr0,firewall=1\n"
        "net1: virtio=02:00:00:00:00:02,bridge=vmbr0,tag=20\n"
        "net2: virtio=02:00:00:00:00:03,bridge=vmbr1,link_down=1\n"
        "net3: virtio=02:00:00:00:00:04\n");
    CHECK(text_of(proxmox::guest_links_of({}, settings)) == "vmbr0/0 vmbr0/20");
}

}  // namespace
}  // namespace inquest::vmguard::guest_links_test
