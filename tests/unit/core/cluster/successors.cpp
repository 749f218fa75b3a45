// A reinstalled node in the rules of the VMs.
#include "heartbeat/core/cluster/service_options.hpp"
#include "tests/unit/core/cluster/vm_states.hpp"

#include <doctest/doctest.h>

namespace inquest::test::successors {
namespace {

/// Member 2 is removed, and member 4 is invited under that name.
VmsTold replaced(Level level, const char* name, const std::vector<MemberId>& nodes) {
    VmsTold cluster(3, level);
    VmSettings settings = vm_settings();
    settings.allowed = nodes;
    set_preferred_nodes(settings, nodes);
    cluster.accept(guarded(1, settings));
    cluster.accept(Removed{id(2), key(2)});
    AgreedMember successor = newcomer(4);
    successor.name = name;
    cluster.accept(Invited{successor});
    return cluster;
}

TEST_CASE("only a node of the same name takes the place of a removed one") {
    const VmSettings settings = replaced(supported_level, "n2", {id(2), id(3)}).vm(1).settings;
    CHECK(settings.allowed == std::vector{id(3), id(4)});
    CHECK(service_options(settings).prefer == std::vector{id(4), id(3)});
    CHECK(replaced(supported_level, "n4", {id(2)}).vm(1).settings.allowed == std::vector{id(2)});
}

TEST_CASE("level 4 mends the rules that an earlier level has left, and lists a node once") {
    VmsTold cluster = replaced(3, "n2", {id(2), id(4)});
    CHECK(cluster.vm(1).settings.allowed == std::vector{id(2), id(4)});
    raise_level(cluster.told);
    CHECK(cluster.vm(1).settings.allowed == std::vector{id(4)});
}

}  // namespace
}  // namespace inquest::test::successors
