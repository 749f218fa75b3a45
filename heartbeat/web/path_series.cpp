#include "heartbeat/web/path_series.hpp"

#include "heartbeat/core/detector/path_state.hpp"

#include <nlohmann/json.hpp>

#include <set>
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
    std::set<std::string> names;
    try {
        const auto parsed = nlohmann::json::parse(reply);
        for (const nlohmann::json& path : parsed.at("paths")) {
            const auto name = path.at("name").get<std::string>();
            names.insert(name);
            paths_[name].add(path, now);
        }
    } catch (const nlohmann::json::exception&) {
        return;
    }
    std::erase_if(paths_, [&](const auto& path) { return !names.contains(path.first); });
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

void PathSeries::Series::add(const nlohmann::json& path, Instant now) {
    const bool is_down_here = !path.at("local").at("good").get<bool>();
    Sample sample{.taken = now, .peers = path.at("peers").size()};
    std::map<std::string, Totals> current;
    for (const nlohmann::json& peer : path.at("peers")) {
        const auto name = peer.at("name").get<std::string>();
        const auto state = peer.at("state").get<std::string>();
        const auto count = [&](const char* key) { return peer.value(key, std::uint64_t{0}); };
        current[name] = {count("beats_received"), count("beats_lost"), count("flaps")};
        const Totals added = increase(name, current[name]);
        const bool is_heard = state == word(PathState::fresh) || state == word(PathState::late);
        const bool is_down = state == word(PathState::blind) ? is_down_here : !is_heard;
        if (is_down || added.flaps > 0) ++sample.down;
        const nlohmann::json& rtt = peer.at("rtt_us");
        if (is_heard && rtt.is_number() && rtt.get<std::int64_t>() > sample.rtt_us.value_or(-1)) {
            sample.rtt_us = rtt.get<std::int64_t>();
            sample.rtt_peer = name;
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
