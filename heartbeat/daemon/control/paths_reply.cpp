#include "heartbeat/daemon/control/paths_reply.hpp"

#include "heartbeat/daemon/control/history_replies.hpp"
#include "heartbeat/daemon/control/link_replies.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"

#include <algorithm>
#include <vector>

namespace inquest::daemon {
namespace {

std::string reason_of_path(const PathReport& path) {
    if (!path.reason.empty() || path.status.state != PathState::blind) return path.reason;
    return std::string(word(path.status.reason));
}

/// Percentiles over the last minutes; nothing until there are enough samples.
api::PathQuality quality(const PathReport& path) {
    api::PathQuality spread;
    if (path.losses) {
        spread.loss_p50 = path.losses->p50;
        spread.loss_p99 = path.losses->p99;
    }
    if (path.rtts) {
        spread.rtt_p50 = path.rtts->p50;
        spread.rtt_p99 = path.rtts->p99;
    }
    if (path.jitter) {
        spread.jitter_p50 = path.jitter->p50;
        spread.jitter_p99 = path.jitter->p99;
    }
    return spread;
}

/// The bus's link to the peer on that path; nothing if it has none there.
std::optional<api::BusLink> bus_of_peer(const std::vector<bus::LinkState>& links, MemberId peer,
                                        PathId path) {
    const auto link = std::find_if(links.begin(), links.end(), [&](const bus::LinkState& each) {
        return each.peer == peer && each.path == path;
    });
    if (link == links.end()) return std::nullopt;
    return api::BusLink{.up = link->carrying == bus::Carrying::up,
                        .latency = link->latency,
                        .mtu = link->mtu_bytes,
                        .downs = link->downs};
}

}  // namespace

api::PeerPath path_of_peer(const PathReport& path, const ReplyContext& k) {
    const PathConfig& config = k.config.cluster.paths[path.path];
    return {.name = config.name,
            .kind = config.kind,
            .state = path.status.state,
            .reason = reason_of_path(path),
            .age = path.age,
            .rtt = path.rtt,
            .loss = path.loss};
}

api::Paths paths_of(const ReplyContext& k) {
    const NodeReport report = k.node.report(k.clocks.now);
    const AgreementRunner* runner = k.membership.runner();
    const auto links = runner == nullptr ? std::vector<bus::LinkState>() : runner->links();
    std::vector<api::Path> paths;
    for (std::size_t i = 0; i < k.traffic.size(); ++i) {
        const Port& port = k.traffic.port(i);
        const PathConfig& config = k.config.cluster.paths[i];
        const PathId path_id(static_cast<std::uint8_t>(i));
        std::vector<api::PathPeer> peers;
        for (const PeerReport& peer : report.peers) {
            for (const PathReport& path : peer.paths) {
                if (path.path != i) continue;
                const MemberId id =
                    k.node.roster().id(k.node.roster().index_of(peer.name).value_or(0));
                const config::Endpoint* there = k.config.endpoint(id, path_id);
                const BeatCounts beats = k.traffic.loss().counts(path_id, id);
                const std::optional<PathId> over = k.detours.over(id, path_id);
                peers.push_back({.name = peer.name,
                                 .state = path.status.state,
                                 .reason = reason_of_path(path),
                                 .age = path.age,
                                 .rtt = path.rtt,
                                 .loss = path.loss,
                                 .address = there == nullptr ? "" : there->address.text,
                                 .since = wall_time(path.since, k.clocks),
                                 .flaps = path.flaps,
                                 .beats_received = beats.received,
                                 .beats_lost = config.kind == PathKind::disk ? 0 : beats.lost,
                                 .quality = quality(path),
                                 .bus = over ? std::nullopt : bus_of_peer(links, id, path_id),
                                 .way = way_to(k, path_id, peer.name),
                                 .detour = over ? k.config.cluster.paths[over->value].name : "",
                                 .is_detour_in_vain = k.detours.is_in_vain(id, path_id)});
            }
        }
        const config::Endpoint* own = k.config.endpoint(k.config.self, path_id);
        const bool good = port.is_here() && port.good();
        const std::string reason =
            port.is_here() ? port.reason() : "this node is not on it, or it is off";
        paths.push_back(
            {.name = config.name,
             .kind = config.kind,
             .fate = config.fate,
             .off = config.admin == Switched::off,
             .local = {.address = own == nullptr ? "" : own->address.text,
                       .interface = port.interface(),
                       .routed = k.links.is_routed(path_id),
                       .port = has_port(k.config.cluster.paths[i].kind) ? k.config.ports[i] : 0,
                       .good = good,
                       .reason = good ? "" : reason,
                       .bond = bond_of_path(k, path_id),
                       .hca = hca_of_path(k, path_id),
                       .links = links_of_path(k, path_id)},
             .peers = std::move(peers)});
    }
    return {.node = report.name,
            .paths = std::move(paths),
            .warnings = path_warnings(k.path_health, k.clocks),
            .flapping = flapping(k.history, k.clocks),
            .lost_together = lost_together(k)};
}

std::string paths_reply(const ReplyContext& k) { return api::to_json(paths_of(k)); }

}  // namespace inquest::daemon
