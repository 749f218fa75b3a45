#include "dashboards/webd/path_series.hpp"

#include "heartbeat/api/json.hpp"
#include "heartbeat/core/detector/path_state.hpp"

#include <nlohmann/json.hpp>

#include <utility>

namespace inquest::web {
namespace {

template <typename Number>
nlohmann::json number_or_null(const std::optional<Number>& number) {
    return number ? nlohmann::json(*number) : nlohmann::json();
}

std::int64_t whole_ms(Duration time) { return time / std::chrono::milliseconds(1); }

}  // namespace

void PathSeries::add(const std::string& reply, Instant now) {
    const auto parsed = api::parse<api::Paths>(reply);
    if (!parsed || parsed->node.empty()) return;
    for (const api::Path& path : parsed->paths) paths_[path.name].add(path, now);
    std::erase_if(paths_,
                  [&](const auto& path) { return find_path(*parsed, path.first) == nullptr; });
}

/// Zero for a new peer, and after a restart of inquestd.
PathSeries::Totals PathSeries::Series::increase(const std::string& peer,
                                                const Totals& current) const {
    const auto found = totals.find(peer);
    if (found == totals.end()) return {};
    const Totals& last = found->second;
    if (current.received < last.received || current.lost < last.lost || current.flaps < last.flaps)
        return {};
    return {current.received - last.received, current.lost - last.lost, current.flaps - last.flaps};
}

void PathSeries::Series::add(const api::Path& path, Instant now) {
    Sample sample{.taken = now, .peers = path.peers.size()};
    std::map<std::string, Totals> current;
    for (const api::PathPeer& peer : path.peers) {
        const std::string& name = peer.name;
        current[name] = {peer.beats_received.value_or(0), peer.beats_lost.value_or(0), peer.flaps};
        const Totals added = increase(name, current[name]);
        const bool is_heard = peer.state == PathState::fresh || peer.state == PathState::late;
        const bool is_down = peer.state == PathState::blind ? !path.local.good : !is_heard;
        // inquestd reports no loss for a peer that is silent because it is dead.
        const bool is_peer_dead = is_down && path.local.good && peer.loss == 0.0;
        if (!is_peer_dead && (is_down || added.flaps > 0)) ++sample.down;
        const std::int64_t rtt_us = peer.rtt ? *peer.rtt / std::chrono::microseconds(1) : -1;
        if (is_heard && rtt_us > sample.rtt_us.value_or(-1)) {
            sample.rtt_us = rtt_us;
            sample.rtt_peer = name;
        }
        if (peer.loss == 1.0) {
            sample.loss = 1.0;
            sample.loss_peer = name;
        }
        if (added.received == 0) continue;
        const double loss =
            static_cast<double>(added.lost) / static_cast<double>(added.lost + added.received);
        if (loss <= sample.loss.value_or(-1)) continue;
        sample.loss = loss;
        if (added.lost > 0) sample.loss_peer = name;
    }
    totals = std::move(current);
    samples.push_back(std::move(sample));
    if (samples.size() > samples_max) samples.pop_front();
}

std::string PathSeries::document(Instant now) const {
    auto paths = nlohmann::json::array();
    for (const auto& [name, series] : paths_) {
        auto samples = nlohmann::json::array();
        for (const Sample& one : series.samples) {
            if (now - one.taken > length) continue;
            samples.push_back({{"age_ms", whole_ms(now - one.taken)},
                               {"rtt_us", number_or_null(one.rtt_us)},
                               {"rtt_peer", one.rtt_peer},
                               {"loss", number_or_null(one.loss)},
                               {"loss_peer", one.loss_peer},
                               {"peers", one.peers},
                               {"down", one.down}});
        }
        paths.push_back({{"name", name}, {"samples", std::move(samples)}});
    }
    const nlohmann::json all{{"interval_ms", whole_ms(interval)},
                             {"length_ms", whole_ms(length)},
                             {"paths", std::move(paths)}};
    return all.dump();
}

}  // namespace inquest::web
