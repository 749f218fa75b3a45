#include "heartbeat/core/cluster/successor_rules.hpp"

#include "heartbeat/core/cluster/service_options.hpp"

#include <algorithm>
#include <vector>

namespace inquest {
namespace {

/// Returns `id` itself unless another member now has its name.
MemberId successor_of(const ClusterState& state, MemberId id) {
    const Tombstone* removed = state.tombstone(id);
    const AgreedMember* successor = removed == nullptr ? nullptr : state.member(removed->name);
    return successor == nullptr ? id : successor->id;
}

std::vector<MemberId> successors_of(const ClusterState& state, const std::vector<MemberId>& ids) {
    std::vector<MemberId> all;
    for (const MemberId id : ids) {
        const MemberId successor = successor_of(state, id);
        if (std::ranges::count(all, successor) == 0) all.push_back(successor);
    }
    return all;
}

}  // namespace

bool has_rule_about(const GuardedVm& vm, MemberId member) {
    return std::ranges::count(vm.settings.allowed, member) > 0 ||
           std::ranges::count(service_options(vm.settings).prefer, member) > 0;
}

void pass_rules_to_successors(ClusterState& state) {
    if (state.level < 4) return;
    for (GuardedVm& vm : state.vms.list) {
        VmSettings& settings = vm.settings;
        settings.allowed = successors_of(state, settings.allowed);
        std::ranges::sort(settings.allowed);
        set_preferred_nodes(settings, successors_of(state, service_options(settings).prefer));
        vm.home = successor_of(state, vm.home);
    }
}

}  // namespace inquest
