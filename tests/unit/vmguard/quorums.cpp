// The guard's count of the votes of corosync and Ceph.
#include "vmguard/proxmox/corosync_quorum.hpp"
#include "vmguard/proxmox/spare_vote.hpp"
#include "vmguard/rules/quorum_census.hpp"

#include <doctest/doctest.h>

namespace inquest::vmguard::quorums_test {

using namespace std::chrono_literals;

TEST_CASE("quorums: a pair needs both nodes unless the QDevice votes for each") {
    struct Row {
        const char* why;
        const char* members;
        bool is_missing_here;
        bool needs_both;
    };
    proxmox::Survey cluster;
    cluster.online = {"n1", "n2"};
    cluster.nodes = {{"n1", {}}, {"n2", {}}};
    cluster.quorum = {{"model", "net"}};
    for (const Row& row : {
             Row{"it votes",
                 "    Nodeid      Votes    Qdevice Name\n"
                 "         1          1    A,V,NMW 192.0.2.1 (local)\n"
                 "         2          1    A,V,NMW 192.0.2.2\n"
                 "         0          1            Qdevice\n",
                 false, false},
             Row{"corosync-qnetd is dead",
                 "         1          1   A,NV,NMW 192.0.2.1 (local)\n"
                 "         2          1   A,NV,NMW 192.0.2.2\n"
                 "         0          0            Qdevice (votes 1)\n",
                 true, true},
             Row{"corosync-qdevice is stopped on the other node",
                 "         1          1    A,V,NMW 192.0.2.1 (local)\n"
                 "         2          1         NR 192.0.2.2\n",
                 false, true},
             Row{"it runs nowhere", "         1          1 192.0.2.1 (local)\n", true, true},
             Row{"corosync does not answer", "", false, false},
         }) {
        CAPTURE(row.why);
        const proxmox::MissingDeviceVotes missing = proxmox::missing_device_votes(row.members);
        CHECK(missing.here == row.is_missing_here);
        CHECK(proxmox::needs_every_node(cluster, missing) == row.needs_both);
    }
    cluster.quorum.clear();
    CHECK(proxmox::needs_every_node(cluster, {}));
    cluster.nodes["n3"] = {};
    CHECK_MESSAGE(!proxmox::needs_every_node(cluster, {}), "the failover of n3 is under way");
}

TEST_CASE("quorums: corosync's settings decide whether one of two nodes is enough") {
    struct Row {
        const char* settings;
        int needed;
        std::size_t voters;
    };
    for (const Row& row :
         {Row{"", 2, 1}, Row{"two_node: 1\n", 1, 1},
          Row{"device {\nmodel: net\nnet {\nalgorithm: ffsplit\nhost: w\n}\nvotes: 1\n}\n", 2,
              2}}) {
        CAPTURE(row.settings);
        proxmox::Survey cluster;
        cluster.online.insert("n1");
        for (const char* name : {"n1", "n2"}) cluster.nodes[name]["quorum_votes"] = "1";
        cluster.quorum = proxmox::parse_corosync_section(
            std::string("quorum {\n") + row.settings + "}\nother {\nvotes: 9\n}\n", "quorum");
        const wire::Quorum quorum = proxmox::corosync_quorum(cluster);
        CHECK(quorum.needed == row.needed);
        CHECK(quorum.voters.size() == row.voters);
    }
}

TEST_CASE("quorums: a count reaches inquestd, and expires while the next one hangs") {
    QuorumCensus census;
    const Instant start = Instant{} + 1h;
    wire::GuardStatus reader;
    CHECK_FALSE(census.is_due(reader, start));
    reader.readable.emplace_back();
    const auto reported = [&](Duration later) {
        wire::GuardStatus status = reader;
        census.complete(status, start + later);
        const auto read = wire::decode_guard_report(wire::encode(wire::GuardReport(status)));
        return std::get<wire::GuardStatus>(read.value()).quorums.at(0);
    };
    CHECK(census.is_due(reader, start));
    census.begin(start);
    CHECK_FALSE(reported(0s).error.empty());
    wire::Quorum counted{"corosync", 2};
    counted.voters.push_back({{"n1"}, 3});
    census.take({counted}, start + 1s);
    CHECK_FALSE(census.is_due(reader, start + 3s));
    CHECK(census.is_due(reader, start + 4s));
    census.begin(start + 4s);
    CHECK_FALSE(census.is_due(reader, start + 1min));
    CHECK(reported(14s) == counted);
    CHECK_FALSE(reported(15s).error.empty());
}

}  // namespace inquest::vmguard::quorums_test
