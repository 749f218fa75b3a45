#include "heartbeat/incidents/incident.hpp"

#include "heartbeat/core/detector/verdict.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <deque>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <utility>

namespace inquest::incidents {
namespace {

using namespace std::chrono_literals;

constexpr Duration same_within = 1min;
/// What happened so shortly before and after belongs to it: paths go before verdicts.
constexpr Duration margin = 3s;
/// Health names a part of the network so soon after its effects on the nodes.
constexpr Duration named_within = 5s;

void add_once(std::vector<std::string>& names, const std::string& name) {
    if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
}

/// Pre: no earlier fault is added after a later one.
void add_fault(Incident& incident, const NodeFault& fault) {
    if (!fault.node.empty()) add_once(incident.nodes, fault.node);
    for (const Silence& off : fault.nodes_off) add_once(incident.nodes, off.peer);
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

/// Nodes and switches come back one after the other when the cluster has been down.
bool is_aftermath(const Incident& incident, Wall time) {
    return std::ranges::any_of(incident.faults, [&](const NodeFault& fault) {
        return fault.is_of_cluster() && fault.begin <= time && time - *fault.end < same_within;
    });
}

void add_network_fault(std::vector<Incident>& all, const NodeFault& fault) {
    const auto is_same_part = [&](const NodeFault& earlier) {
        return earlier.part == fault.part && earlier.end &&
               fault.begin - *earlier.end < same_within;
    };
    auto place = std::ranges::find_if(all, [&](const Incident& one) {
        if (one.end && fault.begin - *one.end >= same_within) return false;
        return std::chrono::abs(fault.begin - one.begin) < named_within ||
               is_aftermath(one, fault.begin) || std::ranges::any_of(one.faults, is_same_part);
    });
    if (place == all.end())
        place = all.insert(std::ranges::upper_bound(all, fault.begin, {}, &Incident::begin),
                           {.begin = fault.begin, .end = fault.begin});
    add_fault(*place, fault);
}

/// The later one is no worse, and hits no other node.
bool is_relapse(const Incident& earlier, const Incident& later) {
    if (!earlier.end || later.begin - *earlier.end >= same_within) return false;
    if (is_aftermath(earlier, later.begin)) return true;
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
    Wall end{};
    for (const Incident& episode : episodes_of(faults_of(events))) {
        if (ids.empty() && id_of(episode) != first) continue;
        if (!ids.empty() && episode.begin - end >= same_within) break;
        ids.insert(id_of(episode));
        end = episode.end.value_or(episode.begin);
    }
    return ids;
}

std::optional<Wall> time_in(const std::string& id) {
    if (id.size() != 15 || id[8] != '-') return std::nullopt;
    return parse_wall(fmt::format("{}-{}-{}T{}:{}:{}Z", id.substr(0, 4), id.substr(4, 2),
                                  id.substr(6, 2), id.substr(9, 2), id.substr(11, 2),
                                  id.substr(13)));
}

/// The one that began closest to that time, within a minute; or else the newest that went on then.
std::optional<Incident> incident_at(const std::vector<Incident>& all, Wall time) {
    const auto distance = [&](const Incident& one) { return std::chrono::abs(one.begin - time); };
    const auto closest = std::ranges::min_element(all, {}, distance);
    if (closest != all.end() && distance(*closest) < same_within) return *closest;
    const auto around = std::find_if(all.rbegin(), all.rend(), [&](const Incident& one) {
        return one.begin <= time && time <= one.end.value_or(time);
    });
    return around == all.rend() ? std::nullopt : std::optional(*around);
}

/// An incident that may still explain a downtime. Downtimes come in the order of their beginnings.
struct Candidate {
    Incident* incident;
    std::span<const NodeFault> faults;  ///< without the first ones, if those have ended
};
using Candidates = std::multimap<Wall, Candidate>;  ///< by their beginnings

/// A downtime begins with the last heartbeat, so before its node's fault.
Wall latest_cause(const Downtime& downtime) {
    return downtime.end.value_or(downtime.begin + same_within);
}

bool has_ended_before(const NodeFault& fault, const Downtime& downtime) {
    return fault.end && *fault.end < downtime.begin;
}

bool explains(const Candidate& candidate, const Downtime& downtime) {
    for (const NodeFault& fault : candidate.faults) {
        if (fault.begin > latest_cause(downtime)) break;
        if (has_ended_before(fault, downtime)) continue;
        const bool is_mild = fault.verdict == word(Verdict::degraded) &&
                             downtime.cause != "storage" && downtime.cause != "network";
        const bool is_there = fault.is_of_cluster()
                                  ? downtime.begin > fault.begin - same_within
                                  : fault.node == downtime.node || fault.node.empty();
        if (is_there && fault.latest != "rejoined" && !is_mild) return true;
    }
    if (!candidate.incident->faults.empty()) return false;
    const Downtime& last = candidate.incident->downtimes.back();
    const bool is_again = last.vm == downtime.vm && last.end;
    return downtime.cause != "node" &&
           downtime.begin - (is_again ? *last.end : last.begin) < same_within;
}

/// The earliest incident that the downtime belongs to. Drops what no later downtime can belong to.
Incident* incident_for(const Downtime& downtime, Candidates& candidates) {
    using std::chrono::floor, std::chrono::seconds;
    const auto last = candidates.upper_bound(latest_cause(downtime) + 1s);
    for (auto one = candidates.begin(); one != last;) {
        auto& [incident, faults] = one->second;
        while (!faults.empty() && has_ended_before(faults.front(), downtime))
            faults = faults.subspan(1);
        if (explains(one->second, downtime) ||
            floor<seconds>(incident->begin) == floor<seconds>(downtime.begin))
            return incident;
        const bool is_over = incident->end && downtime.begin - *incident->end >= same_within;
        one = is_over ? candidates.erase(one) : std::next(one);
    }
    return nullptr;
}

/// A downtime that no node's fault explains is an incident of its own.
std::vector<Incident> with_downtimes(std::vector<Incident> of_nodes,
                                     const std::vector<Downtime>& downtimes) {
    Candidates candidates;
    for (Incident& one : of_nodes) candidates.emplace(one.begin, Candidate{&one, one.faults});
    std::deque<Incident> of_vms;
    for (const Downtime& downtime : downtimes) {
        if (is_planned(downtime.cause)) continue;
        Incident* found = incident_for(downtime, candidates);
        if (found == nullptr) {
            of_vms.push_back({.begin = downtime.begin, .end = downtime.begin, .worst = "failed"});
            found = &of_vms.back();
            candidates.emplace(downtime.begin, Candidate{found, {}});
        }
        if (!downtime.node.empty()) add_once(found->nodes, downtime.node);
        if (found->end)
            found->end = downtime.end ? std::max(found->end, downtime.end) : std::nullopt;
        found->downtimes.push_back(downtime);
    }
    // No sort: `of_nodes` keeps the order of the events, also where the clock was set back.
    std::vector<Incident> all;
    for (Incident& one : of_nodes) {
        for (; !of_vms.empty() && of_vms.front().begin < one.begin; of_vms.pop_front())
            all.push_back(std::move(of_vms.front()));
        all.push_back(std::move(one));
    }
    std::ranges::move(of_vms, std::back_inserter(all));
    return all;
}

void count_events(const std::vector<Event>& events, std::vector<Incident>& incidents) {
    // The latest time so far ascends, also where the clock was set back.
    std::vector<Wall> latest;
    latest.reserve(events.size());
    for (const Event& event : events)
        latest.push_back(latest.empty() ? event.time : std::max(latest.back(), event.time));
    for (Incident& incident : incidents) {
        const auto first = std::ranges::lower_bound(latest, incident.begin - margin);
        const auto last = incident.end
                              ? std::upper_bound(first, latest.end(), *incident.end + margin)
                              : latest.end();
        incident.first = static_cast<std::size_t>(first - latest.begin());
        incident.events = static_cast<std::size_t>(last - first);
    }
}

}  // namespace

std::vector<Incident> incidents_of(std::vector<NodeFault> faults,
                                   const std::vector<Downtime>& downtimes,
                                   const std::vector<Event>& events) {
    std::vector<NodeFault> of_network;
    std::ranges::copy_if(faults, std::back_inserter(of_network), &NodeFault::is_of_network);
    std::erase_if(faults, [](const NodeFault& fault) { return fault.is_of_network(); });
    std::vector<Incident> all;
    for (Incident& episode : episodes_of(faults)) {
        if (!all.empty() &&
            (is_relapse(all.back(), episode) || id_of(all.back()) == id_of(episode))) {
            for (const NodeFault& fault : episode.faults) add_fault(all.back(), fault);
        } else {
            all.push_back(std::move(episode));
        }
    }
    std::erase_if(all, is_negligible);
    for (const NodeFault& fault : of_network) add_network_fault(all, fault);
    all = with_downtimes(std::move(all), downtimes);
    count_events(events, all);
    for (Incident& one : all) {
        if (!one.faults.empty())
            one.lossy_paths = lossy_paths_of(std::span(events).subspan(one.first, one.events));
    }
    return all;
}

std::optional<Incident> find_incident(const std::vector<Incident>& all,
                                      const std::vector<Event>& events, const std::string& id) {
    if (id.empty() && !all.empty()) return all.back();
    const std::set<std::string> chain = chained_ids(events, id);
    const Incident* worst = nullptr;
    for (const Incident& incident : all) {
        if (id_of(incident) == id) return incident;
        if (!chain.contains(id_of(incident))) continue;
        if (worst == nullptr || severity(incident.worst) > severity(worst->worst))
            worst = &incident;
    }
    if (worst != nullptr) return *worst;
    const std::optional<Wall> time = time_in(id);
    return time ? incident_at(all, *time) : std::nullopt;
}

std::string id_of(const Incident& incident) {
    std::string id;
    for (const char c : wall_phrase(incident.begin)) {
        if (c >= '0' && c <= '9') id += c;
        if (c == 'T') id += '-';
    }
    return id;
}

std::string to_json(const Incident& incident) {
    nlohmann::ordered_json json{{"id", id_of(incident)},    {"begin", wall_text(incident.begin)},
                                {"end", nullptr},           {"nodes", incident.nodes},
                                {"worst", incident.worst},  {"headline", headline(incident)},
                                {"events", incident.events}};
    for (const NodeFault& fault : incident.faults) {
        for (const auto& [vm, owner] : fault.new_owners)
            json["reassigned"].push_back({{"vm", vm}, {"from", fault.node}, {"to", owner}});
    }
    if (incident.end) json["end"] = wall_text(*incident.end);
    json["downtime"] = nlohmann::ordered_json::array();
    for (const Downtime& one : incident.downtimes) {
        json["downtime"].push_back({{"vm", one.vm},
                                    {"cause", one.cause},
                                    {"begin", wall_text(one.begin)},
                                    {"down_ms", nullptr},
                                    {"exact", one.is_exact}});
        if (one.end) json["downtime"].back()["down_ms"] = (*one.end - one.begin) / 1ms;
    }
    return json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

}  // namespace inquest::incidents
