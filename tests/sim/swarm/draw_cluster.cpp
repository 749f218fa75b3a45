#include "tests/sim/swarm/draw_cluster.hpp"

#include "tests/sim/story/fence_levels.hpp"

#include <algorithm>
#include <string>

namespace inquest::sim {
namespace {

Timing draw_timing(Dice& dice) {
    if (dice.chance(50)) return {};
    if (dice.chance(50)) return Timing::fast();
    Timing timing;
    timing.beat_interval = dice.pick(std::vector<Duration>{20ms, 50ms, 100ms, 200ms, 500ms});
    timing.path_limit = dice.between(limit_intervals_min, 8) * timing.beat_interval;
    const Duration least = timing.path_limit + 2 * timing.beat_interval;
    timing.condemn_after = least + dice.between(0, 20) * timing.beat_interval;
    timing.boot_grace =
        std::max(timing.condemn_after, dice.pick(std::vector<Duration>{1s, 5s, 30s}));
    timing.restart_grace = timing.condemn_after;
    timing.watchdog = std::max(timing.watchdog, 2 * timing.restart_grace + 3s);
    return timing;
}

PathKind draw_kind(Dice& dice) {
    if (dice.chance(85)) return PathKind::udp;
    return dice.chance(50) ? PathKind::l2 : PathKind::rdma;
}

std::vector<PathConfig> draw_paths(Dice& dice) {
    std::vector<PathConfig> paths;
    const auto count = dice.chance(15) ? 1 : dice.between(2, 4);
    for (std::int64_t i = 0; i < count; ++i) {
        const auto letter = static_cast<char>('a' + i);
        paths.push_back({.name = std::string("lan-") + letter,
                         .kind = draw_kind(dice),
                         .fate = std::string("sw-") + letter});
    }
    // What the members agree on travels over IP.
    paths.front().kind = PathKind::udp;
    if (count >= 2 && dice.chance(20)) paths.back().fate = paths.front().fate;
    return paths;
}

/// The first five vote. Sometimes fewer do; sometimes the last voter is a witness.
void draw_votes(Dice& dice, std::vector<MemberConfig>& members) {
    auto voters = std::min(members.size(), voters_max);
    if (voters > 3 && dice.chance(30))
        voters = static_cast<std::size_t>(dice.between(3, static_cast<std::int64_t>(voters)));
    for (std::size_t i = 0; i < members.size(); ++i) members[i].votes = i < voters;
    if (dice.chance(20)) members[voters - 1].role = Role::witness;
}

/// Takes one node off one path, where it has more than enough of them.
void draw_absence(Dice& dice, ClusterConfig& cluster) {
    if (cluster.paths.size() < 3 || !dice.chance(20)) return;
    auto& paths = cluster.members[dice.below(cluster.members.size())].paths;
    std::vector<PathId> left = paths;
    left.erase(left.begin() + static_cast<std::ptrdiff_t>(dice.below(left.size())));
    const bool can_agree = std::any_of(left.begin(), left.end(), [&](PathId path) {
        return is_ip(cluster.paths[path.value].kind);
    });
    if (can_agree) paths = std::move(left);
}

void draw_members(Dice& dice, const Drawing& drawing, ClusterConfig& cluster) {
    std::vector<PathId> all;
    for (std::size_t i = 0; i < cluster.paths.size(); ++i)
        all.push_back(PathId(static_cast<std::uint8_t>(i)));
    const auto nodes = dice.between(drawing.nodes_min, drawing.nodes_max);
    for (std::int64_t i = 1; i <= nodes; ++i) {
        cluster.members.push_back({.id = MemberId(static_cast<std::uint16_t>(i)),
                                   .name = "n" + std::to_string(i),
                                   .paths = all});
    }
}

}  // namespace

ClusterConfig draw_cluster(Dice& dice, const Drawing& drawing) {
    ClusterConfig cluster{.name = "sim", .timing = draw_timing(dice), .paths = draw_paths(dice)};
    draw_members(dice, drawing, cluster);
    draw_votes(dice, cluster.members);
    draw_absence(dice, cluster);
    return cluster;
}

ClusterConfig draw_cluster_as_set_up(Dice& dice, const Drawing& drawing) {
    ClusterConfig cluster{.name = "sim", .timing = Timing::founding()};
    const int paths = dice.pick(std::vector{1, 1, 2, 2, 2, 2, 2, 3});
    for (char letter = 'a'; letter < 'a' + paths; ++letter)
        cluster.paths.push_back(
            {std::string("lan-") + letter, PathKind::udp, std::string("sw-") + letter});
    draw_members(dice, drawing, cluster);
    for (std::size_t i = 0; i < cluster.members.size(); ++i)
        cluster.members[i].votes = i < voters_max;
    if (cluster.members.size() == 3 && dice.chance(25)) cluster.members.back().role = Role::witness;
    return cluster;
}

Scenario draw_ceph_cluster(Dice& dice, Drawing drawing) {
    Scenario scenario{.cluster = {.name = "sim", .timing = Timing::founding()},
                      .bond = Bond{PathId(0), {PathId(1), PathId(2)}},
                      .ceph = PathId(0)};
    ClusterConfig& cluster = scenario.cluster;
    // Over IPoIB corosync has a second link.
    cluster.paths = {{"lan", PathKind::udp, "bond-a"},
                     {"leg-a", PathKind::l2, "sw-a"},
                     {"leg-b", PathKind::l2, "sw-b"},
                     {"ib", dice.chance(70) ? PathKind::rdma : PathKind::udp, "sw-ib"}};
    drawing.nodes_min = std::max(drawing.nodes_min, 3);
    drawing.nodes_max = std::min(drawing.nodes_max, 4);
    draw_members(dice, drawing, cluster);
    for (MemberConfig& member : cluster.members) member.votes = true;
    scenario.furniture = {static_cast<int>(dice.between(2, 5)),
                          {"bmc+ceph", "bmc", "ceph", "self"}};
    if (dice.chance(30)) scenario.furniture.fence = {"bmc", "self"};
    give_fences(cluster, scenario.furniture.fence);
    return scenario;
}

void draw_ceph_network(Dice& dice, Scenario& scenario, Duration /*length*/) {
    if (!dice.chance(50)) return;
    scenario.ceph = scenario.cluster.members.front().paths.back();
    scenario.cluster.recovery = RecoveryPolicy{.detour_over = {"lan", "ib"}};
}

}  // namespace inquest::sim
