// The daemons' rule for detours. The routes are the kernel's (network.hpp): they outlive a daemon,
// and end with the boot or the membership.
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/node/detour_transition.hpp"
#include "tests/sim/world/other_traffic.hpp"
#include "tests/sim/world/world.hpp"

#include <vector>

namespace inquest::sim {

DetourRule World::adopt_routes(std::size_t place) const {
    DetourRule rule;
    for (const MemberConfig& peer : hosts_[place].papers().cluster.members) {
        const auto to = this->place(peer.id);
        if (!to) continue;
        for (const PathId path : peer.paths) {
            const PathId over = network_.route(place, *to, path);
            if (over != path) rule.adopt({peer.id, path, over});
        }
    }
    return rule;
}

void World::steer_detours(std::size_t place) {
    if (!setup_.cluster.recovery || setup_.cluster.recovery->detour_over.empty()) return;
    Host& host = hosts_[place];
    Host::LinkRules& rules = host.link_rules();
    if (now_ < rules.detours_due) return;
    const ClusterConfig& cluster = host.papers().cluster;
    rules.detours_due = now_ + cluster.timing.beat_interval / 2;
    DetourRule& rule = rules.detours ? *rules.detours : rules.detours.emplace(adopt_routes(place));

    const ClusterState& state = host.scribe().agreement().state();
    std::vector<DetourPath> paths(cluster.paths.size());
    if (setup_.bond && recovery_policy(state).mend_bonds)
        paths[setup_.bond->ip.value].legs = {setup_.bond->legs[0], setup_.bond->legs[1]};
    // The bus has a link on each path, and knows at once whether that answers.
    const auto traffic = [&](PathId path, MemberId peer) {
        const auto to = this->place(peer);
        const bool answers = to && hosts_[*to].awake(now_) && in_touch(place, *to) &&
                             routes_bus(network_, place, *to, path) &&
                             routes_bus(network_, *to, place, path);
        return answers ? Passage::works : Passage::fails;
    };
    const Node& node = host.node();
    const Instant local = host.clock().since_boot(now_);
    const std::vector<DetourChange> changes =
        rule.step({cluster, node.roster(), node.matrix(), paths, traffic, state.armed == Armed::yes,
                   local, &rules.sizes});
    network_.clear_routes(place);
    for (const Detour& detour : rule.detours()) {
        if (const auto to = this->place(detour.peer))
            network_.set_route(place, *to, detour.path, detour.over);
    }
    for (const DetourChange& change : changes) {
        const Transition told = transition_of(change, node.roster(), local);
        for (Watcher* watcher : watchers_) watcher->told(*this, place, told);
    }
}

}  // namespace inquest::sim
