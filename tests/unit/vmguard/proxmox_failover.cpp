// What a failover on Proxmox VE waits for, and what it prepares meanwhile.
#include "vmguard/proxmox/config/corosync_timers.hpp"
#include "vmguard/proxmox/preloaded_qm.hpp"

#include <doctest/doctest.h>

namespace inquest::proxmox::failover_test {
namespace {

using namespace std::chrono_literals;

Survey cluster_of(int nodes) {
    Survey cluster;
    cluster.self = "N1";
    for (int node = 1; node <= nodes; ++node) cluster.nodes.try_emplace("N" + std::to_string(node));
    return cluster;
}

}  // namespace

TEST_CASE("proxmox: the wait for corosync follows from its timers") {
    struct Row {
        int nodes;
        const char* text;
        CorosyncWait wait;
    };
    for (const Row& row : {
             Row{1, "", {}},
             Row{3, "", {8030ms, 2475ms}},
             Row{16, "", {26'620ms, 6050ms}},
             // A real corosync has reported 3125 and 3750 for this one.
             Row{3, "totem {\ninterface {\n}\ntoken_coefficient: 125\n}\n", {6875ms, 2475ms}},
             Row{2, "totem {\ntoken: 10000\n}\n", {22s, 22s}},
             Row{2, "totem {\ntoken: 0\nconsensus: 5000\n}\n", {8s, 8s}},
             Row{3, "totem {\ntoken: 4294967295\n}\n", {1h, 1h}},
             Row{2, "quorum {\ndevice {\nmodel: net\n}\n}\n", {12s, 12s}},
         }) {
        CAPTURE(row.text);
        Survey cluster = cluster_of(row.nodes);
        cluster.totem = parse_corosync_section(row.text, "totem");
        cluster.quorum = parse_corosync_section(row.text, "quorum");
        CHECK((corosync_wait(cluster) == row.wait));
        CHECK((survey_timeout(cluster) > row.wait.current));
    }
}

TEST_CASE("proxmox: qm is preloaded only for a VM that may fail over to this node") {
    Survey cluster = cluster_of(3);
    Guest& guest = cluster.guests["101"] = {"N2"};
    wire::DesiredState desired;
    desired.vms.emplace_back().name = "101";
    desired.condemned_nodes = {"n2"};
    CHECK(stranded_vms(cluster, desired).contains("101"));
    SUBCASE("its node is well") { desired.condemned_nodes = {"n3", "witness"}; }
    SUBCASE("this node is condemned") { desired.condemned_nodes = {"n1", "n2"}; }
    SUBCASE("this node is in maintenance") { desired.is_in_maintenance = true; }
    SUBCASE("its file has moved") { guest = {"N3"}; }
    SUBCASE("a container") { guest.is_container = true; }
    SUBCASE("it is stopped") { desired.vms.front().is_stopped = true; }
    SUBCASE("it may not run here") { desired.vms.front().is_allowed = false; }
    CHECK(stranded_vms(cluster, desired).empty());
}

}  // namespace inquest::proxmox::failover_test
