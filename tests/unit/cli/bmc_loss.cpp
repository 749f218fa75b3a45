// Which nodes cannot fail over when their BMC loses power with them.
#include "heartbeat/cli/commands/bmc_loss.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::bmc_loss_test {
namespace {

const FenceMethod bmc{.device = "bmc"}, redfish{.device = "redfish"}, pdu{.device = "pdu"},
    ceph{.device = "ceph"}, self{.kind = FenceMethod::Kind::self_fencing},
    person{.kind = FenceMethod::Kind::operator_confirmed};

const std::vector<FenceDevice> devices{{.name = "bmc", .agent = "fence_ipmilan"},
                                       {.name = "redfish", .agent = "fence_redfish"},
                                       {.name = "pdu", .agent = "fence_apc_snmp"},
                                       {.name = "ceph", .agent = "fence_ceph"}};

/// n1, with an untrusted watchdog-mux, and n2. Both have these levels.
config::HostConfig host_with(const std::vector<FenceLevel>& levels) {
    config::HostConfig host;
    host.cluster.devices = devices;
    host.cluster.members = {{.id = MemberId{1}, .name = "n1"}, {.id = MemberId{2}, .name = "n2"}};
    for (MemberConfig& member : host.cluster.members) member.fence.levels = levels;
    host.self = MemberId{1};
    host.watchdog = config::WatchdogConfig{.door = WatchdogDoor::mux};
    return host;
}

api::Status status_with(const std::string& own, const std::string& other) {
    return *api::parse<api::Status>(R"({"terms":)" + own +
                                    R"(,"peers":[{"name":"n2","verdict":"alive","terms":)" + other +
                                    "}]}");
}

const std::string closed = "null", trusted = R"({"trusted":true})",
                  untrusted = R"({"trusted":false})";

std::string warnings(const config::HostConfig& host, const api::Status& status) {
    std::string all;
    for (const api::Check& one : bmc_loss_warnings(host, status)) all += one.what + "\n";
    return all;
}

}  // namespace

TEST_CASE("a plan depends on the BMC unless a whole level works without it") {
    const struct {
        std::string why;
        std::vector<FenceLevel> levels;
        Trusted watchdog;
        bool depends;
    } rows[] = {
        {"nothing follows", {{bmc}}, Trusted::yes, true},
        {"the watchdog follows", {{bmc}, {self}}, Trusted::yes, false},
        {"and does not count", {{bmc}, {self}}, Trusted::no, true},
        {"a second way to the BMC", {{bmc}, {redfish}}, Trusted::yes, true},
        {"a person is not automatic", {{bmc}, {person}}, Trusted::yes, true},
        {"a power strip follows", {{bmc}, {pdu}}, Trusted::no, false},
        {"Ceph only together with the BMC", {{bmc, ceph}, {bmc}}, Trusted::yes, true},
        {"Ceph alone", {{bmc, ceph}, {ceph}}, Trusted::no, false},
        {"no BMC to lose", {{self}}, Trusted::no, false},
        {"no levels", {}, Trusted::no, false},
    };
    for (const auto& row : rows) {
        CAPTURE(row.why);
        CHECK(depends_on_bmc({.levels = row.levels}, devices, row.watchdog) == row.depends);
    }
}

TEST_CASE("the warning of a power cut names the nodes and the cause") {
    config::HostConfig host = host_with({{bmc}, {self}});
    CHECK(warnings(host, status_with(untrusted, untrusted)) ==
          "if n1 or n2 loses power together with its BMC, its VMs stay down until `inquest "
          "confirm-off`, because its watchdog is not trusted\n");
    CHECK(warnings(host, status_with(closed, closed)).starts_with("if n1 loses"));
    host.watchdog->trusted_because = "tested";
    CHECK(warnings(host, status_with(closed, trusted)) == "");
    // An open watchdog keeps its terms, whatever node.toml says by now.
    CHECK(warnings(host, status_with(untrusted, trusted)).starts_with("if n1 loses"));

    host = host_with({{bmc}});
    host.cluster.members[1].role = Role::witness;
    CHECK(warnings(host, status_with(trusted, closed)) ==
          "if n1 loses power together with its BMC, its VMs stay down until `inquest "
          "confirm-off`, because no fencing level works without the BMC\n");
}

TEST_CASE("arm waits only for a watchdog on which the warning depends") {
    CHECK(awaits_watchdogs(host_with({{bmc}, {self}}), status_with(trusted, closed)));
    CHECK_FALSE(awaits_watchdogs(host_with({{bmc}, {self}}), status_with(closed, untrusted)));
    CHECK_FALSE(awaits_watchdogs(host_with({{bmc}}), status_with(closed, closed)));
    CHECK_FALSE(awaits_watchdogs(host_with({{bmc}, {pdu}, {self}}), status_with(closed, closed)));
}

}  // namespace inquest::cli::bmc_loss_test
