// The fencing levels that the wizard proposes.
#include "heartbeat/cli/setup/steps/steps.hpp"

#include <doctest/doctest.h>

namespace inquest::cli::setup::recommended_levels_test {

TEST_CASE("the wizard adds no level that would keep a keep-running VM off a node") {
    const FenceMethod bmc{.device = "bmc"}, ceph{.device = ceph_device};
    AgreedMember node{.id = MemberId{2}, .name = "n2"};
    node.fence.levels = {{bmc}};
    ClusterState state;
    state.members = {node};
    state.devices = {{.name = ceph_device, .agent = "fence_ceph", .plugs = {{node.id, "n2"}}}};
    GuardedVm& vm = state.vms.list.emplace_back();
    const std::vector<FenceLevel> with_power{{bmc, ceph}, {bmc}}, all{{bmc, ceph}, {bmc}, {ceph}};
    CHECK(recommended_levels(state, node) == all);
    vm.settings.on_isolation = OnIsolation::keep_running;
    CHECK_MESSAGE(recommended_levels(state, node) == with_power, "n2 is its failover target");
    vm.settings.allowed = {MemberId{1}};
    CHECK(recommended_levels(state, node) == all);
}

}  // namespace inquest::cli::setup::recommended_levels_test
