// `vm guard` must not lead to a second copy on a host that does not answer.
#include "heartbeat/guests/unguarded_runs.hpp"

#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::guests::unguarded_runs_test {
namespace {

using namespace inquest::test;

/// n1 is asked to guard web. n2 answers, and n3 does not.
struct Asked : VmsTold {
    placement::Hosts hosts{ready(2)};
    wire::VmLookupResult web{
        .name = "web", .problems = {}, .uuid = uuid(1), .definition = "<domain/>"};

    static placement::Host ready(int number) {
        placement::Host host{.member = id(number), .resources = {}};
        host.resources.ready = true;
        return host;
    }
    std::string why_not() const {
        const auto refusal = unconfirmed_stop(told.state, hosts, id(1), web);
        return refusal ? refusal->why : "";
    }
};

TEST_CASE("unguarded: a stopped VM is guarded only once every host has answered") {
    Asked asked;
    asked.told.state.level = 5;
    CHECK(asked.why_not() == "it is stopped here, but may run on n3: n3 does not report its VMs");
    asked.hosts.push_back(Asked::ready(3));
    CHECK(asked.why_not().empty());
}

TEST_CASE("unguarded: a running VM needs an absent host that holds it back at boot") {
    Asked asked;
    asked.web.running = true;
    asked.told.state.level = 4;
    CHECK(asked.why_not().starts_with("n3 does not answer"));
    SUBCASE("the host returns") { asked.hosts.push_back(Asked::ready(3)); }
    SUBCASE("all hosts are upgraded") { asked.told.state.level = 5; }
    CHECK(asked.why_not().empty());
}

}  // namespace
}  // namespace inquest::guests::unguarded_runs_test
