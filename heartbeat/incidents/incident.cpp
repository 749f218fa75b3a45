#include "heartbeat/incidents/incident.hpp"

#include "heartbeat/core/detector/verdict.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace inquest::incidents {
namespace {

using namespace std::chrono_literals;

constexpr Duration same_within = 1min;
/// What happened so shortly before and after belongs to it: paths go before verdicts.
constexpr Duration margin = 3s;

void add_once(std::vector<std::string>& names, const std::string& name) {
    if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
}

/// Pre: no earlier fault is added after a later one.
void add_fault(Incident& incident, const NodeFault& fault) {
    add_once(incident.nodes, fault.node);
    if (severity(fault.verdict) > severity(incident.worst)) incident.worst = fault.verdict;
    if (incident.end) incident.end = fault.end ? std::max(incident.end, fault.end) : std::nullopt;
    incident.faults.push_back(fault);
}

/// Faults that overlap belong together.
std::vector<Incident> episodes_of(const std::vector<NodeFault>& faults) {
    std::vector<Incident> all;
    for (const NodeFault& fault : faults) {
        if (all.empty() || (all.back().end && *all.back().end < fault.begin))
            all.push_back({.begin = fault.begin, .end = fault.begin});
        add_fault(all.back(), fault);
    }
    return all;
}

std::set<std::string> worst_hit(const Incident& incident) {
    std::set<std::string> nodes;
    for (const NodeFault& fault : incident.faults) {
        if (fault.verdict == incident.worst) nodes.insert(fault.node);
    }
    return nodes;
}

bool is_negligible(const Incident& incident) {
    return incident.worst == word(Verdict::degraded) && incident.end &&
           *incident.end - incident.begin < blip_max;
}

/// The later one is no worse, and hits no other node.
bool is_relapse(const Incident& earlier, const Incident& later) {
    if (!earlier.end || later.begin - *earlier.end >= same_within) return false;
    // A lossy switch delays the heartbeats of one node after the other.
    if (earlier.worst == later.worst && is_negligible(later)) return true;
    const std::set<std::string> nodes = worst_hit(later);
    return severity(later.worst) <= severity(earlier.worst) &&
           std::all_of(nodes.begin(), nodes.end(), [&](const std::string& node) {
               return std::find(earlier.nodes.begin(), earlier.nodes.end(), node) !=
                      earlier.nodes.end();
           });
}

/// The id of the episode `first`, and of all that follow with gaps of less than a minute.
std::set<std::string> chained_ids(const std::vector<Event>& events, const std::string& first) {
    std::set<std::string> ids;
    reboot_reason::Wall end{};
    for (const Incident& episode : episodes_of(faults_of(events))) {
        if (ids.empty() && id_of(episode) != first) continue;
        if (!ids.empty() && episode.begin - end >= same_within) break;
        ids.insert(id_of(episode));
        end = episode.end.value_or(episode.begin);
    }
    return ids;
}

/// A downtime begins with the last heartbeat, so before its node's fault.
bool explains(const Incident& incident, const Downtime& downtime) {
    const auto is_cause = [&](const NodeFault& fault) {
        const bool is_mild =
            fault.verdict == word(Verdict::degraded) && downtime.cause != "storage";
        return fault.node == downtime.node && fault.latest != "rejoined" && !is_mild &&
               fault.begin <= downtime.end.value_or(downtime.begin + same_within) &&
               (!fault.end || downtime.begin <= *fault.end);
    };
    if (!incident.faults.empty()) return std::ranges::any_of(incident.faults, is_cause);
    const Downtime& last = incident.downtimes.back();
    const bool is_again = last.vm == downtime.vm && last.end;
    return downtime.cause != "node" &&
           downtime.begin - (is_again ? *last.end : last.begin) < same_within;
}

/// A downtime that no node's fault explains is an incident of its own.
void add_downtime(std::vector<Incident>& all, const Downtime& downtime) {
    using std::chrono::floor, std::chrono::seconds;
    auto found = std::find_if(all.begin(), all.end(), [&](const Incident& one) {
        return explains(one, downtime) ||
               floor<seconds>(one.begin) == floor<seconds>(downtime.begin);
    });
    if (found == all.end()) {
        const auto later = std::ranges::upper_bound(all, downtime.begin, {}, &Incident::begin);
        found =
            all.insert(later, {.begin = downtime.begin, .end = downtime.begin, .worst = "failed"});
    }
    if (!downtime.node.empty()) add_once(found->nodes, downtime.node);
    if (found->end) found->end = downtime.end ? std::max(found->end, downtime.end) : std::nullopt;
    found->downtimes.push_back(downtime);
}

void count_events(const std::vector<Event>& events, Incident& incident) {
    const auto first = std::find_if(events.begin(), events.end(), [&](const Event& event) {
        return event.time >= incident.begin - margin;
    });
    const auto last = std::find_if(first, events.end(), [&](const Event& event) {
        return incident.end && event.time > *incident.end + margin;
    });
    incident.first = static_cast<std::size_t>(first - events.begin());
    incident.events = static_cast<std::size_t>(last - first);
}

}  // namespace

std::vector<Incident> incidents_of(const std::vector<Event>& events) {
    std::vector<Incident> all;
    for (Incident& episode : episodes_of(faults_of(events))) {
        if (!all.empty() &&
            (is_relapse(all.back(), episode) || id_of(all.back()) == id_of(episode))) {
            for (const NodeFault& fault : episode.faults) add_fault(all.back(), fault);
        } else {
            all.push_back(std::move(episode));
        }
    }
    std::erase_if(all, is_negligible);
    for (const Downtime& downtime : downtimes_of(events)) {
        if (!is_planned(downtime.cause)) add_downtime(all, downtime);
    }
    for (Incident& incident : all) count_events(events, incident);
    return all;
}

std::optional<Incident> find_incident(const std::vector<Event>& events, const std::string& id) {
    const std::vector<Incident> all = incidents_of(events);
    if (id.empty() && !all.empty()) return all.back();
    const std::set<std::string> chain = chained_ids(events, id);
    const Incident* worst = nullptr;
    for (const Incident& incident : all) {
        if (id_of(incident) == id) return incident;
        if (!chain.contains(id_of(incident))) continue;
        if (worst == nullptr || severity(incident.worst) > severity(worst->worst))
            worst = &incident;
    }
    if (worst == nullptr) return std::nullopt;
    return *worst;
}

std::string id_of(const Incident& incident) {
    std::string id;
    for (const char c : reboot_reason::wall_phrase(incident.begin)) {
        if (c >= '0' && c <= '9') id += c;
        if (c == 'T') id += '-';
    }
    return id;
}

std::string to_json(const Incident& incident) {
    nlohmann::ordered_json json{
        {"id", id_of(incident)},    {"begin", reboot_reason::wall_text(incident.begin)},
        {"end", nullptr},           {"nodes", incident.nodes},
        {"worst", incident.worst},  {"headline", headline(incident)},
        {"events", incident.events}};
    for (const NodeFault& fault : incident.faults) {
        for (const auto& [vm, owner] : fault.new_owners)
            json["reassigned"].push_back({{"vm", vm}, {"from", fault.node}, {"to", owner}});
    }
    if (incident.end) json["end"] = reboot_reason::wall_text(*incident.end);
    json["downtime"] = nlohmann::ordered_json::array();
    for (const Downtime& one : incident.downtimes) {
        json["downtime"].push_back({{"vm", one.vm},
                                    {"cause", one.cause},
                                    {"begin", reboot_reason::wall_text(one.begin)},
                                    {"down_ms", nullptr},
                                    {"exact", one.is_exact}});
        if (one.end) json["downtime"].back()["down_ms"] = (*one.end - one.begin) / 1ms;
    }
    return json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

}  // namespace inquest::incidents
