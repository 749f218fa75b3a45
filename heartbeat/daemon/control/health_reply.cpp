#include "heartbeat/daemon/control/health_reply.hpp"

#include "heartbeat/daemon/host/json_text.hpp"

#include <fmt/format.h>

namespace inquest::daemon {
namespace {

using nlohmann::ordered_json;

/// One count more than there are bounds: the last one is what exceeded them all.
ordered_json histogram(const TimeHistogram& times) {
    return {{"counts", times.counts()}, {"sum_us", us(times.sum())}};
}

ordered_json bounds() {
    ordered_json all = ordered_json::array();
    for (const Duration bound : histogram_bounds) all.push_back(us(bound));
    return all;
}

ordered_json round_trips(const NodeReport& report, const ReplyContext& k) {
    ordered_json all = ordered_json::array();
    for (const PeerReport& peer : report.peers) {
        for (const PathReport& path : peer.paths) {
            const PathConfig& config = k.config.cluster.paths[path.path];
            all.push_back({{"peer", peer.name},
                           {"path", config.name},
                           {"kind", word(config.kind)},
                           {"times", histogram(path.trips)}});
        }
    }
    return all;
}

ordered_json ledger(const ReplyContext& k) {
    const AgreementRunner* const runner = k.membership.runner();
    if (runner == nullptr) return nullptr;
    const agreement::Agreement& agreement = runner->agreement();
    return {{"term", agreement.ledger().term().value},
            {"applied", agreement.state().index},
            {"writes", histogram(runner->write_times())}};
}

}  // namespace

std::map<std::string, std::uint64_t> refused_beats(const ReplyContext& k) {
    std::map<std::string, std::uint64_t> refused = k.traffic.refused();
    for (std::size_t i = 1; i < k.node.refused().size(); ++i) {
        if (k.node.refused()[i] == 0) continue;
        refused[std::string(word(static_cast<BeatRefusal>(i)))] = k.node.refused()[i];
    }
    return refused;
}

std::string health_reply(const ReplyContext& k) {
    const NodeReport report = k.node.report(k.clocks.now);
    return dump({{"node", report.name},
                 {"config", fmt::format("{:08x}", k.config.cluster.hash)},
                 {"gaps",
                  {{"count", report.stalls.count},
                   {"total_us", us(report.stalls.total)},
                   {"longest_us", us(report.stalls.longest)}}},
                 {"refused", refused_beats(k)},
                 {"events", {{"unsaved", k.event_log.unsaved}, {"lost", k.event_log.lost}}},
                 {"bounds_us", bounds()},
                 {"ledger", ledger(k)},
                 {"round_trips", round_trips(report, k)}});
}

}  // namespace inquest::daemon
