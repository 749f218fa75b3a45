#include "netmon/bonds.hpp"

#include "netmon/findings.hpp"
#include "netmon/legs.hpp"
#include "netmon/link_message.hpp"
#include "tests/unit/netmon/messages.hpp"

#include <doctest/doctest.h>

namespace inquest::netmon::bonds_test {
namespace {

using namespace std::chrono_literals;

constexpr LinkIndex eth0{2};
constexpr LinkIndex eth1{3};
constexpr LinkIndex bond0{7};
constexpr LinkIndex vlan{8};
constexpr LinkIndex br0{9};

void hear(Table& table, LinkMessage message) { table.put(*link_of(message.header())); }

Link plain(LinkIndex index, const char* name, const char* kind = "") {
    return {.index = index,
            .name = name,
            .admin = Admin::up,
            .carrier = Carrier::good,
            .kind = kind,
            .mtu_bytes = 1500};
}

template <typename Change>
void change(Table& table, LinkIndex index, Change&& how) {
    Link link = *table.link(index);
    how(link);
    table.put(link);
}

/// bond0 of eth0 and eth1, in use: eth0; bond0.7 on it, and br0 over that, which bears 192.0.2.1.
Table bonded(const BondSaid& said = {.active = 2}) {
    const bool lacp = said.mode == BOND_MODE_8023AD;
    const LegSaid leg{.bond = 7,
                      .bundle = static_cast<unsigned short>(lacp ? 1 : 0),
                      .own = 0x3f,
                      .partner = 0x3f};
    LegSaid other = leg;
    if (!lacp) other.state = BOND_STATE_BACKUP;
    Table table;
    hear(table, bond_message(7, "bond0", said));
    hear(table, leg_message(2, "eth0", up_and_running, leg));
    hear(table, leg_message(3, "eth1", up_and_running, other));
    for (const LinkIndex index : {eth0, eth1, bond0})
        change(table, index, [](Link& link) { link.mtu_bytes = 1500; });
    Link over = plain(vlan, "bond0.7", "vlan");
    over.lower = bond0;
    over.master = br0;
    table.put(over);
    table.put(plain(br0, "br0", "bridge"));
    table.put(Address{.link = br0, .text = "192.0.2.1", .prefix_bits = 24});
    return table;
}

constexpr unsigned switched_on = IFF_UP;

void lose(Table& table, LinkIndex leg) {
    change(table, leg, [](Link& link) { link.carrier = Carrier::lost; });
}

TEST_SUITE("netmon.bonds") {
    TEST_CASE("a path goes blind with what it stands on, and the cable is named") {
        struct Row {
            const char* why;
            void (*break_it)(Table&);
            const char* interface;
            Fault fault;
            const char* reason;
        };
        const Row rows[] = {
            {"all is well", [](Table&) {}, "br0", Fault::none, ""},
            {"one leg of two: the path lives", [](Table& table) { lose(table, eth1); }, "br0",
             Fault::none, ""},
            {"the active leg: the bond changes over by itself",
             [](Table& table) { lose(table, eth0); }, "br0", Fault::none, ""},
            {"a path over the leg itself is blind, and the bond's way is told",
             [](Table& table) { lose(table, eth1); }, "eth1", Fault::no_carrier,
             "eth1: no carrier, bond0 runs on eth0"},
            {"the leg in use, before the bond has noticed", [](Table& table) { lose(table, eth0); },
             "eth0", Fault::no_carrier, "eth0: no carrier, bond0 changes over to eth1"},
            {"all legs: the bridge would keep its carrier for the sake of its guests",
             [](Table& table) {
                 lose(table, eth0);
                 lose(table, eth1);
                 lose(table, bond0);
             },
             "br0", Fault::no_carrier,
             "bond0: no carrier (eth0: no carrier, eth1: no carrier); br0 depends on it"},
            {"nobody watches the legs",
             [](Table& table) {
                 change(table, bond0, [](Link& link) { link.bond->miimon = 0ms; });
                 lose(table, eth0);
             },
             "br0", Fault::not_changed_over,
             "eth0: no carrier, but bond0 still sends on it: link monitoring is off (miimon 0); "
             "br0 depends on it"},
            {"a VLAN is switched off together with its link: that one has to be switched on",
             [](Table& table) {
                 const auto off = [](Link& link) { link.admin = Admin::down; };
                 change(table, vlan, off);
                 change(table, bond0, off);
             },
             "bond0.7", Fault::switched_off,
             "bond0: switched off (ip link set bond0 up); bond0.7 depends on it"},
            {"the VLAN alone",
             [](Table& table) {
                 change(table, vlan, [](Link& link) { link.admin = Admin::down; });
             },
             "bond0.7", Fault::switched_off, "bond0.7: switched off (ip link set bond0.7 up)"},
        };
        for (const Row& row : rows) {
            CAPTURE(row.why);
            Table table = bonded();
            table.put(Address{.link = table.link(row.interface)->index, .text = "192.0.2.1"});
            row.break_it(table);
            const Judgement judgement = judge(table, {PathId(0), row.interface, "192.0.2.1"});
            CHECK(judgement.fault == row.fault);
            CHECK(judgement.reason == row.reason);
        }
    }

    TEST_CASE("a bridge with guests alone is judged by itself") {
        Table table;
        table.put(plain(br0, "br0", "bridge"));
        table.put(Address{.link = br0, .text = "192.0.2.1"});
        Link tap = plain(eth1, "vnet0", "tun");
        tap.master = br0;
        tap.carrier = Carrier::lost;
        table.put(tap);
        CHECK(judge(table, {PathId(0), "br0", "192.0.2.1"}).fault == Fault::none);
    }

    TEST_CASE("links in a ring, which notices that are half told may show, end") {
        Table table;
        Link one = plain(eth0, "one", "macvlan");
        Link two = plain(eth1, "two", "macvlan");
        one.lower = eth1;
        two.lower = eth0;
        table.put(one);
        table.put(two);
        CHECK(foundation(table, *table.link(eth0)).size() == 2);
        CHECK(judge(table, {PathId(0), "one", "192.0.2.1"}).fault == Fault::no_address);
    }

    TEST_CASE("why a leg does not carry") {
        struct Row {
            const char* why;
            unsigned flags;
            LegSaid said;
            unsigned arp_interval;
            const char* trouble;
        };
        const Row rows[] = {
            {"in use", up_and_running, {}, 0, ""},
            {"spare", up_and_running, {.state = BOND_STATE_BACKUP}, 0, ""},
            {"switched off", 0, {.mii = BOND_LINK_DOWN}, 0, "switched off (ip link set eth1 up)"},
            {"no cable", switched_on, {.mii = BOND_LINK_DOWN}, 0, "no carrier"},
            {"the carrier is there, and nobody answers",
             up_and_running,
             {.mii = BOND_LINK_DOWN},
             250,
             "it gets no ARP replies"},
            {"back, and not trusted yet",
             up_and_running,
             {.mii = BOND_LINK_BACK},
             0,
             "its carrier is back, but its updelay has not expired"},
            {"LACP as it should be",
             up_and_running,
             {.bundle = 1, .own = 0x3f, .partner = 0x3f},
             0,
             ""},
            {"a switch without LACP",
             up_and_running,
             {.bundle = 1, .own = 0x4f, .partner = 0x01},
             0,
             "its switch sends no LACP packets"},
            // ad_rx_machine clears the partner's synchronisation when it expires.
            {"a switch that has hung up",
             up_and_running,
             {.bundle = 1, .own = 0x8f, .partner = 0x37},
             0,
             "its switch has stopped sending LACP packets"},
            // ad_churn_machine keeps its result after the port has synchronised.
            {"old churn on a leg that has taken over",
             up_and_running,
             {.bundle = 1, .own = 0x3f, .partner = 0x3f, .own_churn = 1, .partner_churn = 1},
             0,
             ""},
            {"a switch that does not synchronise",
             up_and_running,
             {.bundle = 1, .own = 0x0f, .partner = 0x07, .own_churn = 2, .partner_churn = 1},
             0,
             "its switch and this node do not agree on the bundle (LACP churn)"},
            // ad_mux_machine synchronises only ports of the active aggregator, so the others churn.
            {"another switch than the bundle's",
             up_and_running,
             {.bundle = 2, .own = 0x07, .partner = 0x0f, .own_churn = 1, .partner_churn = 2},
             0,
             "LACP keeps it out of the bundle: it leads to another switch, or has another speed"},
        };
        for (const Row& row : rows) {
            CAPTURE(row.why);
            const bool lacp = row.said.bundle != 0;
            Table table = bonded({.mode = static_cast<unsigned char>(lacp ? BOND_MODE_8023AD
                                                                          : BOND_MODE_ACTIVEBACKUP),
                                  .arp_interval = row.arp_interval,
                                  .bundle = 1});
            LegSaid said = row.said;
            said.bond = 7;
            hear(table, leg_message(3, "eth1", row.flags, said));
            CHECK(trouble_of(*table.link(bond0), *table.link(eth1)) == row.trouble);
        }
    }

    TEST_CASE("what a bond runs on") {
        Table table = bonded();
        const auto said = [&] { return runs_on(table, *table.link(bond0)); };
        CHECK(said() == "bond0 runs on eth0");
        lose(table, eth0);
        CHECK(said() == "bond0 changes over to eth1");
        lose(table, eth1);
        CHECK(said() == "bond0 has no working leg");
        const Table both = bonded({.mode = BOND_MODE_8023AD, .bundle = 1});
        CHECK(runs_on(both, *both.link(bond0)) == "bond0 runs on eth0 and eth1");
    }
}

TEST_SUITE("netmon.legs") {
    const std::vector<Wanted> one_path{{PathId(4), "br0", "192.0.2.1"}};

    std::vector<LegChange> judged(Legs & legs, const Table& table, Instant now) {
        std::vector<LegChange> changes;
        legs.judge(table, one_path, now, changes);
        return changes;
    }

    TEST_CASE("a lost leg is told once, with its name, and known since then") {
        Legs legs;
        Table table = bonded();
        CHECK(judged(legs, table, at(1s)).empty());

        lose(table, eth1);
        const auto lost = judged(legs, table, at(2s));
        REQUIRE(lost.size() == 1);
        CHECK(lost[0].to == LegChange::To::broken);
        CHECK(lost[0].bond == "bond0");
        CHECK(lost[0].leg == "eth1");
        CHECK(lost[0].reason == "no carrier");
        CHECK(lost[0].paths == std::vector<PathId>{PathId(4)});

        CHECK(judged(legs, table, at(3s)).empty());
        REQUIRE(legs.known().size() == 2);
        CHECK(legs.known()[0].since == at(1s));
        CHECK(legs.known()[1].since == at(2s));

        hear(table,
             leg_message(3, "eth1", up_and_running, {.bond = 7, .state = BOND_STATE_BACKUP}));
        const auto back = judged(legs, table, at(4s));
        REQUIRE(back.size() == 1);
        CHECK(back[0].to == LegChange::To::good);
    }

    TEST_CASE("a leg that was broken before anybody looked is told at the first look") {
        Legs legs;
        Table table = bonded();
        lose(table, eth1);
        const auto found = judged(legs, table, at(1s));
        REQUIRE(found.size() == 1);
        CHECK(found[0].to == LegChange::To::broken);
    }

    TEST_CASE("which leg is in use is news when it changes") {
        Legs legs;
        Table table = bonded();
        judged(legs, table, at(1s));
        change(table, bond0, [](Link& link) { link.bond->active = eth1; });
        const auto moved = judged(legs, table, at(2s));
        REQUIRE(moved.size() == 1);
        CHECK(moved[0].to == LegChange::To::in_use);
        CHECK(moved[0].leg == "eth1");
    }

    TEST_CASE("no leg is in use while none works, whichever the bond names") {
        Legs legs;
        Table table = bonded();
        judged(legs, table, at(1s));
        lose(table, eth0);
        lose(table, eth1);
        change(table, bond0, [](Link& link) { link.bond->active = eth1; });
        for (const LegChange& told : judged(legs, table, at(2s)))
            CHECK(told.to == LegChange::To::broken);

        change(table, eth1, [](Link& link) { link.carrier = Carrier::good; });
        const auto back = judged(legs, table, at(3s));
        REQUIRE(back.size() == 2);
        CHECK(back[0].to == LegChange::To::good);
        CHECK(back[1].to == LegChange::To::in_use);
        CHECK(back[1].leg == "eth1");
    }

    TEST_CASE("a leg that is taken out of its bond is told") {
        Legs legs;
        Table table = bonded();
        judged(legs, table, at(1s));
        change(table, eth1, [](Link& link) { link.master = no_link; });
        const auto gone = judged(legs, table, at(2s));
        REQUIRE(gone.size() == 1);
        CHECK(gone[0].to == LegChange::To::gone);
        CHECK(legs.known().size() == 1);
    }
}

TEST_SUITE("netmon.findings") {
    /// What is said, line by line; a remedy is always there.
    std::vector<std::string> said(const Table& table, const std::vector<PathOnLink>& paths) {
        std::vector<std::string> lines;
        for (const Finding& finding : findings(table, paths)) {
            CHECK_FALSE(finding.remedy.empty());
            lines.push_back(finding.name + ": " + finding.what);
        }
        return lines;
    }

    TEST_CASE("what a bond gets wrong while all still works") {
        const BondSaid good{.active = 2};
        const BondSaid good_lacp{.mode = BOND_MODE_8023AD,
                                 .lacp_rate = 1,
                                 .bundle = 1,
                                 .partner = {0, 0x1c, 0x73, 1, 2, 3}};
        const auto with = [](BondSaid said, auto&& how) {
            how(said);
            return said;
        };
        const auto in_mode = [&](unsigned char mode) {
            return with(good, [mode](BondSaid& said) {
                said.mode = mode;
                said.active = 0;
            });
        };
        struct Row {
            const char* why;
            BondSaid said;
            void (*spoil)(Table&);
            const char* begins;  ///< null: nothing is said
        };
        const auto nothing = [](Table&) {};
        const Row rows[] = {
            {"active-backup, watched, two legs", good, nothing, nullptr},
            {"LACP, fast, with a partner", good_lacp, nothing, nullptr},
            {"every other frame over each leg", in_mode(BOND_MODE_ROUNDROBIN), nothing,
             "bond0: balance-rr sends"},
            {"a bundle by hand", in_mode(BOND_MODE_XOR), nothing, "bond0: balance-xor needs"},
            {"all frames twice", in_mode(BOND_MODE_BROADCAST), nothing, "bond0: broadcast sends"},
            {"changing addresses under a bridge", in_mode(BOND_MODE_ALB), nothing,
             "bond0: balance-alb answers ARP"},
            {"balance-tlb fits", in_mode(BOND_MODE_TLB), nothing, nullptr},
            {"nobody watches", with(good, [](BondSaid& said) { said.miimon = 0; }), nothing,
             "bond0: link monitoring is off"},
            {"ARP watches",
             with(good,
                  [](BondSaid& said) {
                      said.miimon = 0;
                      said.arp_interval = 250;
                  }),
             nothing, nullptr},
            {"one leg", good, [](Table& table) { table.drop(eth1); }, "bond0: it has only one leg"},
            {"no partner", with(good_lacp, [](BondSaid& said) { said.partner = {}; }), nothing,
             "bond0: no switch has answered its LACP"},
            {"slow here", with(good_lacp, [](BondSaid& said) { said.lacp_rate = 0; }), nothing,
             "bond0: lacp_rate is slow"},
            {"slow there", good_lacp,
             [](Table& table) {
                 change(table, eth1, [](Link& link) { link.leg->lacp->partner = 0x3d; });
             },
             "bond0: the switch at eth1 asks for slow LACP"},
            {"one card", good,
             [](Table& table) {
                 for (const LinkIndex leg : {eth0, eth1})
                     change(table, leg, [](Link& link) { link.card = "0000:3b:00"; });
             },
             "bond0: eth0 and eth1 are ports of one card (0000:3b:00)"},
            {"a leg with another MTU", good,
             [](Table& table) { change(table, eth1, [](Link& link) { link.mtu_bytes = 9000; }); },
             "bond0: its MTU is 1500, that of eth1 below it 9000"},
            {"a VLAN that promises more than its link carries", good,
             [](Table& table) { change(table, vlan, [](Link& link) { link.mtu_bytes = 9000; }); },
             "bond0.7: its MTU is 9000, that of bond0 below it 1500"},
        };
        for (const Row& row : rows) {
            CAPTURE(row.why);
            Table table = bonded(row.said);
            row.spoil(table);
            const std::vector<std::string> lines = said(table, {{"lan-a", table.link(br0)}});
            CHECK(lines.size() == (row.begins == nullptr ? 0 : 1));
            if (row.begins == nullptr || lines.empty()) continue;
            CAPTURE(lines[0]);
            CHECK(lines[0].starts_with(row.begins));
        }
    }

    TEST_CASE("a path over one leg is there to watch it: that shares nothing by mistake") {
        const Table table = bonded();
        CHECK(said(table, {{"lan", table.link(br0)}, {"leg-a", table.link(eth0)}}).empty());
        CHECK(said(table, {{"leg-b", table.link(eth1)}, {"lan", table.link(br0)}}).empty());
    }

    TEST_CASE("two paths with one fate, as far as this host can know") {
        Table table = bonded();
        Link other = plain(LinkIndex(11), "eth2");
        table.put(other);
        const auto both = [&] {
            return said(table, {{"lan-a", table.link(br0)}, {"lan-b", table.link(other.index)}});
        };
        CHECK(both().empty());

        for (const LinkIndex port : {eth0, other.index})
            change(table, port, [](Link& link) { link.card = "0000:3b:00"; });
        REQUIRE(both().size() == 1);
        CHECK(both()[0] ==
              "lan-a and lan-b: eth0 and eth2 are ports of one card (0000:3b:00): they fail "
              "together");

        change(table, other.index, [](Link& link) {
            link.kind = "vlan";
            link.lower = bond0;
        });
        REQUIRE(both().size() == 1);
        CHECK(both()[0] == "lan-a and lan-b: both go over bond0: they fail together");
    }
}

}  // namespace
}  // namespace inquest::netmon::bonds_test
