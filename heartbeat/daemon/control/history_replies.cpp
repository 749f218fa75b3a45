#include "heartbeat/daemon/control/history_replies.hpp"

#include "heartbeat/daemon/host/wall_time.hpp"

#include <fmt/format.h>

#include <chrono>

namespace inquest::daemon {
namespace {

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

std::vector<api::Flap> flapping(const PathHistory& history, const Clocks& clocks) {
    std::vector<api::Flap> all;
    for (const Flapping::Flap& flap : history.flapping().flapping()) {
        const Duration left = std::max(flap.calm_at - clocks.now, Duration::zero());
        all.push_back({.what = flap.subject.name,
                       .peer = flap.subject.peer,
                       .path = flap.subject.path,
                       .up = history.is_up(flap),
                       .changes = flap.changes + flap.held,
                       .held = flap.held,
                       .left = std::chrono::ceil<std::chrono::milliseconds>(left)});
    }
    return all;
}

std::vector<api::JointLoss> lost_together(const ReplyContext& k) {
    std::vector<api::JointLoss> all;
    for (const JointLosses::Pair& pair : unexplained(k)) {
        const auto name = [&](PathId path) { return k.config.cluster.paths[path.value].name; };
        all.push_back({.paths = {name(pair.one), name(pair.other)},
                       .together = pair.together,
                       .times = pair.times});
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

std::vector<api::PathWarning> path_warnings(const PathHealth& path_health, const Clocks& clocks) {
    std::vector<api::PathWarning> all;
    for (const PathWarning& warning : path_health.warnings()) {
        all.push_back({.cause = api::Word<api::WarningCause>(word(warning.cause)),
                       .paths = warning.paths,
                       .peers = warning.peers,
                       .port = warning.peers.empty() ? warning.subject : "",
                       .since = wall_time(warning.since, clocks),
                       .what = warning.what,
                       .remedy = warning.remedy});
    }
    return all;
}

}  // namespace inquest::daemon
