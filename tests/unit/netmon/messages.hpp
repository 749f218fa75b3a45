// Messages about links as Linux 6.1 writes them: attribute by attribute, in its order.
//
// rtnl_fill_ifinfo in net/core/rtnetlink.c; bond_fill_info and bond_fill_slave_info in
// drivers/net/bonding/bond_netlink.c.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <linux/if.h>
#include <linux/if_arp.h>
#include <linux/if_bonding.h>
#include <linux/if_link.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <string_view>
#include <sys/socket.h>
#include <vector>

namespace inquest::netmon {

class LinkMessage {
 public:
    LinkMessage(int index, std::string_view name, unsigned flags,
                unsigned char family = AF_UNSPEC) {
        const ifinfomsg head{.ifi_family = family,
                             .ifi_type = ARPHRD_ETHER,
                             .ifi_index = index,
                             .ifi_flags = flags,
                             .ifi_change = 0};
        append(nlmsghdr{.nlmsg_type = RTM_NEWLINK});
        append(head);
        put_text(IFLA_IFNAME, name);
    }

    LinkMessage& set_type(unsigned short type) {
        std::memcpy(bytes_.data() + NLMSG_HDRLEN + offsetof(ifinfomsg, ifi_type), &type,
                    sizeof type);
        return *this;
    }

    template <typename T>
    LinkMessage& put(int type, const T& value) {
        const std::size_t at = begin(type);
        append(value);
        return end(at);
    }
    LinkMessage& put_text(int type, std::string_view text) {
        const std::size_t at = begin(type);
        for (const char letter : text) bytes_.push_back(static_cast<std::byte>(letter));
        bytes_.push_back(std::byte{0});
        return end(at);
    }
    /// What `fill` puts becomes one attribute.
    template <typename Fill>
    LinkMessage& nest(int type, Fill&& fill) {
        const std::size_t at = begin(type);
        fill(*this);
        return end(at);
    }

    /// Cut off after `size` bytes, if that is less.
    nlmsghdr& header(std::size_t size = ~std::size_t{0}) {
        auto& written = *reinterpret_cast<nlmsghdr*>(bytes_.data());
        written.nlmsg_len = static_cast<unsigned>(std::min(size, bytes_.size()));
        return written;
    }
    std::size_t size() const { return bytes_.size(); }

 private:
    template <typename T>
    void append(const T& value) {
        const auto* begin = reinterpret_cast<const std::byte*>(&value);
        bytes_.insert(bytes_.end(), begin, begin + sizeof value);
    }
    std::size_t begin(int type) {
        const std::size_t at = bytes_.size();
        append(nlattr{.nla_len = 0, .nla_type = static_cast<unsigned short>(type)});
        return at;
    }
    LinkMessage& end(std::size_t at) {
        const auto length = static_cast<unsigned short>(bytes_.size() - at);
        std::memcpy(bytes_.data() + at, &length, sizeof length);
        bytes_.resize(NLA_ALIGN(bytes_.size()));
        return *this;
    }

    std::vector<std::byte> bytes_;
};

inline constexpr unsigned up_and_running = IFF_UP | IFF_RUNNING | IFF_LOWER_UP;

/// A bond of Linux 6.1; numbers as `ip -d link` and the kernel have them.
struct BondSaid {
    unsigned char mode = BOND_MODE_ACTIVEBACKUP;
    unsigned active = 0;
    unsigned miimon = 100;
    unsigned arp_interval = 0;
    unsigned primary = 0;
    unsigned char lacp_rate = 0;
    unsigned short bundle = 0;
    std::array<unsigned char, 6> partner{};
};

inline LinkMessage bond_message(int index, std::string_view name, const BondSaid& said) {
    LinkMessage message(index, name, up_and_running | IFF_MASTER);
    message.nest(IFLA_LINKINFO, [&](LinkMessage& info) {
        info.put_text(IFLA_INFO_KIND, "bond");
        info.nest(IFLA_INFO_DATA, [&](LinkMessage& data) {
            const unsigned none = 0;
            const unsigned char off = 0;
            data.put(IFLA_BOND_MODE, said.mode);
            if (said.active != 0) data.put(IFLA_BOND_ACTIVE_SLAVE, said.active);
            data.put(IFLA_BOND_MIIMON, said.miimon);
            data.put(IFLA_BOND_UPDELAY, none);
            data.put(IFLA_BOND_DOWNDELAY, none);
            data.put(IFLA_BOND_PEER_NOTIF_DELAY, none);
            data.put(IFLA_BOND_USE_CARRIER, static_cast<unsigned char>(1));
            data.put(IFLA_BOND_ARP_INTERVAL, said.arp_interval);
            if (said.arp_interval != 0) {
                data.nest(IFLA_BOND_ARP_IP_TARGET,
                          [](LinkMessage& targets) { targets.put(0, 0x010200c0U); });
            }
            data.put(IFLA_BOND_ARP_VALIDATE, none);
            data.put(IFLA_BOND_ARP_ALL_TARGETS, none);
            if (said.primary != 0) data.put(IFLA_BOND_PRIMARY, said.primary);
            data.put(IFLA_BOND_PRIMARY_RESELECT, off);
            data.put(IFLA_BOND_FAIL_OVER_MAC, off);
            data.put(IFLA_BOND_XMIT_HASH_POLICY, off);
            data.put(IFLA_BOND_RESEND_IGMP, 1U);
            data.put(IFLA_BOND_NUM_PEER_NOTIF, static_cast<unsigned char>(1));
            data.put(IFLA_BOND_ALL_SLAVES_ACTIVE, off);
            data.put(IFLA_BOND_MIN_LINKS, none);
            data.put(IFLA_BOND_LP_INTERVAL, 1U);
            data.put(IFLA_BOND_PACKETS_PER_SLAVE, 1U);
            data.put(IFLA_BOND_AD_LACP_ACTIVE, static_cast<unsigned char>(1));
            data.put(IFLA_BOND_AD_LACP_RATE, said.lacp_rate);
            data.put(IFLA_BOND_AD_SELECT, off);
            data.put(IFLA_BOND_TLB_DYNAMIC_LB, static_cast<unsigned char>(1));
            data.put(IFLA_BOND_MISSED_MAX, static_cast<unsigned char>(2));
            if (said.mode != BOND_MODE_8023AD) return;
            data.put(IFLA_BOND_AD_ACTOR_SYS_PRIO, static_cast<unsigned short>(65535));
            data.put(IFLA_BOND_AD_USER_PORT_KEY, static_cast<unsigned short>(0));
            data.put(IFLA_BOND_AD_ACTOR_SYSTEM, std::array<unsigned char, 6>{});
            data.nest(IFLA_BOND_AD_INFO, [&](LinkMessage& bundle) {
                bundle.put(IFLA_BOND_AD_INFO_AGGREGATOR, said.bundle);
                bundle.put(IFLA_BOND_AD_INFO_NUM_PORTS, static_cast<unsigned short>(2));
                bundle.put(IFLA_BOND_AD_INFO_ACTOR_KEY, static_cast<unsigned short>(15));
                bundle.put(IFLA_BOND_AD_INFO_PARTNER_KEY, static_cast<unsigned short>(1));
                bundle.put(IFLA_BOND_AD_INFO_PARTNER_MAC, said.partner);
            });
        });
    });
    return message;
}

struct LegSaid {
    unsigned bond = 0;
    unsigned char state = BOND_STATE_ACTIVE;
    unsigned char mii = BOND_LINK_UP;
    unsigned failures = 0;
    unsigned short bundle = 0;  ///< 0: no LACP
    unsigned char own = 0;
    unsigned short partner = 0;
    unsigned char own_churn = 0;
    unsigned char partner_churn = 0;
};

/// `kind` is the leg's own; Ethernet drivers have none.
inline LinkMessage leg_message(int index, std::string_view name, unsigned flags,
                               const LegSaid& said, std::string_view kind = "") {
    LinkMessage message(index, name, flags | IFF_SLAVE);
    message.put(IFLA_MASTER, said.bond);
    message.nest(IFLA_LINKINFO, [&](LinkMessage& info) {
        if (!kind.empty()) info.put_text(IFLA_INFO_KIND, kind);
        info.put_text(IFLA_INFO_SLAVE_KIND, "bond");
        info.nest(IFLA_INFO_SLAVE_DATA, [&](LinkMessage& data) {
            data.put(IFLA_BOND_SLAVE_STATE, said.state);
            data.put(IFLA_BOND_SLAVE_MII_STATUS, said.mii);
            data.put(IFLA_BOND_SLAVE_LINK_FAILURE_COUNT, said.failures);
            data.put(IFLA_BOND_SLAVE_PERM_HWADDR, std::array<unsigned char, 6>{2, 0, 0, 0, 0, 1});
            data.put(IFLA_BOND_SLAVE_QUEUE_ID, static_cast<unsigned short>(0));
            data.put(IFLA_BOND_SLAVE_PRIO, 0);
            if (said.bundle == 0) return;
            data.put(IFLA_BOND_SLAVE_AD_AGGREGATOR_ID, said.bundle);
            data.put(IFLA_BOND_SLAVE_AD_ACTOR_OPER_PORT_STATE, said.own);
            data.put(IFLA_BOND_SLAVE_AD_PARTNER_OPER_PORT_STATE, said.partner);
            // IFLA_BOND_SLAVE_AD_CHURN_ACTOR_STATE and _PARTNER_STATE, newer than some headers.
            data.put(11, said.own_churn);
            data.put(12, said.partner_churn);
        });
    });
    return message;
}

}  // namespace inquest::netmon
