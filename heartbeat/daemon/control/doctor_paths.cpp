// The lines of `inquest doctor` on whether each path carries heartbeats.
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/control/doctor_checks.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace inquest::daemon {
namespace {

bool carries_heartbeats(const PathReport& path) { return path.status.state == PathState::fresh; }

/// The peers whose silence points at the path. One that is silent on all paths may be down, so it
/// counts only if the path carries nothing at all.
std::vector<std::string> silent_peers(const NodeReport& report, std::size_t index) {
    std::vector<std::string> running, all;
    bool hears_any = false;
    for (const PeerReport& peer : report.peers) {
        if (peer.verdict == Verdict::left || peer.verdict == Verdict::fenced) continue;
        const bool runs =
            peer.relayed || std::any_of(peer.paths.begin(), peer.paths.end(), carries_heartbeats);
        for (const PathReport& path : peer.paths) {
            if (path.path != index) continue;
            hears_any = hears_any || carries_heartbeats(path);
            if (path.status.state != PathState::silent) continue;
            if (runs) running.push_back(peer.name);
            if (runs || path.age) all.push_back(peer.name);
        }
    }
    return hears_any ? running : all;
}

std::string remedy_for_silence(const ReplyContext& k, std::size_t index) {
    const char* suspects = "its switch, cables and firewalls";
    if (k.config.cluster.paths[index].kind == PathKind::disk)
        suspects = "that all nodes reach the same disk";
    if (k.links.is_routed(PathId(static_cast<std::uint8_t>(index))))
        suspects = "the cables, and the routes at both ends";
    return std::string("check ") + suspects + "; see `inquest status --matrix`";
}

}  // namespace

void check_paths(const ReplyContext& k, const NodeReport& report, nlohmann::ordered_json& checks) {
    for (std::size_t i = 0; i < k.traffic.size(); ++i) {
        if (!k.traffic.port(i).is_here()) continue;
        const std::vector<std::string> silent = silent_peers(report, i);
        for (Port::Check& found : k.traffic.port(i).checks()) {
            if (found.subject == "path" && found.remedy.empty() && !silent.empty()) {
                found.what += "; no heartbeats from " + listing(silent);
                found.remedy = remedy_for_silence(k, i);
            }
            checks.push_back(check(found.subject + " " + k.config.cluster.paths[i].name,
                                   found.remedy.empty() ? "ok" : "warning", found.what,
                                   found.remedy));
        }
    }
}

}  // namespace inquest::daemon
