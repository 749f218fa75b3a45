// An incident in one line: its cost, then a clause for each fault, the worst first.
#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/incidents/faults.hpp"
#include "heartbeat/incidents/incident.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace inquest::incidents {
namespace {

constexpr std::size_t clauses_max = 3;
constexpr std::size_t names_max = 4;
/// The ports of a switch that boots come up one after the other.
constexpr Duration end_spread = std::chrono::seconds(10);

/// One fault that hit one or more nodes, once or repeatedly.
struct Clause {
    NodeFault fault;
    std::set<std::string> nodes;
    Duration length{};
    std::size_t times = 1;
};

bool is_degraded(const NodeFault& fault) { return fault.verdict == word(Verdict::degraded); }

bool is_blip(const NodeFault& fault) {
    return is_degraded(fault) && fault.end && *fault.end - fault.begin < blip_max;
}

bool is_alike(const NodeFault& one, const NodeFault& other) {
    if (one.part != other.part) return false;
    if (!one.part.empty() && (one.latest != other.latest || one.reason != other.reason))
        return false;
    return one.verdict == other.verdict && one.end.has_value() == other.end.has_value() &&
           !one.is_fenced && !other.is_fenced && one.new_owners == other.new_owners &&
           (is_degraded(one) ? one.dead_paths == other.dead_paths : one.latest == other.latest);
}

/// The clause of the cluster's outage names that node as off.
bool is_told_with_cluster(const NodeFault& fault, const std::vector<NodeFault>& all) {
    if (fault.verdict != word(Verdict::suspect) || !fault.end) return false;
    return std::ranges::any_of(all, [&](const NodeFault& outage) {
        return std::ranges::count(outage.nodes_off, fault.node, &Silence::peer) > 0 &&
               outage.begin <= fault.begin && *fault.end < *outage.end + end_spread;
    });
}

std::vector<Clause> by_time(const std::vector<NodeFault>& faults) {
    const bool has_only_blips = std::all_of(faults.begin(), faults.end(), is_blip);
    std::vector<Clause> all;
    std::size_t old = 0;  // so many clauses began too early for a fault that has ended
    for (const NodeFault& fault : faults) {
        if ((is_blip(fault) && !has_only_blips) || is_told_with_cluster(fault, faults)) continue;
        while (old < all.size() && fault.begin - all[old].fault.begin >= blip_max) ++old;
        const auto from = all.begin() + static_cast<std::ptrdiff_t>(fault.end ? old : 0);
        const auto same = std::find_if(from, all.end(), [&](const Clause& clause) {
            const NodeFault& first = clause.fault;
            if (fault.end && fault.begin - first.begin >= blip_max) return false;
            return is_alike(first, fault) && !clause.nodes.contains(fault.node) &&
                   (!fault.end || std::chrono::abs(*fault.end - *first.end) < end_spread);
        });
        Clause& clause = same != all.end() ? *same : all.emplace_back(Clause{.fault = fault});
        clause.nodes.insert(fault.node);
        if (fault.end) clause.length = std::max(clause.length, *fault.end - clause.fault.begin);
    }
    return all;
}

std::vector<Clause> without_repeats(const std::vector<Clause>& clauses) {
    std::vector<Clause> all;
    for (const Clause& clause : clauses) {
        const auto same = std::find_if(all.begin(), all.end(), [&](const Clause& earlier) {
            return earlier.nodes == clause.nodes && is_alike(earlier.fault, clause.fault);
        });
        if (same == all.end()) {
            all.push_back(clause);
        } else {
            ++same->times;
            same->length += clause.length;
        }
    }
    return all;
}

std::string names_or_count(const std::set<std::string>& names, const char* plural) {
    if (names.size() > names_max) return fmt::format("{} {}", names.size(), plural);
    return listing(std::vector(names.begin(), names.end()));
}

std::string cause_text(const NodeFault& fault) {
    if (is_degraded(fault) && !fault.dead_paths.empty())
        return ": no heartbeats on " + names_or_count(fault.dead_paths, "paths");
    const bool has_cause = severity(fault.verdict) <= severity(word(Verdict::partitioned));
    return has_cause && !fault.reason.empty() ? ": " + fault.reason : "";
}

std::string failover_text(const NodeFault& fault) {
    std::map<std::string, std::set<std::string>> by_node;
    for (const auto& [vm, node] : fault.new_owners) by_node[node].insert(vm);
    if (by_node.size() > names_max)
        return fmt::format("; {} VMs were reassigned to {} nodes", fault.new_owners.size(),
                           by_node.size());
    std::string text;
    for (const auto& [node, vms] : by_node) {
        const std::string names = names_or_count(vms, "VMs");
        text += text.empty() ? fmt::format("; {} {} reassigned to {}", names,
                                           vms.size() == 1 ? "was" : "were", node)
                             : fmt::format(", {} to {}", names, node);
    }
    return text;
}

std::string fencing_text(const NodeFault& fault) {
    return fault.fenced_by.empty() ? "fenced"
                                   : "fenced by " + names_or_count(fault.fenced_by, "devices");
}

std::string open_text(const Clause& clause) {
    const NodeFault& fault = clause.fault;
    if (fault.latest == word(Verdict::fenced))
        return (fault.verdict == fault.latest ? "is " : "was lost, and is ") + fencing_text(fault);
    return (clause.nodes.size() == 1 ? "is " : "are ") + fault.latest + cause_text(fault);
}

std::string length_text(const Clause& clause) {
    const NodeFault& fault = clause.fault;
    const bool is_bound = fault.is_of_cluster() || (fault.is_of_network() && !fault.reason.empty());
    const std::string length = (is_bound ? "up to " : "") + format_duration(clause.length);
    return clause.times == 1 ? " for " + length
                             : fmt::format(" {} times, for {} in all", clause.times, length);
}

std::string part_text(const Clause& clause) {
    const NodeFault& fault = clause.fault;
    if (!fault.end) return fault.part + " is " + fault.latest;
    return fault.part + " was " + fault.latest + length_text(clause) +
           (fault.reason.empty() ? "" : ": " + fault.reason);
}

std::string ended_text(const Clause& clause, std::size_t clause_count) {
    const NodeFault& fault = clause.fault;
    if (fault.latest == "rejoined")
        return "had failed, and has rejoined; the other nodes know the downtime";
    const bool is_one = clause.nodes.size() == 1;
    const std::string was = is_one ? "was " : "were ";
    const bool only_fenced = fault.verdict == word(Verdict::fenced);
    std::string text = was + (only_fenced ? fencing_text(fault) : fault.verdict);
    text += length_text(clause);
    if (fault.is_fenced && !only_fenced) text += " and " + fencing_text(fault);
    const std::string cause = cause_text(fault);
    if (fault.latest == "removed") return text + ", and " + was + "removed" + cause;
    if (!cause.empty() || clause_count > 1 || fault.latest == word(Verdict::left))
        return text + cause;
    return text + (is_one ? ", and has recovered" : ", and have recovered");
}

}  // namespace

std::string headline(const Incident& incident) {
    std::vector<Clause> clauses = without_repeats(by_time(incident.faults));
    // What goes on comes first.
    std::stable_sort(clauses.begin(), clauses.end(), [](const Clause& a, const Clause& b) {
        if (a.fault.end.has_value() != b.fault.end.has_value()) return !a.fault.end;
        if (a.fault.is_of_cluster() != b.fault.is_of_cluster()) return a.fault.is_of_cluster();
        return severity(a.fault.verdict) > severity(b.fault.verdict);
    });
    std::vector<std::string> parts;
    for (const Clause& clause : clauses) {
        if (parts.size() == clauses_max) {
            parts.push_back(fmt::format("and {} more", clauses.size() - clauses_max));
            break;
        }
        if (!clause.fault.part.empty()) {
            parts.push_back(part_text(clause));
            continue;
        }
        parts.push_back(
            names_or_count(clause.nodes, "nodes") + " " +
            (clause.fault.end ? ended_text(clause, clauses.size()) : open_text(clause)) +
            failover_text(clause.fault));
    }
    // Each of its faults is too short for a clause, but somebody has to replace that cable.
    if (!incident.lossy_paths.empty())
        parts.push_back(names_or_count(incident.lossy_paths, "paths") + " kept losing heartbeats");
    if (incident.downtimes.empty()) return join(parts, "; ");
    if (const Downtime& first = incident.downtimes.front(); parts.empty()) {
        const bool is_one_vm = std::ranges::all_of(
            incident.downtimes, [&](const Downtime& one) { return one.vm == first.vm; });
        parts.push_back(fmt::format(
            "{}{}{}", is_one_vm ? "" : first.vm + " was first: ", cause_phrase(first.cause),
            first.node.empty() ? "" : " (" + first.node + ")"));
    }
    parts.insert(parts.begin(), cost_text(incident.downtimes));
    return join(parts, "; ");
}

}  // namespace inquest::incidents
