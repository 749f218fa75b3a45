// The lines of `inquest doctor` on whether each path carries heartbeats.
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/control/doctor_checks.hpp"
#include "heartbeat/daemon/control/link_replies.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace inquest::daemon {
namespace {

bool carries_heartbeats(const PathReport& path) { return path.status.state == PathState::fresh; }

bool is_heard_somehow(const PeerReport& peer) {
    return peer.relayed || std::ranges::any_of(peer.paths, carries_heartbeats);
}

const char* link_code(const ReplyContext& k, const netmon::Finding& finding) {
    if (finding.joins_paths) return "paths-share-a-part";
    if (finding.is_leg_down) return "leg-down";
    if (finding.is_slow_lacp) return "lacp-slow";
    for (const PathWarning& warning : k.path_health.warnings()) {
        if (warning.what == finding.what)
            return warning.cause == PathWarning::Cause::mtu ? "path-mtu" : "path-unreliable";
    }
    const bool is_of_route =
        std::ranges::count(k.config.cluster.paths, finding.name, &PathConfig::name) > 0;
    return is_of_route ? "path-down" : "";
}

/// The peers whose silence points at the path. One that is silent on all paths may be down, so it
/// counts only if the path carries nothing at all.
std::vector<std::string> silent_peers(const NodeReport& report, std::size_t index) {
    std::vector<std::string> running, all;
    bool hears_any = false;
    for (const PeerReport& peer : report.peers) {
        if (peer.verdict == Verdict::left || peer.verdict == Verdict::fenced) continue;
        const bool runs = is_heard_somehow(peer);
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

void check_paths(const ReplyContext& k, const NodeReport& report, api::Checks& checks) {
    for (std::size_t i = 0; i < k.traffic.size(); ++i) {
        if (!k.traffic.port(i).is_here()) continue;
        const std::string& path = k.config.cluster.paths[i].name;
        const std::vector<std::string> silent = silent_peers(report, i);
        for (Port::Check& found : k.traffic.port(i).checks()) {
            const char* code = found.subject == "path" ? "link-down" : "";
            if (found.subject == "path" && found.remedy.empty() && !silent.empty()) {
                code = "path-down";
                found.what += "; no heartbeats from " + listing(silent);
                found.remedy = remedy_for_silence(k, i);
            }
            checks.push_back(api::Check{found.subject + " " + path,
                                        found.remedy.empty() ? api::Check::ok : api::Check::warning,
                                        found.what, found.remedy}
                                 .coded(code, found.subject == "path" ? path : ""));
        }
    }
}

void check_links(const ReplyContext& k, api::Checks& checks) {
    for (const auto& [index, link] : k.links.table().links()) {
        if (const auto trouble = k.bonds.trouble_of(link))
            checks.push_back(
                api::Check{link.name, api::Check::warning, trouble->what, trouble->remedy}.coded(
                    trouble->code));
    }
    for (const netmon::Finding& finding : link_findings(k)) {
        const auto state = finding.remedy.empty() ? api::Check::ok : api::Check::warning;
        checks.push_back(api::Check{finding.name, state, finding.what, finding.remedy}.coded(
            link_code(k, finding)));
    }
}

api::Check bus_down_check(const ReplyContext& k, const NodeReport& report, std::size_t path,
                          const std::vector<std::string>& peers) {
    const std::string& name = k.config.cluster.paths[path].name;
    const auto row = [&](const std::string& remedy) {
        return api::Check{"bus on " + name, api::Check::warning,
                          "no connection to " + join(peers, ", "), remedy};
    };
    std::vector<std::string> heard;
    bool any_runs = false;
    for (const PeerReport& peer : report.peers) {
        if (std::ranges::count(peers, peer.name) == 0 || peer.verdict == Verdict::left) continue;
        any_runs = any_runs || is_heard_somehow(peer);
        for (const PathReport& one : peer.paths) {
            if (one.path == path && carries_heartbeats(one)) heard.push_back(peer.name);
        }
    }
    if (!heard.empty())
        return row("the heartbeats of " + listing(heard) +
                   " pass; if this lasts, open UDP port 7741 as well")
            .coded("bus-down", name);
    if (any_runs)
        return row("no heartbeats pass there either; repair the path").coded("path-down", name);
    return row("no heartbeats arrive on any path either; see `inquest health`")
        .coded("node-lost", peers.front());
}

}  // namespace inquest::daemon
