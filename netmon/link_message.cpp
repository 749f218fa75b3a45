#include "netmon/link_message.hpp"

#include <netlink/attr.h>
#include <netlink/msg.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <linux/if.h>
#include <linux/if_arp.h>
#include <linux/if_bonding.h>
#include <linux/if_infiniband.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <span>
#include <string_view>
#include <sys/socket.h>

namespace inquest::netmon {

namespace {

/// Newer than the headers of some Debian 12: the kernel's number of what it says of a leg.
constexpr int leg_own_churn = 11;
constexpr int leg_partner_churn = 12;

/// The attributes of one level, found by their number.
template <int Max>
class Attributes {
 public:
    explicit Attributes(nlattr* nest) {
        if (nest != nullptr) nla_parse_nested(found_.data(), Max, nest, nullptr);
    }
    explicit Attributes(nlmsghdr& message) {
        nlmsg_parse(&message, sizeof(ifinfomsg), found_.data(), Max, nullptr);
    }

    nlattr* at(int type) const { return found_[static_cast<std::size_t>(type)]; }
    bool has(int type) const { return at(type) != nullptr; }

    template <typename T>
    T value(int type) const {
        T value{};
        const nlattr* attribute = at(type);
        if (attribute != nullptr && nla_len(attribute) >= static_cast<int>(sizeof value))
            std::memcpy(&value, nla_data(attribute), sizeof value);
        return value;
    }

    std::string_view text(int type) const {
        const nlattr* attribute = at(type);
        if (attribute == nullptr) return {};
        const auto* begin = static_cast<const char*>(nla_data(attribute));
        return {begin, ::strnlen(begin, static_cast<std::size_t>(nla_len(attribute)))};
    }

    LinkIndex link(int type) const { return LinkIndex(value<std::int32_t>(type)); }

 private:
    std::array<nlattr*, Max + 1> found_{};
};

/// The kernel's number as ours; `otherwise` for one that is newer than this program.
template <typename Enum>
Enum known(std::uint8_t number, Enum last, Enum otherwise) {
    return number <= static_cast<std::uint8_t>(last) ? static_cast<Enum>(number) : otherwise;
}

Carrier carrier_of(unsigned flags) {
    if ((flags & IFF_LOWER_UP) == 0) return Carrier::lost;
    return (flags & IFF_DORMANT) != 0 ? Carrier::dormant : Carrier::good;
}

std::string_view state_of(std::uint8_t operational) {
    constexpr std::array<std::string_view, 7> words{
        "unknown", "not present", "down", "lower layer down", "testing", "dormant", "up"};
    return operational < words.size() ? words[operational] : words[0];
}

/// Tunnels name a link as well, but reach their peers over others too; a veth names its other end.
bool stands_on_its_link(std::string_view kind) {
    constexpr std::array<std::string_view, 5> kinds{"vlan", "macvlan", "macvtap", "ipvlan",
                                                    "ipoib"};
    return std::find(kinds.begin(), kinds.end(), kind) != kinds.end();
}

/// "0000:3b:00" of "0000:3b:00.1".
std::string card_of(std::string_view bus, std::string_view device) {
    if (bus != "pci") return {};
    return std::string(device.substr(0, device.rfind('.')));
}

/// An IPoIB address is a queue pair number, a subnet prefix, and last the port's GUID (RFC 4391).
using IpoibAddress = std::array<std::uint8_t, INFINIBAND_ALEN>;

Guid guid_in(const IpoibAddress& address) {
    std::uint64_t guid = 0;
    for (const std::uint8_t byte : std::span(address).last<sizeof guid>()) guid = guid << 8U | byte;
    return Guid(guid);
}

/// Each kernel adds numbers at the end.
FrameCounters counters_of(const nlattr* numbers) {
    rtnl_link_stats64 counted{};
    if (numbers == nullptr) return {};
    const auto length = static_cast<std::size_t>(nla_len(numbers));
    std::memcpy(&counted, nla_data(numbers), std::min(length, sizeof counted));
    return {.received_wrong = counted.rx_errors,
            .received_dropped = counted.rx_dropped + counted.rx_missed_errors,
            .sent_wrong = counted.tx_errors,
            .sent_dropped = counted.tx_dropped};
}

Bond bond_of(const Attributes<IFLA_BOND_MAX>& said) {
    Bond bond;
    bond.mode = known(said.value<std::uint8_t>(IFLA_BOND_MODE), BondMode::balance_alb,
                      BondMode::balance_rr);
    bond.active = said.link(IFLA_BOND_ACTIVE_SLAVE);
    bond.primary = said.link(IFLA_BOND_PRIMARY);
    bond.miimon = std::chrono::milliseconds(said.value<std::uint32_t>(IFLA_BOND_MIIMON));
    bond.arp_interval =
        std::chrono::milliseconds(said.value<std::uint32_t>(IFLA_BOND_ARP_INTERVAL));
    bond.rate =
        said.value<std::uint8_t>(IFLA_BOND_AD_LACP_RATE) == 0 ? LacpRate::slow : LacpRate::fast;
    if (!said.has(IFLA_BOND_AD_INFO)) return bond;
    const Attributes<IFLA_BOND_AD_INFO_MAX> bundle(said.at(IFLA_BOND_AD_INFO));
    bond.bundle = {.id = bundle.value<std::uint16_t>(IFLA_BOND_AD_INFO_AGGREGATOR),
                   .partner = bundle.value<Mac>(IFLA_BOND_AD_INFO_PARTNER_MAC)};
    return bond;
}

Churn churn_of(std::uint8_t number) { return known(number, Churn::settled, Churn::watching); }

Leg leg_of(const Attributes<leg_partner_churn>& said) {
    Leg leg;
    leg.in_use = said.value<std::uint8_t>(IFLA_BOND_SLAVE_STATE) == BOND_STATE_ACTIVE;
    leg.mii =
        known(said.value<std::uint8_t>(IFLA_BOND_SLAVE_MII_STATUS), Mii::coming_back, Mii::up);
    leg.failures = said.value<std::uint32_t>(IFLA_BOND_SLAVE_LINK_FAILURE_COUNT);
    if (!said.has(IFLA_BOND_SLAVE_AD_AGGREGATOR_ID)) return leg;
    // The kernel gives the partner's eight bits in sixteen.
    const auto partner = said.value<std::uint16_t>(IFLA_BOND_SLAVE_AD_PARTNER_OPER_PORT_STATE);
    leg.lacp = {.bundle = said.value<std::uint16_t>(IFLA_BOND_SLAVE_AD_AGGREGATOR_ID),
                .own = said.value<std::uint8_t>(IFLA_BOND_SLAVE_AD_ACTOR_OPER_PORT_STATE),
                .partner = static_cast<std::uint8_t>(partner),
                .own_churn = churn_of(said.value<std::uint8_t>(leg_own_churn)),
                .partner_churn = churn_of(said.value<std::uint8_t>(leg_partner_churn))};
    return leg;
}

void add_kind(const Attributes<IFLA_INFO_MAX>& info, Link& link) {
    link.kind = info.text(IFLA_INFO_KIND);
    if (link.kind == "bond" && info.has(IFLA_INFO_DATA))
        link.bond = bond_of(Attributes<IFLA_BOND_MAX>(info.at(IFLA_INFO_DATA)));
    if (link.kind == "vlan")
        link.vlan =
            Attributes<IFLA_VLAN_MAX>(info.at(IFLA_INFO_DATA)).value<std::uint16_t>(IFLA_VLAN_ID);
    if (info.text(IFLA_INFO_SLAVE_KIND) == "bond" && info.has(IFLA_INFO_SLAVE_DATA))
        link.leg = leg_of(Attributes<leg_partner_churn>(info.at(IFLA_INFO_SLAVE_DATA)));
}

}  // namespace

std::optional<Link> link_of(nlmsghdr& message) {
    if (nlmsg_datalen(&message) < static_cast<int>(sizeof(ifinfomsg))) return std::nullopt;
    ifinfomsg head{};
    std::memcpy(&head, nlmsg_data(&message), sizeof head);
    if (head.ifi_family != AF_UNSPEC || head.ifi_index == 0) return std::nullopt;

    const Attributes<IFLA_MAX> said(message);
    Link link;
    link.index = LinkIndex(head.ifi_index);
    link.name = said.text(IFLA_IFNAME);
    link.admin = (head.ifi_flags & IFF_UP) != 0 ? Admin::up : Admin::down;
    // The flags carry the state of the carrier itself; the operational state may lag.
    link.carrier = carrier_of(head.ifi_flags);
    link.state = state_of(said.value<std::uint8_t>(IFLA_OPERSTATE));
    link.mtu_bytes = said.value<std::uint32_t>(IFLA_MTU);
    link.master = said.link(IFLA_MASTER);
    link.card = card_of(said.text(IFLA_PARENT_DEV_BUS_NAME), said.text(IFLA_PARENT_DEV_NAME));
    link.counters = counters_of(said.at(IFLA_STATS64));
    if (head.ifi_type == ARPHRD_INFINIBAND)
        link.guid = guid_in(said.value<IpoibAddress>(IFLA_ADDRESS));
    add_kind(Attributes<IFLA_INFO_MAX>(said.at(IFLA_LINKINFO)), link);
    // A number of another network namespace says nothing here.
    if (stands_on_its_link(link.kind) && !said.has(IFLA_LINK_NETNSID))
        link.lower = said.link(IFLA_LINK);
    if (link.kind == "veth" && !said.has(IFLA_LINK_NETNSID)) link.peer = said.link(IFLA_LINK);
    return link;
}

}  // namespace inquest::netmon
