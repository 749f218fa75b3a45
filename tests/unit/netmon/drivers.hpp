// The link messages of particular drivers, with the kernel function that decides each part. All are
// written by rtnl_fill_ifinfo in net/core/rtnetlink.c. Linux 6.1 and 6.12 agree on them.
#pragma once

#include "netmon/link_message.hpp"
#include "netmon/table.hpp"
#include "tests/unit/netmon/messages.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace inquest::netmon {

/// The two ports of one InfiniBand card.
inline constexpr Guid first_guid{0x0002'c903'00a1'b2c1};
inline constexpr Guid second_guid{0x0002'c903'00a1'b2c2};

inline void add_link(Table& table, LinkMessage message, const std::string& address = "") {
    const Link link = link_of(message.header()).value();
    table.put(link);
    if (!address.empty())
        table.put(Address{.link = link.index, .text = address, .prefix_bits = 24});
}

/// SET_NETDEV_DEV makes the PCI function the parent: in igb_probe, e1000e's e1000_probe,
/// mlx4_en_init_netdev, mlx5e_build_nic_netdev and ipoib_parent_init.
inline LinkMessage on_pci(LinkMessage message, std::string_view function) {
    message.put_text(IFLA_PARENT_DEV_NAME, function).put_text(IFLA_PARENT_DEV_BUS_NAME, "pci");
    return message;
}

/// The four Ethernet drivers set no rtnl_link_ops, so the link has no kind.
inline LinkMessage ethernet_port(int index, std::string_view name, std::string_view function) {
    LinkMessage message(index, name, up_and_running);
    message.put(IFLA_MTU, 1500U).put(IFLA_ADDRESS, Mac{2, 0, 0, 0, 0, 1});
    return on_pci(std::move(message), function);
}

/// e1000e_get_stats64 counts CRC errors in rx_errors too, but frames that found no room in the card
/// only in rx_missed_errors.
inline rtnl_link_stats64 e1000e_counters(std::uint64_t crc_errors, std::uint64_t missed) {
    rtnl_link_stats64 counted{};
    counted.rx_errors = crc_errors;
    counted.rx_crc_errors = crc_errors;
    counted.rx_missed_errors = missed;
    return counted;
}

/// igb_update_stats does the same, and adds the missed frames to rx_fifo_errors.
inline rtnl_link_stats64 igb_counters(std::uint64_t crc_errors, std::uint64_t missed) {
    rtnl_link_stats64 counted = e1000e_counters(crc_errors, missed);
    counted.rx_fifo_errors = missed;
    return counted;
}

/// rtnl_link_info_fill.
inline LinkMessage virtual_link(int index, std::string_view name, std::string_view kind) {
    LinkMessage message(index, name, up_and_running);
    message.nest(IFLA_LINKINFO, [&](LinkMessage& info) { info.put_text(IFLA_INFO_KIND, kind); });
    return message;
}

/// vlan_dev_get_iflink.
inline LinkMessage vlan_message(int index, std::string_view name, unsigned lower) {
    return virtual_link(index, name, "vlan").put(IFLA_LINK, lower);
}

/// br_fill_info.
inline LinkMessage vlan_aware_bridge(int index, std::string_view name) {
    LinkMessage message(index, name, up_and_running);
    message.nest(IFLA_LINKINFO, [](LinkMessage& info) {
        info.put_text(IFLA_INFO_KIND, "bridge");
        info.nest(IFLA_INFO_DATA,
                  [](LinkMessage& data) { data.put(IFLA_BR_VLAN_FILTERING, std::uint8_t{1}); });
    });
    return message;
}

/// ipoib_setup_common sets the type. The address is a byte of flags (ipoib_cm_dev_init), the queue
/// pair number (ipoib_dev_init_default), and the port's GID 0 (ipoib_parent_init). With mlx5's
/// enhanced IPoIB the flags are 0, and mlx5i_dev_init writes the number.
inline LinkMessage as_ipoib(LinkMessage message, Guid guid, unsigned mtu = 2044) {
    std::array<std::uint8_t, 20> address{0x80, 0x00, 0x02, 0x08, 0xfe, 0x80};
    for (std::size_t i = 0; i < sizeof guid.value; ++i)
        address.at(address.size() - 1 - i) = static_cast<std::uint8_t>(guid.value >> (8 * i));
    message.set_type(ARPHRD_INFINIBAND).put(IFLA_MTU, mtu).put(IFLA_ADDRESS, address);
    return message;
}

/// ipoib_add_port gives a port's own interface a kind too. It has no IFLA_LINK, because
/// ipoib_get_iflink returns its own index.
inline LinkMessage ipoib_message(int index, std::string_view name, Guid guid) {
    return on_pci(as_ipoib(virtual_link(index, name, "ipoib"), guid), "0000:01:00.0");
}

/// ipoib_child_init copies the parent's GID, and sets no PCI parent. This child is in connected
/// mode (ipoib_set_mode).
inline LinkMessage ipoib_child(int index, std::string_view name, Guid guid, unsigned parent) {
    return as_ipoib(virtual_link(index, name, "ipoib"), guid, 65520).put(IFLA_LINK, parent);
}

/// bond1 of both ports of one card, running on ib1. The bond takes its legs' type
/// (bond_setup_by_slave). bond_enslave sets fail_over_mac, so the bond has the active leg's address
/// (bond_do_fail_over_mac). A bond may be older than its legs.
inline void add_ipoib_bond(Table& table, const std::string& address) {
    const auto add_leg = [&](int index, std::string_view name, Guid guid, unsigned char state) {
        const LegSaid said{.bond = 3, .state = state};
        add_link(table,
                 on_pci(as_ipoib(leg_message(index, name, up_and_running, said, "ipoib"), guid),
                        "0000:01:00.0"));
    };
    add_link(table, as_ipoib(bond_message(3, "bond1", {.active = 5}), second_guid), address);
    add_leg(4, "ib0", first_guid, BOND_STATE_BACKUP);
    add_leg(5, "ib1", second_guid, BOND_STATE_ACTIVE);
}

/// Proxmox's OVSBridge vmbr0 and OVSIntPort vlan50, over an OVSBond of eno1 and eno2. Internal
/// ports name no other link (do_setup in net/openvswitch/vport-internal_dev.c). The master of every
/// NIC is the datapath, whichever bridge or bond it is in (ovs_netdev_link).
inline void add_open_vswitch(Table& table) {
    add_link(table, ethernet_port(2, "eno1", "0000:02:00.0").put(IFLA_MASTER, 4U));
    add_link(table, ethernet_port(3, "eno2", "0000:02:00.1").put(IFLA_MASTER, 4U));
    add_link(table, virtual_link(4, "ovs-system", "openvswitch"));
    add_link(table, virtual_link(5, "vmbr0", "openvswitch"), "192.0.2.1");
    add_link(table, virtual_link(6, "vlan50", "openvswitch"), "198.51.100.1");
}

}  // namespace inquest::netmon
