#include "netmon/uplink.hpp"

#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

namespace inquest::netmon::uplink_test {
namespace {

struct Interface {
    std::string name;
    std::string kind{};
    std::string master{};
    std::string lower{};  ///< or the other end of a veth
    Carrier carrier = Carrier::good;
    Admin admin = Admin::up;
};

Table table_of(const std::vector<Interface>& all) {
    const auto index_of = [&](const std::string& name) {
        for (std::size_t i = 0; i < all.size(); ++i) {
            if (all[i].name == name) return LinkIndex(static_cast<std::int32_t>(i + 1));
        }
        return no_link;
    };
    Table table;
    for (const Interface& one : all) {
        Link link{.index = index_of(one.name),
                  .name = one.name,
                  .admin = one.admin,
                  .carrier = one.carrier,
                  .kind = one.kind,
                  .master = index_of(one.master),
                  .lower = index_of(one.lower)};
        if (one.kind == "bond") link.bond = Bond{.miimon = std::chrono::milliseconds(100)};
        if (one.kind == "veth") std::swap(link.lower, link.peer);
        table.put(link);
    }
    return table;
}

/// The state of br0 in one line.
std::string state_of(const std::vector<Interface>& all, const OvsInterfaces& ovs = {}) {
    const Table table = table_of(all);
    const UplinkState state = follow_uplink(table, ovs, "br0");
    std::string text = std::vector{"good", "lost", "absent", "opaque"}.at(unsigned(state.kind));
    for (const Link* port : state.ports) text += " " + port->name;
    return state.why.empty() ? text : text + ": " + state.why;
}

const Interface br0{"br0", "bridge"};
const Interface tap{"vnet0", "tun", "br0"};
const Interface card{"eth0", "", "br0"};
const Interface dead_card{"eth1", "", "br0", "", Carrier::lost};

TEST_CASE("uplink: one working port of a bridge is enough") {
    CHECK(state_of({br0, tap, card}) == "good eth0");
    CHECK(state_of({br0, card, dead_card}) == "good eth0");
    CHECK(state_of({br0, tap, dead_card}) == "lost: eth1 has no carrier");
    CHECK(state_of({br0, {"eth0", "", "br0", "", Carrier::lost, Admin::down}, dead_card}) ==
          "lost: eth0 is switched off, eth1 has no carrier");
    CHECK(state_of({br0, {"eth0", "", "br0", "", Carrier::dormant}}).starts_with("lost: eth0 wai"));
    CHECK(state_of({{"br0", "bridge", "", "", Carrier::lost, Admin::down}, card}) ==
          "lost: br0 is switched off");
}

TEST_CASE("uplink: the ports of guests and of firewall bridges lead nowhere") {
    const Interface firewall{"fwpr100p0", "veth", "br0"}, container{"veth101i0", "veth", "br0"};
    CHECK(state_of({br0, tap, firewall, container, {"dummy0", "dummy", "br0"}}) ==
          "absent: br0 has no uplink port");
    CHECK(state_of({br0, {"odd", "veth", "br0"}, dead_card}) == "lost: eth1 has no carrier");
    CHECK(state_of({br0, firewall, {"uplink", "veth", "br0"}}) == "good uplink");
    CHECK(state_of({card}) == "absent: br0 does not exist");
}

TEST_CASE("uplink: a VLAN over a bond is followed to the legs") {
    const Interface vlan{"bond0.20", "vlan", "br0", "bond0"};
    const Interface dead_leg{"eth0", "", "bond0", "", Carrier::lost};
    CHECK(state_of({br0, vlan, {"bond0", "bond"}, dead_leg, {"eth1", "", "bond0"}}) ==
          "good bond0.20");
    CHECK(state_of({br0, vlan, {"bond0", "bond", "", "", Carrier::lost}, dead_leg}) ==
          "lost: bond0: no carrier (eth0: no carrier)");
}

TEST_CASE("uplink: a lost one names its dead cards and legs") {
    const Table table = table_of({br0,
                                  dead_card,
                                  {"bond0", "bond", "br0", "", Carrier::lost},
                                  {"eth0", "", "bond0", "", Carrier::lost}});
    CHECK(follow_uplink(table, {}, "br0").dead_ports == std::vector<std::string>{"eth1", "eth0"});
    CHECK(follow_uplink(table_of({br0, dead_card, card}), {}, "br0").dead_ports.empty());
}

TEST_CASE("uplink: a VLAN of another bridge has the uplink of that bridge") {
    CHECK(state_of({br0,
                    {"vmbr0.20", "vlan", "br0", "vmbr0"},
                    {"vmbr0", "bridge"},
                    {"tap100i0", "tun", "vmbr0"},
                    {"eth0", "", "vmbr0", "", Carrier::lost}}) == "lost: eth0 has no carrier");
}

TEST_CASE("uplink: the bridge of an SDN network has the uplink of its zone") {
    std::vector<Interface> all{br0,
                               {"ln_br0", "veth", "br0", "pr_br0"},
                               {"pr_br0", "veth", "vmbr0v20", "ln_br0"},
                               {"vmbr0v20", "bridge"}};
    CHECK(state_of(all) == "absent: br0 has no uplink port");
    all.push_back({"eth0.20", "vlan", "vmbr0v20", "eth0"});
    all.push_back({"eth0"});
    CHECK(state_of(all) == "good ln_br0");
    const Table table = table_of(all);
    CHECK(follow_uplink(table, {}, "br0").cards == std::vector{table.link("eth0")});
    all.back().carrier = Carrier::lost;
    CHECK(state_of(all) == "lost: eth0 has no carrier");
}

TEST_CASE("uplink: a macvtap's parent is its own port") {
    CHECK(state_of({{"br0"}}) == "good br0");
    CHECK(state_of({{"br0", "", "", "", Carrier::lost}}) == "lost: br0 has no carrier");
}

TEST_CASE("uplink: an unread Open vSwitch, tunnels and rings are neither good nor lost") {
    CHECK(state_of({{"br0", "openvswitch"}}) == "opaque");
    CHECK(state_of({br0, dead_card, {"vxlan5", "vxlan", "br0"}}) == "opaque");
    CHECK(state_of({br0, {"br0.5", "vlan", "br0", "br0"}}) == "opaque");
}

TEST_CASE("uplink: a tunnel beside a good card is named, since the card's loss would not count") {
    const Interface tunnel{"vxlan5", "vxlan", "br0"};
    const auto opaque_link = [](const std::vector<Interface>& all) {
        return follow_uplink(table_of(all), {}, "br0").opaque_link;
    };
    CHECK(opaque_link({br0, card}) == "");
    CHECK(opaque_link({br0, tunnel}) == "vxlan5");
    CHECK(opaque_link({br0, card, tunnel}) == "vxlan5");
    CHECK(opaque_link({{"br0", "vlan", "", "br1"},
                       {"br1", "bridge"},
                       {"eth0", "", "br1"},
                       {"vxlan5", "vxlan", "br1"}}) == "vxlan5");
}

using enum OvsInterface::Kind;
const Interface ovs_br0{"br0", "openvswitch"};
const Interface dead_eth0{"eth0", "", "", "", Carrier::lost};

TEST_CASE("uplink: a bridge of Open vSwitch has the uplink of its own cards") {
    OvsInterfaces ovs{{"br0", {"br0", internal}},
                      {"fwln100o0", {"br0", internal}},
                      {"tap100i0", {"br0"}},
                      {"eth0", {"br0"}},
                      {"eth1", {"br1"}}};
    // The datapath in user space makes its internal ports as taps.
    for (const char* kind : {"openvswitch", "tun"}) {
        std::vector<Interface> all{{"br0", kind, "", "", Carrier::lost, Admin::down},
                                   {"fwln100o0", kind},
                                   {"tap100i0", "tun"},
                                   {"eth1"}};
        CHECK(state_of(all, ovs) == "absent: br0 has no uplink port");
        all.push_back({"eth0"});
        CHECK(state_of(all, ovs) == "good eth0");
        all.back() = dead_eth0;
        CHECK(state_of(all, ovs) == "lost: eth0 has no carrier");
        CHECK(state_of(all, {}) == "opaque");
    }
    ovs["eth1"].bridge = "br0";
    CHECK(state_of({ovs_br0, dead_eth0, {"eth1"}}, ovs) == "good eth1");
    ovs["vxlan0"] = {"br0", other};
    CHECK(state_of({ovs_br0, dead_eth0}, ovs) == "opaque");
}

TEST_CASE("uplink: patch ports lead to the cards of other bridges, which get no probes") {
    const OvsInterfaces ovs{{"br0", {"br0", internal}},
                            {"to-br1", {"br0", inner, "to-br0"}},
                            {"to-br0", {"br1", inner, "to-br1"}},
                            {"loose", {"br0", inner, "nowhere"}},
                            {"eth0", {"br1"}}};
    CHECK(state_of({ovs_br0, {"eth0"}}, ovs) == "good");
    CHECK(state_of({ovs_br0, dead_eth0}, ovs) == "lost: eth0 has no carrier");
}

TEST_CASE("uplink: an internal port has the uplink of its bridge, and carries the probes") {
    const OvsInterfaces ovs{{"ln_br0", {"vmbr0", internal}}, {"eth0", {"vmbr0"}}};
    const Interface port{"ln_br0", "openvswitch", "br0"};
    CHECK(state_of({br0, port, {"eth0"}}, ovs) == "good ln_br0");
    CHECK(state_of({br0, port, dead_eth0}, ovs) == "lost: eth0 has no carrier");
    CHECK(state_of({br0, {"ln_br0", "tun", "br0"}, {"eth0"}}, ovs) == "good ln_br0");
    CHECK(state_of({br0, port, {"eth0"}}, {}) == "opaque");
    CHECK(state_of({br0, {"ln_br0", "tun", "br0"}, {"ovs-netdev", "tun"}, {"eth0"}}, {}) ==
          "opaque");
    const OvsInterfaces tagged{{"br0", {"vmbr0", internal}}, {"eth0", {"vmbr0"}}};
    CHECK(state_of({ovs_br0, {"eth0"}}, tagged) == "good br0");
    CHECK(state_of({{"br0", "openvswitch", "", "", Carrier::lost, Admin::down}, {"eth0"}},
                   tagged) == "good");
}

TEST_CASE("uplink: only a whole reply of Open vSwitch's database counts") {
    const std::string reply = R"({"id":0,"error":null,"result":[
        {"rows":[{"name":"br0","ports":["set",[["uuid","p1"],["uuid","p2"]]]},
                 {"name":"br1","ports":["uuid","p3"]}, {"name":"br2","ports":["set",[]]}]},
        {"rows":[{"_uuid":["uuid","p1"],"interfaces":["set",[["uuid","i1"],["uuid","i2"]]]},
                 {"_uuid":["uuid","p2"],"interfaces":["uuid","i3"]},
                 {"_uuid":["uuid","p3"],"interfaces":["uuid","i4"]}]},
        {"rows":[{"_uuid":["uuid","i1"],"name":"eth0","type":"","options":["map",[]]},
                 {"_uuid":["uuid","i2"],"name":"fast","type":"dpdk","options":["map",[]]},
                 {"_uuid":["uuid","i3"],"name":"out","type":"patch",
                  "options":["map",[["peer","in"]]]},
                 {"_uuid":["uuid","i4"],"name":"br1","type":"internal","options":["map",[]]}]}]})";
    const OvsInterfaces all = parse_ovs_reply(reply).value();
    CHECK(all.size() == 4);
    CHECK(all.at("eth0").kind == OvsInterface::Kind::system);
    CHECK(all.at("eth0").bridge == "br0");
    CHECK(all.at("fast").kind == other);
    CHECK(all.at("out").peer == "in");
    CHECK(all.at("br1").kind == internal);
    CHECK(all.at("br1").bridge == "br1");
    CHECK_FALSE(parse_ovs_reply(reply.substr(0, reply.size() - 2)));
    CHECK_FALSE(parse_ovs_reply(R"({"id":0,"result":null,"error":"unknown database"})"));
    CHECK_FALSE(parse_ovs_reply(R"({"result":[{"rows":[{"name":"br0","ports":["uuid","p"]}]},
                                             {"rows":[]},{"rows":[]}]})"));
}

}  // namespace
}  // namespace inquest::netmon::uplink_test
