#include "heartbeat/cli/drill/outage_log.hpp"

#include <algorithm>
#include <utility>

namespace inquest::cli::drill {
namespace {

void keep_onsets(std::map<std::string, Instant>& onsets, const NameSet& present, Instant now) {
    std::erase_if(onsets, [&](const auto& onset) { return !present.contains(onset.first); });
    for (const std::string& name : present) onsets.emplace(name, now);
}

template <typename Item>
std::set<Item> begun_by(const std::map<Item, Instant>& onsets, Instant latest) {
    std::set<Item> items;
    for (const auto& [item, onset] : onsets) {
        if (onset <= latest) items.insert(item);
    }
    return items;
}

}  // namespace

std::string Damage::description() const {
    if (!emergencies.empty()) return name_list(emergencies);
    NameSet parts;
    for (const std::string& port : ports) parts.insert(port + " is down");
    if (!flows.empty()) parts.insert("heartbeats are missing on " + flow_list(flows));
    return name_list(parts);
}

OutageLog::OutageLog(Sample healthy) : healthy_(std::move(healthy)) {}

void OutageLog::add(const Sample& sample, Instant now) {
    const Damage before = damage();
    now_ = now;
    for (const auto& [flow, state] : sample.flows) {
        if (state == FlowState::unsure) continue;
        without_link_.erase(flow);
        if (state == FlowState::no_link) without_link_.insert(flow);
        if (state == FlowState::up) {
            if (flows_.erase(flow) > 0) interrupted_.insert(flow.path);
        } else if (flows_.emplace(flow, now).second && sample.beat_ages.contains(flow)) {
            last_beats_[flow] = now - sample.beat_ages.at(flow);
        }
    }
    NameSet lost = healthy_.ports;
    for (const std::string& port : sample.ports) lost.erase(port);
    keep_onsets(ports_, lost, now);
    keep_onsets(emergencies_, sample.emergencies, now);
    if (damage() != before) changed_ = now;
}

Damage OutageLog::damage(Duration length) const {
    const Instant latest = now_ - length;
    return {begun_by(flows_, latest), begun_by(ports_, latest), begun_by(emergencies_, latest)};
}

bool OutageLog::has_outage(Duration settling) const {
    return !ports_.empty() || !without_link_.empty() || !damage(settling).empty();
}

NameSet OutageLog::paths_without_link(const std::string& node) const {
    NameSet names;
    for (const Flow& flow : without_link_) {
        if (flow.receiver == node) names.insert(flow.path);
    }
    return names;
}

std::optional<Duration> OutageLog::detection_time(const std::set<Flow>& flows) const {
    Instant last_beat = Instant::min();
    Instant known = Instant::min();
    for (const Flow& flow : flows) {
        if (!flows_.contains(flow)) return std::nullopt;
        known = std::max(known, flows_.at(flow));
        if (last_beats_.contains(flow)) last_beat = std::max(last_beat, last_beats_.at(flow));
    }
    if (last_beat == Instant::min()) return std::nullopt;
    return known - last_beat;
}

}  // namespace inquest::cli::drill
