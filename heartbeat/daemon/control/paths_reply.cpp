#include "heartbeat/daemon/control/paths_reply.hpp"

#include "heartbeat/daemon/control/history_replies.hpp"
#include "heartbeat/daemon/control/link_replies.hpp"
#include "heartbeat/daemon/host/json_text.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

namespace inquest::daemon {
namespace {

using nlohmann::ordered_json;

std::string reason_of_path(const PathReport& path) {
    if (!path.reason.empty() || path.status.state != PathState::blind) return path.reason;
    return std::string(word(path.status.reason));
}

/// Percentiles over the last minutes; null until there are enough samples.
ordered_json quality(const PathReport& path) {
    ordered_json spread{{"loss_p50", nullptr},      {"loss_p99", nullptr},
                        {"rtt_p50_us", nullptr},    {"rtt_p99_us", nullptr},
                        {"jitter_p50_us", nullptr}, {"jitter_p99_us", nullptr}};
    if (path.losses) {
        spread["loss_p50"] = path.losses->p50;
        spread["loss_p99"] = path.losses->p99;
    }
    if (path.rtts) {
        spread["rtt_p50_us"] = us(path.rtts->p50);
        spread["rtt_p99_us"] = us(path.rtts->p99);
    }
    if (path.jitter) {
        spread["jitter_p50_us"] = us(path.jitter->p50);
        spread["jitter_p99_us"] = us(path.jitter->p99);
    }
    return spread;
}

/// The bus's link to the peer on that path; null if it has none there.
ordered_json bus_of_peer(const std::vector<bus::LinkState>& links, MemberId peer, PathId path) {
    const auto link = std::find_if(links.begin(), links.end(), [&](const bus::LinkState& each) {
        return each.peer == peer && each.path == path;
    });
    if (link == links.end()) return nullptr;
    return {{"up", link->carrying == bus::Carrying::up},
            {"latency_us",
             std::chrono::duration_cast<std::chrono::microseconds>(link->latency).count()},
            {"mtu", link->mtu_bytes},
            {"downs", link->downs}};
}

}  // namespace

ordered_json path_of_peer(const PathReport& path, const ReplyContext& k) {
    const PathConfig& config = k.config.cluster.paths[path.path];
    return {{"name", config.name},
            {"kind", word(config.kind)},
            {"state", word(path.status.state)},
            {"reason", reason_of_path(path)},
            {"age_ms", ms(path.age)},
            {"rtt_us", us(path.rtt)},
            {"loss", path.loss}};
}

std::string paths_reply(const ReplyContext& k) {
    const NodeReport report = k.node.report(k.clocks.now);
    const AgreementRunner* runner = k.membership.runner();
    const auto links = runner == nullptr ? std::vector<bus::LinkState>() : runner->links();
    ordered_json paths = ordered_json::array();
    for (std::size_t i = 0; i < k.traffic.size(); ++i) {
        const Port& port = k.traffic.port(i);
        const PathConfig& config = k.config.cluster.paths[i];
        const PathId path_id(static_cast<std::uint8_t>(i));
        ordered_json peers = ordered_json::array();
        for (const PeerReport& peer : report.peers) {
            for (const PathReport& path : peer.paths) {
                if (path.path != i) continue;
                const MemberId id =
                    k.node.roster().id(k.node.roster().index_of(peer.name).value_or(0));
                const config::Endpoint* there = k.config.endpoint(id, path_id);
                ordered_json entry = path_of_peer(path, k);
                entry["name"] = peer.name;
                entry.erase("kind");
                entry["address"] = there == nullptr ? "" : there->address.text;
                entry["since"] = wall_time(path.since, k.clocks);
                entry["flaps"] = path.flaps;
                const BeatCounts beats = k.traffic.loss().counts(path_id, id);
                entry["beats_received"] = beats.received;
                entry["beats_lost"] = config.kind == PathKind::disk ? 0 : beats.lost;
                entry["quality"] = quality(path);
                entry["bus"] = bus_of_peer(links, id, path_id);
                entry["way"] = way_to(k, path_id, peer.name);
                peers.push_back(std::move(entry));
            }
        }
        const config::Endpoint* own = k.config.endpoint(k.config.self, path_id);
        const bool good = port.is_here() && port.good();
        const std::string reason =
            port.is_here() ? port.reason() : "this node is not on it, or it is off";
        paths.push_back(
            {{"name", config.name},
             {"kind", word(config.kind)},
             {"fate", config.fate},
             {"off", config.admin == Switched::off},
             {"local",
              {{"address", own == nullptr ? "" : own->address.text},
               {"interface", port.interface()},
               {"routed", k.links.is_routed(path_id)},
               {"port", has_port(k.config.cluster.paths[i].kind) ? k.config.ports[i] : 0},
               {"good", good},
               {"reason", good ? "" : reason},
               {"bond", bond_of_path(k, path_id)},
               {"hca", hca_of_path(k, path_id)},
               {"links", links_of_path(k, path_id)}}},
             {"peers", std::move(peers)}});
    }
    return dump({{"node", report.name},
                 {"paths", std::move(paths)},
                 {"warnings", path_warnings(k)},
                 {"flapping", flapping(k)},
                 {"lost_together", lost_together(k)}});
}

}  // namespace inquest::daemon
