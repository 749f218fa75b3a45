// One bad port or switch below a bond is one item, which names it alike on all nodes.
#include "tests/unit/health/mailbox.hpp"
#include "tests/unit/health/node_view.hpp"

#include <doctest/doctest.h>

#include <string>
#include <vector>

namespace inquest::health::test::network_parts {
namespace {

/// Each node has `lan` on a bond, and a path on each of its legs.
struct Rack {
    std::vector<NodeView> views{NodeView("n1"), NodeView("n2"), NodeView("n3")};

    Rack() {
        const api::Bond bond{.legs = {{"eth0", true, true}, {"eth1", false, true}}};
        for (NodeView& view : views) {
            view.paths.paths = {{.name = "lan", .local = {.address = "192.0.2.1", .bond = bond}},
                                {.name = "leg-a", .fate = "sw-a", .local = {"dev:eth0", "eth0"}},
                                {.name = "leg-b", .fate = "sw-b", .local = {"dev:eth1", "eth1"}}};
            for (api::Peer& peer : view.status.peers)
                peer.paths = {{.name = "lan"}, {.name = "leg-a"}, {.name = "leg-b"}};
        }
    }

    /// An empty `node` stands for the switch.
    void spoil(const std::string& code, const std::string& path, const std::string& node) {
        for (NodeView& view : views) {
            api::Status& status = view.status;
            std::vector<std::string> peers;
            for (const api::Peer& peer : status.peers) {
                if (node.empty() || node == status.node || node == peer.name)
                    peers.push_back(peer.name);
            }
            if (code == "path-down") status.matrix.path_faults->push_back({path, node, "cut"});
            if (code == "path-mtu")
                status.path_warnings.push_back({api::WarningCause::mtu, {path}, peers});
            if (code == "path-unreliable")
                status.path_warnings.push_back({api::WarningCause::loss, {path}, peers});
            if (code != "path-flapping") continue;
            for (const std::string& peer : peers) status.flapping.push_back({path, peer, path});
        }
    }

    std::vector<api::Item> items(std::size_t asked = 0, Duration later = {}) {
        std::vector<api::HostReport> reports;
        reports.reserve(views.size());
        for (NodeView& view : views) reports.push_back(view.after(later).report);
        std::erase_if(reports,
                      [&](const auto& one) { return one.node == views[asked].status.node; });
        views[asked].findings.peers = reports;
        return views[asked].after().list.findings;
    }
};

}  // namespace

TEST_CASE("health: a bad port or switch is one item that names it") {
    for (const char* code : {"path-down", "path-unreliable", "path-flapping", "path-mtu"}) {
        for (const std::string& node : {std::string("n2"), std::string()}) {
            Rack rack;
            rack.spoil(code, "lan", node);
            rack.spoil(code, "leg-a", node);
            for (std::size_t asked = 0; asked < 3; ++asked) {
                const auto items = rack.items(asked);
                REQUIRE(codes_of(items) == code);
                CHECK(items[0].subject == "leg-a");
                CHECK(items[0].node == node);
                CHECK(items[0].command.empty());
                CHECK(has(items[0].remedy,
                          node.empty() ? "switch of leg-a (sw-a)" : "port eth0 of n2"));
            }
        }
    }
}

TEST_CASE("health: no subset of a lossy port's warnings blames another part") {
    // The bits are the directions: n1 from n3, n3 from n1, n2 from n3, and n3 from n2.
    for (unsigned warned = 1; warned < 16; ++warned) {
        CAPTURE(warned);
        Rack rack;
        const auto warn = [&](unsigned bit, std::size_t at, const char* from) {
            api::Status& status = rack.views[at].status;
            // An earlier outage still shows in the long-term figure.
            for (api::Peer& peer : status.peers) {
                peer.paths[1].state = PathState::fresh;
                peer.paths[1].loss = 0.3;
            }
            if ((warned & bit) == 0) return;
            if (status.path_warnings.empty())
                status.path_warnings.push_back({api::WarningCause::loss, {"leg-a"}, {}});
            status.path_warnings[0].peers.emplace_back(from);
        };
        warn(1, 0, "n3");
        warn(2, 2, "n1");
        warn(4, 1, "n3");
        warn(8, 2, "n2");
        const bool is_certain = (warned & 3U) != 0 && (warned & 12U) != 0;
        for (std::size_t asked = 0; asked < 3; ++asked) {
            const auto items = rack.items(asked);
            REQUIRE(codes_of(items) == "path-unreliable");
            CHECK(items[0].node == std::string(is_certain ? "n3" : ""));
            CHECK(has(items[0].what, is_certain ? "at port eth0 of n3" : " and n3"));
            CHECK(has(items[0].remedy, "port eth0 of n3"));
        }
    }
}

TEST_CASE("health: a dead port does not hide older loss at another node") {
    Rack rack;
    rack.spoil("path-unreliable", "leg-a", "n3");
    rack.items();
    rack.items(0, 1min);
    rack.spoil("path-down", "leg-a", "n2");
    rack.items();
    CHECK(codes_of(rack.items(0, 10s)) == "path-down path-unreliable");
}

TEST_CASE("health: a bad port hides no other fault") {
    Rack rack;
    rack.spoil("path-mtu", "leg-a", "n2");
    rack.items();
    SUBCASE("the other leg") { rack.spoil("path-down", "leg-b", "n2"); }
    SUBCASE("another node") { rack.spoil("path-down", "lan", "n3"); }
    SUBCASE("its bond, much later") {
        rack.items(0, 1h);
        rack.spoil("path-down", "lan", "n2");
    }
    CHECK(codes_of(rack.items()) == "path-down path-mtu");
}

TEST_CASE("health: loss over a bond whose legs work points at the trunk") {
    Rack rack;
    rack.spoil("path-unreliable", "lan", "n2");
    CHECK(has(rack.items().at(0).remedy, "the trunk between the switches"));
}

TEST_CASE("health: one cable of a mesh is called that on every node") {
    bool is_mesh = true;
    std::string remedy = "Check the cable between n1 and n2, and its ports;";
    SUBCASE("a routed mesh") {}
    SUBCASE("a path that may have a switch") {
        is_mesh = false;
        remedy = "Check port eth0 of n1 and port eth0 of n2, their cables, and any switch between";
    }
    Rack rack;
    rack.spoil("path-down", "leg-a", "");
    const auto row = [](const char* peer, PathState state) {
        return api::MatrixRow{.peer = peer, .cells = {PathState::fresh, state, PathState::fresh}};
    };
    const PathState cut = PathState::silent;
    const PathState well = PathState::fresh;
    for (NodeView& view : rack.views) {
        view.paths.paths[1].local.routed = is_mesh;
        view.status.matrix.paths = {"lan", "leg-a", "leg-b"};
        view.status.matrix.views = {
            {.observer = "n1", .current = true, .rows = {row("n2", cut), row("n3", well)}},
            {.observer = "n2", .current = true, .rows = {row("n1", cut), row("n3", well)}},
            {.observer = "n3", .current = true, .rows = {row("n1", well), row("n2", well)}}};
    }
    for (std::size_t asked = 0; asked < 3; ++asked) {
        const auto items = rack.items(asked);
        REQUIRE(codes_of(items) == "path-down");
        CHECK(items[0].what == "the path leg-a is down between n1 and n2");
        CHECK(items[0].remedy.starts_with(remedy));
    }
    rack.views[0].status.matrix.views[2].rows[0] = row("n1", cut);
    CHECK(has(rack.items().at(0).remedy, is_mesh ? "the cables of leg-a" : "the switch of leg-a"));
}

TEST_CASE("health: a flapping port stays the item while its node reports no carrier") {
    Rack rack;
    rack.spoil("path-flapping", "leg-a", "n2");
    rack.items();
    rack.views[1].paths.paths[0].local.bond->legs[0].good = false;
    rack.views[1].paths.paths[1].peers = {{.name = "n1"}};
    CHECK(codes_of(rack.items(0, 1h)) == "path-flapping");
}

TEST_CASE("health: a port that keeps going down and up gets one message") {
    Duration phase = 10s;
    SUBCASE("every ten seconds") {}
    SUBCASE("every forty seconds") { phase = 40s; }
    NodeView view;
    view.status.flapping = {{"lan-a to n3", "n3", "lan-a"}};
    Mailbox mailbox;
    std::vector<std::string> subjects;
    for (Duration passed{}; passed < 20min; passed += phase) {
        auto& faults = *view.status.matrix.path_faults;
        if (faults.empty())
            faults.push_back({"lan-a", "n3", "cut"});
        else
            faults.clear();
        for (const auto& message : mailbox.during(view, phase)) subjects.push_back(message.subject);
    }
    REQUIRE(subjects.size() == 1);
    CHECK(has(subjects[0], "lan-a is flapping"));
}

TEST_CASE("health: a lossy port is down only if its silence lasts") {
    Rack rack;
    rack.spoil("path-unreliable", "leg-a", "n2");
    rack.spoil("path-down", "leg-a", "n2");
    CHECK(codes_of(rack.items()) == "path-unreliable");
    CHECK(codes_of(rack.items(0, 5s)) == "path-down");
}

TEST_CASE("health: a VM behind a dead port or switch is its effect, and keeps its message") {
    NodeView view("n3");
    view.paths.paths[0].local.interface = "br0";
    view.paths.paths[0].local.links = {{"br0", "bridge"}, {"eth0", "card"}};
    std::string node = "n3";
    SUBCASE("a cable") {}
    SUBCASE("a switch") { node.clear(); }
    view.status.matrix.path_faults->push_back({"lan-a", node, "cut"});
    Mailbox mailbox;
    CHECK(mailbox.during(view, 1h).size() == 1);
    view.vms.vms[0].findings = {{"no-uplink", "n3", "a cause", "it stays", true, "br0"}};
    view.vms.vms[0].unsound = view.vms.vms[0].fits;
    view.findings.lost_uplinks = {{"br0", {"eth0"}}, {"br1", {"eth01"}}};
    const auto items = view.after().list.findings;
    REQUIRE(codes_of(items) == "path-down");
    CHECK(has(items[0].remedy, node.empty() ? "switch of lan-a" : "port eth0 of n3"));
    CHECK(effects_of(items[0]) == "101 (web) has no uplink");
    const auto sent = mailbox.during(view, 10min);
    REQUIRE(sent.size() == 1);
    CHECK(has(sent[0].subject, "101 (web) has no uplink"));

    view.findings.mutes = {{.code = "path-down", .until = "2027-02-01T00:00:00Z"}};
    CHECK(codes_of(view.after().list.findings) == "vm-no-uplink");
    CHECK(view.after().list.findings.at(0).command.empty());
    view.findings.mutes.clear();
    view.vms.vms[0].findings[0].subject = "br1";
    CHECK(codes_of(view.after().list.findings) == "path-down vm-no-uplink");
}

TEST_CASE("health: a lossy path explains a lost connection of the ledger") {
    NodeView view;
    view.status.path_warnings = {{.paths = {"lan-a"}, .peers = {"n3"}, .what = "20 % are lost"}};
    view.paths.paths[0].peers[0].bus.emplace();
    view.after();
    CHECK(codes_of(view.after(1min).list.findings) == "path-unreliable");
}

TEST_CASE("health: a peer that dies again and again is no bad port") {
    Rack rack;
    for (const char* path : {"lan", "leg-a", "leg-b"}) rack.spoil("path-flapping", path, "n2");
    rack.views[1].status.flapping.clear();
    const auto items = rack.items();
    REQUIRE(items.size() == 1);
    CHECK(items[0].what == "n2 is flapping on all paths");
}

TEST_CASE("health: each node names the broken part, and the detour that only two of them take") {
    Rack rack;
    rack.spoil("path-down", "lan", "n2");
    const std::string before = rack.items().at(0).what;
    rack.views[0].paths.paths[0].peers = {{.name = "n2", .detour = "ib"}};
    rack.views[1].paths.paths[0].peers = {{.name = "n1", .detour = "ib"}};
    for (std::size_t asked = 0; asked < 3; ++asked) {
        const auto items = rack.items(asked);
        REQUIRE(codes_of(items) == "path-down");
        CHECK(summary_of(items[0]) == before + ", and traffic goes round lan over ib");
    }
    NodeView& view = rack.views[0];
    CHECK(view.after().list.advice.empty());

    view.status.matrix.path_faults->clear();
    view.findings.peers.clear();
    view.paths.paths[0].local.good = true;
    const api::Health repaired = view.after().list;
    CHECK(repaired.findings.empty());
    CHECK(codes_of(repaired.advice) == "path-detoured");
}

TEST_CASE("health: a detour in vain is a fault of its own, while its peer runs") {
    NodeView view;
    view.status.matrix.path_faults->push_back({"lan-a", "", "sw-a"});
    view.paths.paths[0].peers[0].is_detour_in_vain = true;
    const auto items = view.after().list.findings;
    REQUIRE(codes_of(items) == "detour-in-vain path-down");
    CHECK(has(items[0].remedy, "rp_filter"));
    CHECK_FALSE(has(items[1].what, "goes round"));
    view.lose_n3(30s);
    CHECK_FALSE(has(codes_of(view.after().list.findings), "detour"));
}

}  // namespace inquest::health::test::network_parts
