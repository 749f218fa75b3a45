#include "netmon/announcer.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "netmon/announcements.hpp"
#include "netmon/link_message.hpp"
#include "netmon/netlink.hpp"

#include <netlink/attr.h>

#include <cerrno>
#include <cstdint>
#include <cstring>
#include <linux/if_bridge.h>
#include <linux/if_packet.h>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <optional>
#include <sys/socket.h>
#include <sys/time.h>
#include <utility>
#include <vector>

namespace inquest::netmon {
namespace {

template <typename T>
T payload_of(const nlattr* attribute) {
    T value{};
    if (attribute != nullptr && nla_len(attribute) >= static_cast<int>(sizeof value))
        std::memcpy(&value, nla_data(attribute), sizeof value);
    return value;
}

void take_link_and_macvtap(nlmsghdr& message, Table& table, BridgeTables& bridges) {
    const std::optional<Link> link = link_of(message);
    if (!link) return;
    table.put(*link);
    const nlattr* const address = nlmsg_find_attr(&message, sizeof(ifinfomsg), IFLA_ADDRESS);
    if (link->kind == "macvtap")
        bridges.addresses.insert({payload_of<Mac>(address), 0, link->index});
}

void take_port_vlans(nlmsghdr& message, BridgeTables& bridges) {
    const nlattr* const list = nlmsg_find_attr(&message, sizeof(ifinfomsg), IFLA_AF_SPEC);
    if (list == nullptr) return;
    const LinkIndex port(static_cast<const ifinfomsg*>(nlmsg_data(&message))->ifi_index);
    int left = nla_len(list);
    for (const auto* one = static_cast<const nlattr*>(nla_data(list)); nla_ok(one, left) != 0;
         one = nla_next(one, &left)) {
        if (nla_type(one) != IFLA_BRIDGE_VLAN_INFO) continue;
        const auto vlan = payload_of<bridge_vlan_info>(one);
        const bool is_tagged = (vlan.flags & BRIDGE_VLAN_INFO_UNTAGGED) == 0;
        if ((vlan.flags & BRIDGE_VLAN_INFO_RANGE_END) != 0 && !bridges.vlans.empty())
            bridges.vlans.back().last = vlan.vid;
        else
            bridges.vlans.push_back({port, vlan.vid, vlan.vid, is_tagged});
    }
}

/// A permanent entry is an address of the host. One without a master is a card's own filter.
void take_forwarding_entry(nlmsghdr& message, BridgeTables& bridges) {
    const auto attribute = [&](int type) { return nlmsg_find_attr(&message, sizeof(ndmsg), type); };
    if (attribute(NDA_MASTER) == nullptr) return;
    const auto& entry = *static_cast<const ndmsg*>(nlmsg_data(&message));
    if ((entry.ndm_state & NUD_PERMANENT) != 0) return;
    bridges.addresses.insert({payload_of<Mac>(attribute(NDA_LLADDR)),
                              payload_of<std::uint16_t>(attribute(NDA_VLAN)),
                              LinkIndex(entry.ndm_ifindex)});
}

/// The kernel accepts this one request for the links, the ports' VLANs and the forwarding tables.
Result<void> dump_family(int type, unsigned char family, Take take) {
    struct {
        ifinfomsg header{};
        nlattr attribute{sizeof(nlattr) + sizeof(std::uint32_t), IFLA_EXT_MASK};
        std::uint32_t mask = RTEXT_FILTER_BRVLAN_COMPRESSED;
    } question;
    question.header.ifi_family = family;
    const Result<Socket> socket = connect(take);
    if (!socket) return tl::unexpected(socket.error());
    int code = nl_send_simple(socket->get(), type, NLM_F_DUMP, &question, sizeof question);
    if (code >= 0) code = nl_recvmsgs_default(socket->get());
    if (code < 0) return netlink_failed(code);
    return {};
}

Result<void> send_announcements(const std::set<MacOnLink>& guests) {
    // With protocol 0 the socket receives nothing.
    const Descriptor socket(::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0));
    if (!socket.is_open()) return failed(errno);
    // Many frames must wait for room in the buffer, but not for a queue that is stuck.
    const timeval patience{1, 0};
    ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    int error = 0;
    for (const MacOnLink& guest : guests) {
        const std::vector<std::uint8_t> frame = announcement_frame(guest);
        sockaddr_ll to{};
        to.sll_family = AF_PACKET;
        to.sll_ifindex = guest.link.value;
        if (::sendto(socket.get(), frame.data(), frame.size(), error == 0 ? 0 : MSG_DONTWAIT,
                     reinterpret_cast<const sockaddr*>(&to), sizeof to) < 0)
            error = errno;
    }
    if (error != 0) return failed(error);
    return {};
}

}  // namespace

Result<void> announce_guests(LinkIndex bond, SeenAddresses& seen, Instant now) {
    Table table;
    BridgeTables bridges;
    Result<void> done = dump_family(RTM_GETLINK, AF_UNSPEC, [&](nl_msg& message) {
        take_link_and_macvtap(*nlmsg_hdr(&message), table, bridges);
    });
    if (!done) return done;
    done = dump_family(RTM_GETLINK, AF_BRIDGE,
                       [&](nl_msg& message) { take_port_vlans(*nlmsg_hdr(&message), bridges); });
    if (!done) return done;
    done = dump_family(RTM_GETNEIGH, AF_BRIDGE, [&](nl_msg& message) {
        take_forwarding_entry(*nlmsg_hdr(&message), bridges);
    });
    if (!done) return done;
    seen = recall_guests(table, std::move(seen), now, bridges);
    if (bond == no_link) return {};
    return send_announcements(announcements(table, bond, bridges));
}

}  // namespace inquest::netmon
