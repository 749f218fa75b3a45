// Sets each node's fencing levels from its BMC, Ceph and its watchdog.
#include "heartbeat/cli/commands/bmc_loss.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/cli/setup/steps/stored_bmc.hpp"
#include "heartbeat/config/ceph_device.hpp"
#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/fence_text.hpp"
#include "heartbeat/watchdog/trust.hpp"

#include <algorithm>
#include <optional>
#include <vector>

namespace inquest::cli::setup {
namespace {

/// A VM with `keep-running` can run only on nodes with a power device in each level.
bool needs_power_levels(const ClusterState& state, MemberId member) {
    return owns_one_that_keeps_running(state, member) ||
           std::ranges::any_of(state.vms.list, [&](const GuardedVm& vm) {
               return vm.settings.on_isolation == OnIsolation::keep_running &&
                      is_allowed_on(vm, member);
           });
}

/// For a node that has only its BMC, although its watchdog counts by now.
bool adds_self_level(const Session& session, const ClusterState& state, const AgreedMember& self,
                     const FenceTopology& plan) {
    if (plan.levels.size() >= fence_levels_max || needs_power_levels(state, self.id)) return false;
    // A plan promises it also beside Ceph's blocklist, which frees only the VMs on Ceph.
    if (session.says_yes("plan.self_level"))
        return !plan.levels.empty() && std::ranges::none_of(plan.levels, has_self_fencing);
    return depends_on_bmc(plan, state.devices, Trusted::yes) && session.says_yes("trust_watchdog");
}

/// Nothing: the node has no watchdog, or is another one and has not opened it.
std::optional<Trusted> known_trust(const Session& session, const AgreedMember& member) {
    if (member.self_fencing) return member.self_fencing->watchdog.trusted;
    const config::HostConfig host = session.host();
    if (member.id != host.self || !host.watchdog) return std::nullopt;
    return watchdog::expected_trust(*host.watchdog);
}

void set_levels_of(const Session& session, const ClusterState& state, const AgreedMember& member) {
    const std::optional<Trusted> trust = known_trust(session, member);
    FenceTopology plan = member.fence;
    plan.levels = recommended_levels(state, member);
    if (member.id == session.host().self && trust == Trusted::yes &&
        adds_self_level(session, state, member, plan))
        plan.levels.push_back({{.kind = FenceMethod::Kind::self_fencing}});
    if (plan == member.fence) return;
    // The ledger refuses `self` once an untrusted watchdog is open. Until then the level stays, and
    // counts as soon as the watchdog is trusted.
    if (trust == Trusted::no && (member.self_fencing || state.armed == Armed::yes))
        std::erase_if(plan.levels, has_self_fencing);
    session.change(FencePlanSet{member.id, plan});
    const bool is_void = trust == Trusted::no && std::ranges::any_of(plan.levels, has_self_fencing);
    tell("The other nodes fence " + member.name + " by " + describe(plan) + "." +
         (is_void ? " The level self does not count while its watchdog is not trusted." : ""));
}

}  // namespace

std::vector<FenceLevel> recommended_levels(const ClusterState& state, const AgreedMember& member) {
    const FenceMethod ceph{.device = ceph_device}, itself{.kind = FenceMethod::Kind::self_fencing};
    const bool adds_ceph =
        has_ceph_plug(state, member.id) && !config::names_device(member.fence, ceph_device);
    std::vector<FenceLevel> levels = member.fence.levels;
    if (levels.empty()) {
        if (state.device(bmc_name(member)) != nullptr)
            levels.push_back({{.device = bmc_name(member)}});
        if (!levels.empty() || adds_ceph) levels.push_back({itself});
    }
    if (!adds_ceph) return levels;
    if (levels.size() < fence_levels_max && has_device(levels.front()) &&
        levels.front().size() < fence_parts_max) {
        levels.insert(levels.begin(), FenceLevel(levels.front()));
        levels.front().push_back(ceph);
    }
    if (levels.size() < fence_levels_max && !needs_power_levels(state, member.id))
        levels.insert(std::find_if_not(levels.begin(), levels.end(), has_device), FenceLevel{ceph});
    return levels;
}

void set_fence_levels(const Session& session) {
    const ClusterState state = session.state();
    if (state.members.size() < 2) return;
    for (const AgreedMember& member : state.members) {
        // The first node's wizard may have ended before it had another node. A device that may be
        // inherited waits for the test by its own node.
        const bool is_untested =
            may_be_inherited(state, member) && state.device(bmc_name(member)) != nullptr;
        if (member.id == session.host().self || (state.armed == Armed::no && !is_untested))
            set_levels_of(session, state, member);
    }
}

}  // namespace inquest::cli::setup
