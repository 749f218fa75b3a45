// What groups, rules, restart limits and start orders become.
#include "tests/unit/cli/import/cluster.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::importing::ha_options_test {
namespace {

constexpr const char* four = "vm: 101\n\nvm: 102\n\nvm: 103\n\nct: 200\n";

TestCluster in_group(const std::string& keys) {
    return TestCluster("vm: 101\n\tgroup g\n", "group: g\n" + keys);
}

std::string between(const char* name, const char* affinity, const char* resources) {
    return std::string("resource-affinity: ") + name + "\n\taffinity " + affinity +
           "\n\tresources " + resources + "\n\n";
}

TEST_CASE("a group becomes allowed and preferred nodes") {
    CHECK(TestCluster("vm: 101\n").options("101") == "");
    CHECK(in_group("\tnodes n1\n").options("101") == "--prefer n1 --failback on");
    CHECK(in_group("\tnodes n1\n\tnofailback 1\n").options("101") == "--prefer n1");
    CHECK(in_group("\tnodes n2,n1\n\trestricted 1\n").options("101") == "--nodes n1,n2");
    CHECK(in_group("\tnodes n1,n2,n3\n").options("101") == "");
    CHECK(in_group("\tnodes n3,n2:9,n1:10\n\trestricted\n").options("101") ==
          "--nodes n1,n2,n3 --prefer n1,n2 --failback on");
}

TEST_CASE("among equal nodes a VM prefers its own, so that the import moves nothing") {
    TestCluster cluster = in_group("\tnodes n1,n2\n");
    cluster.place("101", "n2");
    CHECK(cluster.options("101") == "--prefer n2,n1 --failback on");
    CHECK(mentions(cluster.notes("101"), "equal priorities have no counterpart"));
}

TEST_CASE("nodes that Inquest lacks are left out, and names are compared in lower case") {
    TestCluster cluster = in_group("\tnodes N1,n9\n\trestricted 1\n");
    cluster.place("101", "N1");
    cluster.ha.survey.online.insert("N1");
    CHECK(cluster.item("101").action == Action::guard);
    CHECK(cluster.options("101") == "--nodes n1");
    CHECK(mentions(cluster.notes("101"), "n9 of group g is left out"));
}

TEST_CASE("a VM outside its restricted group is blocked") {
    const Item item = in_group("\tnodes n2\n\trestricted 1\n").item("101");
    CHECK(item.action == Action::blocked);
    CHECK(mentions(item.why, "group g does not allow it on n1"));
}

TEST_CASE("a VM that would fail back to a drained node is blocked") {
    const auto drained = [](const char* keys) {
        TestCluster cluster = in_group(keys);
        cluster.ha.status.nodes["n2"] = "maintenance";
        return cluster;
    };
    TestCluster cluster = drained("\tnodes n2\n");
    CHECK(cluster.item("101").action == Action::blocked);
    CHECK(mentions(cluster.item("101").why, "would fail back to n2"));
    cluster.inquest.hosts["n2"] = "it is in maintenance";
    CHECK(cluster.item("101").action == Action::guard);
    for (const char* keys : {"\tnodes n2\n\tnofailback 1\n", "\tnodes n1,n2\n"})
        CHECK(drained(keys).item("101").action == Action::guard);
}

TEST_CASE("a node affinity rule takes failback from the resource") {
    const TestCluster cluster("vm: 101\n\nvm: 102\n\tfailback 0\n", "",
                              "node-affinity: r\n\tnodes n1:2,n2\n\tresources vm:101,vm:102\n"
                              "\tstrict 1\n");
    CHECK(cluster.options("101") == "--nodes n1,n2 --prefer n1 --failback on");
    CHECK(cluster.options("102") == "--nodes n1,n2 --prefer n1");
}

TestCluster with_node_rule(const std::string& keys) {
    return TestCluster(four, "", "node-affinity: r\n\tresources vm:101\n" + keys);
}

TEST_CASE("a rule that avoids nodes prefers or allows the other ones") {
    const std::string avoid = "\taffinity negative\n\tnodes ";
    CHECK(with_node_rule(avoid + "n3\n").options("101") == "--prefer n1,n2 --failback on");
    CHECK(with_node_rule(avoid + "N2\n\tstrict 1\n").options("101") == "--nodes n1,n3");
    CHECK(with_node_rule(avoid + "n1\n\tstrict 1\n").item("101").action == Action::blocked);
    CHECK(with_node_rule("\taffinity positive\n\tnodes n1\n\tstrict\n").options("101") ==
          "--nodes n1");
    for (const char* dropped : {"n1,n2,n3\n", "n3:2\n", "n3\n\tdisable 0\n"}) {
        CHECK(with_node_rule(avoid + dropped).options("101") == "");
        CHECK(mentions(with_node_rule(avoid + dropped).warnings(), "is not imported"));
    }
}

TEST_CASE("a rule with an unknown key applies to no VM, and its VMs stay with ha-manager") {
    for (const TestCluster& cluster : {with_node_rule("\tnodes n3\n\tinverted 1\n"),
                                       with_node_rule("\tnodes n3\n\taffinity inverted\n"),
                                       in_group("\tnodes n3\n\tinverted\n")}) {
        CHECK(cluster.options("101") == "");
        CHECK(cluster.item("101").action == Action::blocked);
        CHECK(mentions(cluster.item("101").why, "inverted"));
    }
    CHECK(with_node_rule("\tnodes n3\n\tinverted\n").item("102").action == Action::guard);
    CHECK(with_node_rule("\tnodes n3\n\tinverted\n\tdisable\n").item("101").action ==
          Action::guard);
}

TEST_CASE("a VM avoids what its partners avoid, or the plan says that it cannot") {
    const TestCluster cluster(four, "",
                              between("t", "positive", "vm:101,vm:102,vm:103") +
                                  between("a", "negative", "vm:101,ct:200"));
    CHECK(cluster.options("101") == "--group ha-a --together ha-t");
    CHECK(cluster.options("102") == "--together ha-t --spread ha.2");
    CHECK(cluster.options("200") == "--group ha-a --spread ha.2");
    CHECK(mentions(cluster.notes("103"), "ct:200 and vm:103 that follows from rule t has no"));
}

TEST_CASE("a group that is half migrated to a rule counts once") {
    const TestCluster cluster("vm: 101\n\tgroup g\n", "group: g\n\tnodes n1\n",
                              "node-affinity: ha-group-g\n\tnodes n1\n\tresources vm:101\n");
    CHECK(cluster.options("101") == "--prefer n1 --failback on");
    CHECK(cluster.warnings() == "");
}

TEST_CASE("negative rules become a group, then a wish, and then nothing") {
    const TestCluster cluster(four, "",
                              between("a", "negative", "vm:101,vm:102") +
                                  between("b", "negative", "vm:101,vm:103") +
                                  between("c", "negative", "vm:101,ct:200"));
    CHECK(cluster.options("101") == "--group ha-a --spread ha-b");
    CHECK(cluster.options("102") == "--group ha-a");
    CHECK(cluster.options("103") == "--spread ha-b");
    CHECK(mentions(cluster.notes("101"), "rule b becomes a wish"));
    CHECK(mentions(cluster.notes("101"), "rule c has no counterpart"));
}

TEST_CASE("positive rules merge, and share the node rule of one resource") {
    const TestCluster cluster(
        four, "",
        between("none", "positive", "vm:101,vm:102") + between("z", "positive", "vm:103,ct:200") +
            between("y", "positive", "vm:102,vm:103") +
            "node-affinity: r\n\tnodes n1,n3\n\tstrict\n\tresources ct:200\n");
    for (const char* id : {"101", "102", "103", "200"})
        CHECK(cluster.options(id) == "--nodes n1,n3 --together ha-none");
    const TestCluster partly("vm: 101\n\nct: 200\n\tstate ignored\n", "",
                             between("t", "positive", "vm:101,ct:200"));
    CHECK(mentions(partly.notes("101"), "no longer ties it to ct:200"));
}

TEST_CASE("a rule that ha-manager does not apply is not imported") {
    const auto on = [](const char* name, const char* nodes, const char* resources) {
        return std::string("node-affinity: ") + name + "\n\tnodes " + nodes + "\n\tresources " +
               resources + "\n\n";
    };
    const std::string together = between("t", "positive", "vm:101,vm:102");
    const std::string apart = between("a", "negative", "vm:101,vm:102");
    for (const std::string& rules :
         {std::string("node-affinity: r\n\tdisable\n\tnodes n1\n\tresources vm:101\n"),
          on("r", "n1", "vm:101") + on("s", "n2", "vm:101,vm:102"),
          between("a", "negative", "vm:101"),
          between("a", "negative", "vm:101,vm:102,vm:103,ct:200"), together + apart,
          together + on("r", "n1:2,n2", "vm:101"),
          together + on("r", "n1", "vm:101") + on("s", "n2", "vm:102"),
          apart + on("r", "n1", "vm:101,vm:102")}) {
        CAPTURE(rules);
        const TestCluster cluster(four, "", rules);
        CHECK(cluster.options("101") == "");
        CHECK(cluster.options("102") == "");
        CHECK(mentions(cluster.warnings(), "is not imported"));
    }
}

TEST_CASE("a long rule name fits the limit of a group's name") {
    const std::string name(80, 'x');
    CHECK(
        TestCluster(four, "", between(name.c_str(), "negative", "vm:101,vm:102")).options("102") ==
        "--group ha.0");
}

TEST_CASE("the restart limit never falls below the default, since crashes count too") {
    CHECK(TestCluster("vm: 101\n").notes("101") == "");
    CHECK(TestCluster("vm: 101\n\tmax_restart 2\n").options("101") == "--max-restarts 5/1h");
    const TestCluster none("vm: 101\n\tmax_restart 0\n\tmax_relocate 0\n");
    CHECK(none.options("101") == "");
    CHECK(mentions(none.notes("101"), "allow 0 retries"));
    CHECK(TestCluster("vm: 101\n\tmax_relocate 18446744073709551615\n").options("101") ==
          "--max-restarts 15/1h");
}

TEST_CASE("the start order becomes no option, so that its later edits count") {
    TestCluster cluster("vm: 101\n");
    cluster.settings("101")["startup"] = "order=1,up=30,down=300";
    CHECK(cluster.options("101") == "");
}

TEST_CASE("settings without a counterpart are named") {
    TestCluster cluster("vm: 101\n\tgroup gone\n\tauto-rebalance 0\n");
    cluster.settings("101")["startup"] = "up=soon";
    cluster.ha.datacenter = {{"ha", "shutdown_policy=freeze"}, {"crs", "ha=static"}};
    cluster.ha.status.nodes["n3"] = "maintenance";
    for (const char* part : {"gone does not exist", "auto-rebalance", "`startup` is invalid"})
        CHECK(mentions(cluster.notes("101"), part));
    for (const char* part : {"shutdown_policy=freeze", "ha=static", "inquest maintenance on n3"})
        CHECK(mentions(cluster.warnings(), part));
}

}  // namespace
}  // namespace inquest::cli::importing::ha_options_test
