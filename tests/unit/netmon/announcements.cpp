// Which addresses are announced after a change of legs, on which link and with which tag.
#include "netmon/announcements.hpp"

#include <doctest/doctest.h>

namespace inquest::netmon::announcements_test {
namespace {

enum Index { none, bond0, vmbr0, tap, vlan30, vnet, fwpr, inner, inner_tap, macvtap, card };

Table host() {
    Table table;
    const auto add = [&](Index index, const char* kind, Index master, Index lower = none) {
        Link link;
        link.index = LinkIndex(index);
        link.admin = Admin::up;
        link.kind = kind;
        link.master = LinkIndex(master);
        link.lower = LinkIndex(lower);
        if (index == bond0) link.bond.emplace();
        table.put(link);
    };
    for (const Index bridge : {vmbr0, vnet, inner}) add(bridge, "bridge", none);
    add(bond0, "bond", vmbr0);
    add(tap, "tun", vmbr0);
    add(card, "", vmbr0);
    add(vlan30, "vlan", vnet, vmbr0);
    add(fwpr, "veth", vnet);
    add(inner_tap, "tun", inner);
    add(macvtap, "macvtap", none, vmbr0);
    return table;
}

MacOnLink on(Index link, std::uint16_t vlan) { return {{2, 0, 0, 0, 0, 9}, vlan, LinkIndex(link)}; }

TEST_SUITE("netmon.announcements") {
    TEST_CASE("a guest is announced where its own frames leave") {
        struct Row {
            const char* why;
            std::set<MacOnLink> known;
            std::set<MacOnLink> sent;
        };
        const Row rows[] = {
            {"a plain bridge", {on(tap, 0)}, {on(bond0, 0)}},
            {"the native VLAN", {on(tap, 1)}, {on(bond0, 0)}},
            {"two tagged VLANs", {on(tap, 2), on(tap, 99)}, {on(bond0, 2), on(bond0, 99)}},
            {"a VLAN that the bond lacks", {on(tap, 100)}, {}},
            {"a static entry", {on(tap, 0), on(tap, 20)}, {on(bond0, 20)}},
            {"an SDN bridge with a firewall", {on(fwpr, 0)}, {on(vlan30, 0)}},
            {"a macvtap", {on(macvtap, 0)}, {on(vmbr0, 0)}},
            {"learnt from outside", {on(bond0, 1), on(vlan30, 0), on(card, 1)}, {}},
            {"a bridge without the bond", {on(inner_tap, 0)}, {}},
        };
        const LinkIndex bond(bond0);
        for (const Row& row : rows) {
            CAPTURE(row.why);
            const BridgeTables bridges{row.known, {{bond, 1, 1, false}, {bond, 2, 99, true}}};
            CHECK((announcements(host(), bond, bridges) == row.sent));
        }
    }

    TEST_CASE(
        "a guest that the bridge has forgotten is announced for an hour, unless it has left") {
        using namespace std::chrono_literals;
        struct Row {
            const char* why;
            Duration later;
            Index port;
            std::set<MacOnLink> known;
            std::set<MacOnLink> sent;
        };
        const Row rows[] = {
            {"it is silent", 60min, tap, {}, {on(bond0, 0)}},
            {"the switches have forgotten it too", 61min, tap, {}, {}},
            {"its address has moved to another host", 1min, tap, {on(bond0, 0)}, {}},
            {"it was never a guest", 1min, card, {}, {}},
        };
        for (const Row& row : rows) {
            CAPTURE(row.why);
            BridgeTables before{{on(row.port, 0)}}, bridges{row.known};
            const SeenAddresses seen = recall_guests(host(), {}, Instant{}, before);
            recall_guests(host(), seen, Instant{} + row.later, bridges);
            CHECK((announcements(host(), LinkIndex(bond0), bridges) == row.sent));
        }
        BridgeTables empty;
        CHECK(recall_guests(Table(), {{on(tap, 0), Instant{}}}, Instant{}, empty).empty());
    }

    TEST_CASE("the frame is a broadcast from the guest's address") {
        // clang-format off
        std::vector<std::uint8_t> expected{
            255, 255, 255, 255, 255, 255,  2, 0, 0, 0, 0, 9,  0x81, 0, 1, 44,  0x80, 0x35,
            0, 1, 8, 0, 6, 4, 0, 3,  2, 0, 0, 0, 0, 9,  0, 0, 0, 0,  2, 0, 0, 0, 0, 9};
        // clang-format on
        expected.resize(64);
        CHECK((announcement_frame(on(bond0, 300)) == expected));
    }
}

}  // namespace
}  // namespace inquest::netmon::announcements_test
