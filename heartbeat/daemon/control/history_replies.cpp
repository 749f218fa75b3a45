#include "heartbeat/daemon/control/history_replies.hpp"

#include "heartbeat/daemon/host/wall_time.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <chrono>

namespace inquest::daemon {
namespace {

using nlohmann::ordered_json;

/// Of paths that are in use, and of which nobody has said yet that they share a fate.
std::vector<JointLosses::Pair> unexplained(const ReplyContext& k) {
    const std::vector<PathConfig>& paths = k.config.cluster.paths;
    std::vector<JointLosses::Pair> found = k.history.joint_losses().meaningful();
    std::erase_if(found, [&](const JointLosses::Pair& pair) {
        if (pair.other.value >= paths.size()) return true;
        const PathConfig& one = paths[pair.one.value];
        const PathConfig& other = paths[pair.other.value];
        const bool is_known = !one.fate.empty() && one.fate == other.fate;
        return is_known || one.admin == Switched::off || other.admin == Switched::off;
    });
    return found;
}

}  // namespace

ordered_json flapping(const ReplyContext& k) {
    ordered_json all = ordered_json::array();
    for (const Flapping::Flap& flap : k.history.flapping().flapping()) {
        const Duration left = std::max(flap.calm_at - k.clocks.now, Duration::zero());
        all.push_back({{"what", flap.subject.name},
                       {"peer", flap.subject.peer},
                       {"path", flap.subject.path},
                       {"up", flap.way == Way::up},
                       {"changes", flap.changes + flap.held},
                       {"held", flap.held},
                       {"left_ms", std::chrono::ceil<std::chrono::milliseconds>(left).count()}});
    }
    return all;
}

ordered_json lost_together(const ReplyContext& k) {
    ordered_json all = ordered_json::array();
    for (const JointLosses::Pair& pair : unexplained(k)) {
        const auto name = [&](PathId path) { return k.config.cluster.paths[path.value].name; };
        all.push_back({{"paths", {name(pair.one), name(pair.other)}},
                       {"together", pair.together},
                       {"times", pair.times}});
    }
    return all;
}

std::vector<netmon::Finding> joint_loss_findings(const ReplyContext& k) {
    std::vector<netmon::Finding> found;
    for (const JointLosses::Pair& pair : unexplained(k)) {
        const std::vector<PathConfig>& paths = k.config.cluster.paths;
        found.push_back(
            {fmt::format("{} and {}", paths[pair.one.value].name, paths[pair.other.value].name),
             fmt::format("they were lost together {} times out of {}: they share something",
                         pair.together, pair.times),
             "separate any switch, power supply or NIC that they share, or give both the same "
             "failure domain (`fate`) in cluster.toml"});
    }
    return found;
}

ordered_json path_warnings(const ReplyContext& k) {
    ordered_json all = ordered_json::array();
    for (const PathWarning& warning : k.path_health.warnings()) {
        all.push_back({{"cause", word(warning.cause)},
                       {"paths", warning.paths},
                       {"peers", warning.peers},
                       {"port", warning.cause == PathWarning::Cause::loss ? "" : warning.subject},
                       {"since", wall_time(warning.since, k.clocks)},
                       {"what", warning.what},
                       {"remedy", warning.remedy}});
    }
    return all;
}

}  // namespace inquest::daemon
