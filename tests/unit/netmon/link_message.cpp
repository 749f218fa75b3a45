#include "netmon/link_message.hpp"

#include "tests/unit/netmon/messages.hpp"

#include <doctest/doctest.h>

namespace inquest::netmon::link_message_test {
namespace {

using namespace std::chrono_literals;

Link read(LinkMessage message) {
    const auto link = link_of(message.header());
    REQUIRE(link.has_value());
    return *link;
}

TEST_SUITE("netmon.link_message") {
    TEST_CASE("flags say whether a link is switched on and has a carrier") {
        struct Row {
            const char* why;
            unsigned flags;
            Admin admin;
            Carrier carrier;
        };
        constexpr Row rows[] = {
            {"all is well", up_and_running, Admin::up, Carrier::good},
            {"no cable", IFF_UP, Admin::up, Carrier::lost},
            {"waits for 802.1X", up_and_running | IFF_DORMANT, Admin::up, Carrier::dormant},
            {"switched off", 0, Admin::down, Carrier::lost},
        };
        for (const Row& row : rows) {
            CAPTURE(row.why);
            const Link link = read(LinkMessage(3, "eth1", row.flags));
            CHECK(link.index == LinkIndex(3));
            CHECK(link.name == "eth1");
            CHECK(link.admin == row.admin);
            CHECK(link.carrier == row.carrier);
            CHECK(link.kind.empty());
        }
    }

    TEST_CASE("an active-backup bond: who is in use, who is preferred, how it watches") {
        const Link link = read(bond_message(
            7, "bond0", {.active = 3, .miimon = 100, .arp_interval = 0, .primary = 2}));
        CHECK(link.kind == "bond");
        REQUIRE(link.bond.has_value());
        CHECK(link.bond->mode == BondMode::active_backup);
        CHECK(link.bond->active == LinkIndex(3));
        CHECK(link.bond->primary == LinkIndex(2));
        CHECK(link.bond->miimon == 100ms);
        CHECK(link.bond->arp_interval == 0ms);
        CHECK_FALSE(link.bond->bundle.has_value());
        CHECK_FALSE(link.leg.has_value());
    }

    TEST_CASE("no leg in use, and ARP in the place of carriers") {
        const Link link = read(bond_message(7, "bond0", {.miimon = 0, .arp_interval = 250}));
        REQUIRE(link.bond.has_value());
        CHECK(link.bond->active == no_link);
        CHECK(link.bond->primary == no_link);
        CHECK(link.bond->miimon == 0ms);
        CHECK(link.bond->arp_interval == 250ms);
    }

    TEST_CASE("a bond with LACP: its bundle, its partner, its rate") {
        const Link link = read(bond_message(7, "bond0",
                                            {.mode = BOND_MODE_8023AD,
                                             .lacp_rate = 1,
                                             .bundle = 2,
                                             .partner = {0, 0x1c, 0x73, 1, 2, 3}}));
        REQUIRE(link.bond.has_value());
        CHECK(link.bond->mode == BondMode::lacp);
        CHECK(link.bond->rate == LacpRate::fast);
        REQUIRE(link.bond->bundle.has_value());
        CHECK(link.bond->bundle->id == 2);
        CHECK(link.bond->bundle->partner == Mac{0, 0x1c, 0x73, 1, 2, 3});
    }

    TEST_CASE("a leg: in use or not, and what the bond thinks of it") {
        const Link link = read(leg_message(
            3, "eth1", IFF_UP,
            {.bond = 7, .state = BOND_STATE_BACKUP, .mii = BOND_LINK_DOWN, .failures = 4}));
        CHECK(link.master == LinkIndex(7));
        CHECK_FALSE(link.bond.has_value());
        REQUIRE(link.leg.has_value());
        CHECK_FALSE(link.leg->in_use);
        CHECK(link.leg->mii == Mii::down);
        CHECK(link.leg->failures == 4);
        CHECK_FALSE(link.leg->lacp.has_value());
    }

    TEST_CASE("a leg with LACP: both ends, and their churn") {
        const Link link = read(leg_message(3, "eth1", up_and_running,
                                           {.bond = 7,
                                            .bundle = 1,
                                            .own = 0x3f,
                                            .partner = 0x3d,
                                            .own_churn = 2,
                                            .partner_churn = 1}));
        REQUIRE(link.leg.has_value());
        CHECK(link.leg->in_use);
        REQUIRE(link.leg->lacp.has_value());
        CHECK(link.leg->lacp->bundle == 1);
        CHECK(link.leg->lacp->own == 0x3f);
        CHECK(link.leg->lacp->partner == 0x3d);
        CHECK(link.leg->lacp->own_churn == Churn::settled);
        CHECK(link.leg->lacp->partner_churn == Churn::churning);
    }

    TEST_CASE("what a link stands on") {
        struct Row {
            const char* why;
            const char* kind;
            bool elsewhere;
            LinkIndex lower;
        };
        const Row rows[] = {
            {"a VLAN stands on the link that it names", "vlan", false, LinkIndex(2)},
            {"so does a macvlan", "macvlan", false, LinkIndex(2)},
            {"a number of another network namespace says nothing here", "vlan", true, no_link},
            {"a veth names its other end", "veth", false, no_link},
            {"a tunnel also goes other ways", "vxlan", false, no_link},
        };
        for (const Row& row : rows) {
            CAPTURE(row.why);
            LinkMessage message(5, "over", up_and_running);
            message.put(IFLA_LINK, 2U);
            if (row.elsewhere) message.put(IFLA_LINK_NETNSID, 0U);
            message.nest(IFLA_LINKINFO,
                         [&](LinkMessage& info) { info.put_text(IFLA_INFO_KIND, row.kind); });
            CHECK(read(message).lower == row.lower);
        }
    }

    TEST_CASE("MTU, state, counters and card") {
        rtnl_link_stats64 counted{};
        counted.rx_errors = 1;
        counted.tx_errors = 2;
        counted.rx_dropped = 3;
        counted.tx_dropped = 4;
        counted.rx_missed_errors = 5;
        LinkMessage message(2, "eth0", up_and_running);
        message.put(IFLA_OPERSTATE, static_cast<unsigned char>(6)).put(IFLA_MTU, 9000U);
        message.put(IFLA_STATS64, counted);
        message.put_text(IFLA_PARENT_DEV_NAME, "0000:3b:00.1");
        message.put_text(IFLA_PARENT_DEV_BUS_NAME, "pci");
        const Link link = read(message);
        CHECK(link.state == "up");
        CHECK(link.mtu_bytes == 9000);
        CHECK(link.counters.received_wrong == 1);
        CHECK(link.counters.sent_wrong == 2);
        CHECK(link.counters.received_dropped == 8);
        CHECK(link.counters.sent_dropped == 4);
        CHECK(link.card == "0000:3b:00");
    }

    TEST_CASE("a bridge speaks of its ports: that is no word about the link") {
        LinkMessage message(2, "eth0", up_and_running, AF_BRIDGE);
        CHECK_FALSE(link_of(message.header()).has_value());
    }

    TEST_CASE("an attribute that is too short, or a number from the future, is not said") {
        LinkMessage message(7, "bond0", up_and_running);
        message.put(IFLA_MTU, static_cast<unsigned short>(1500));
        message.nest(IFLA_LINKINFO, [](LinkMessage& info) {
            info.put_text(IFLA_INFO_KIND, "bond");
            info.nest(IFLA_INFO_DATA, [](LinkMessage& data) {
                data.put(IFLA_BOND_MODE, static_cast<unsigned char>(99));
                data.put(IFLA_BOND_MIIMON, static_cast<unsigned char>(100));
            });
        });
        const Link link = read(message);
        CHECK(link.mtu_bytes == 0);
        REQUIRE(link.bond.has_value());
        CHECK(link.bond->mode == BondMode::balance_rr);
        CHECK(link.bond->miimon == 0ms);
    }

    TEST_CASE("a message that is cut off anywhere does no harm") {
        LinkMessage message = bond_message(7, "bond0", {.mode = BOND_MODE_8023AD, .bundle = 1});
        for (std::size_t size = 0; size < message.size(); ++size) {
            CAPTURE(size);
            const auto link = link_of(message.header(size));
            const bool has_head = size >= sizeof(nlmsghdr) + sizeof(ifinfomsg);
            CHECK(link.has_value() == has_head);
        }
    }
}

}  // namespace
}  // namespace inquest::netmon::link_message_test
