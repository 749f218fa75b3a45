// Which paths of a configuration have their links watched.
#include "heartbeat/daemon/network/links.hpp"

#include <doctest/doctest.h>

#include <vector>

namespace inquest::daemon::links_test {

TEST_CASE("links: an rdma path has a link and legs, but only its card makes it blind") {
    config::HostConfig host;
    host.self = MemberId(1);
    host.cluster.paths = {{.name = "lan"},
                          {.name = "ib", .kind = PathKind::rdma},
                          {.name = "spare", .kind = PathKind::rdma, .admin = Switched::off}};
    host.endpoints = {{.member = host.self, .path = PathId(0), .address = {"192.0.2.1"}},
                      {.member = host.self, .path = PathId(1), .address = {"203.0.113.1"}},
                      {.member = host.self, .path = PathId(2), .address = {"198.51.100.1"}}};
    const netmon::Wanted lan{PathId(0), "eth0", "192.0.2.1"};
    const netmon::Wanted ib{PathId(1), "", "203.0.113.1"};

    const Links::Interest interest = interest_of(host, {lan});
    CHECK(interest.halves == std::vector{lan});
    CHECK(interest.on_links == std::vector{lan, ib});
}

}  // namespace inquest::daemon::links_test
