#include "heartbeat/incidents/faults.hpp"

#include "heartbeat/core/detector/path_state.hpp"
#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/core/node/transition.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace inquest::incidents {
namespace {

constexpr Duration settling_max = std::chrono::seconds(10);

/// A path that has recovered so often within one incident loses heartbeats.
constexpr int lossy_recoveries_min = 5;

/// "lan-a (sw-a)".
std::string path_label(const Event& event) {
    const std::string_view fate = fact(event.facts, "fate");
    return fate.empty() || fate == event.path ? event.path
                                              : fmt::format("{} ({})", event.path, fate);
}

class FaultReader {
 public:
    void take(const Event& event) {
        if (event.kind == word(Transition::Kind::verdict)) take_verdict(event);
        if (event.kind == word(Transition::Kind::path)) take_path(event);
        const EntryFact entry = accepted_entry(event);
        if (entry == EntryFact::other) return;
        const std::string node = fact_of(event, "node");
        if (entry == EntryFact::fence_result && fact(event.facts, "result") == "done")
            take_fencing(node, fact(event.facts, "device"));
        if (entry == EntryFact::self_fenced) take_fencing(node, "its watchdog");
        if (entry == EntryFact::incarnation_begun && node == event.observer) take_own_return(event);
        if (entry == EntryFact::removed) close_and_forget(node, "removed", event.time);
        take_ownership(entry, event, node);
    }

    std::vector<NodeFault> all() && {
        for (const auto& [node, index] : open_) {
            // A fault that goes on names only the paths that are still down.
            faults_[index].dead_paths.clear();
            for (const auto& [path, outage] : outages_[node])
                faults_[index].dead_paths.insert(outage.label);
        }
        return std::move(faults_);
    }

 private:
    struct Outage {
        std::string label;
        Wall begin;
    };

    NodeFault* open_fault(const std::string& node) {
        const auto found = open_.find(node);
        return found == open_.end() ? nullptr : &faults_[found->second];
    }

    void close(const std::string& node, const std::string& verdict, Wall time) {
        NodeFault* const fault = open_fault(node);
        if (fault == nullptr) return;
        for (const auto& [path, outage] : outages_[node]) note_outage(*fault, outage, time);
        fault->latest = verdict;
        fault->end = time;
        // The peers of a node that starts hear it one after the other.
        const bool has_settled =
            verdict == word(Verdict::alive) && time - fault->begin < settling_max;
        if (starting_.erase(node) > 0 && has_settled)
            fault->end = std::min(time, fault->begin + blip_max / 2);
        open_.erase(node);
    }

    /// A path that is removed or switched off never becomes fresh, so its outage ends here.
    void close_and_forget(const std::string& node, const std::string& verdict, Wall time) {
        close(node, verdict, time);
        outages_.erase(node);
    }

    /// A node that dies loses its other paths a moment before the verdict. Those do not count.
    static void note_outage(NodeFault& fault, const Outage& outage, Wall end) {
        if (end - std::max(outage.begin, fault.begin) >= blip_max / 2)
            fault.dead_paths.insert(outage.label);
    }

    void take_verdict(const Event& event) {
        if (event.to == word(Verdict::unknown)) return;
        if (event.to == word(Verdict::alive))
            return close_and_forget(event.peer, event.to, event.time);
        if (severity(event.to) == 0) return close(event.peer, event.to, event.time);
        const std::string_view degraded = word(Verdict::degraded);
        if (const NodeFault* known = open_fault(event.peer);
            known != nullptr && (known->verdict == degraded) != (event.to == degraded))
            close(event.peer, event.to, event.time);
        const auto [place, is_new] = open_.try_emplace(event.peer, faults_.size());
        if (is_new) faults_.push_back({.node = event.peer, .begin = event.time});
        if (is_new && event.to == degraded &&
            (event.from == word(Verdict::left) ||
             severity(event.from) >= severity(word(Verdict::fenced))))
            starting_.insert(event.peer);
        NodeFault& fault = faults_[place->second];
        fault.latest = event.to;
        fault.is_fenced = fault.is_fenced || event.to == word(Verdict::fenced);
        if (severity(event.to) <= severity(fault.verdict)) return;
        fault.verdict = event.to;
        fault.reason = event.reason;
    }

    /// A verdict's reason describes only its first moment, when the heartbeats were merely late.
    void take_path(const Event& event) {
        auto& outages = outages_[event.peer];
        if (event.to == word(PathState::silent) || fact(event.facts, "link") == "down") {
            outages.try_emplace(event.path, Outage{path_label(event), event.time});
        } else if (event.to == word(PathState::fresh) && outages.contains(event.path)) {
            if (NodeFault* fault = open_fault(event.peer))
                note_outage(*fault, outages.at(event.path), event.time);
            outages.erase(event.path);
        }
    }

    /// No entry assigns a VM that a co-owner inherits from a fenced node.
    void take_fencing(const std::string& node, std::string_view means) {
        if (NodeFault* fault = open_fault(node)) fault->fenced_by.emplace(means);
        std::erase_if(handovers_, [&](const auto& one) {
            if (owners_[one.first] == node) assign(one.first, one.second);
            return one.second == node || one.second == owners_[one.first];
        });
    }

    /// A node learns of its own failure only from the ledger, after its next boot.
    void take_own_return(const Event& event) {
        if (fact(event.facts, "was") != "condemned") return;
        faults_.push_back({.node = event.observer,
                           .verdict = std::string(word(Verdict::fenced)),
                           .latest = "rejoined",
                           .begin = event.time,
                           .end = event.time});
    }

    void take_ownership(EntryFact entry, const Event& event, const std::string& node) {
        const std::string vm = fact_of(event, "vm");
        if (entry == EntryFact::vm_assigned) {
            handovers_.erase(vm);
            assign(vm, node);
        } else if (entry == EntryFact::vm_migrating) {
            owners_[vm] = node;
            handovers_[vm] = fact_of(event, "to");
        } else if (entry == EntryFact::vm_migrated) {
            handovers_.erase(vm);
            owners_[vm] = fact_of(event, "to");
        } else if (entry == EntryFact::vm_recalled) {
            handovers_.erase(vm);
        } else if (entry == EntryFact::vm_guarded) {
            owners_[vm] = node;
        } else if (entry == EntryFact::vm_released) {
            owners_[vm].clear();
        } else if (entry == EntryFact::vm_target_set && fact(event.facts, "wanted") == "running") {
            owners_.try_emplace(vm);
        } else if (entry == EntryFact::vm_renamed) {
            if (auto old = owners_.extract(fact_of(event, "old_name"))) owners_[vm] = old.mapped();
        }
    }

    /// A VM whose owner is older than the events, and that nobody has released or started, can only
    /// come from a node that has failed.
    void assign(const std::string& vm, const std::string& node) {
        const auto owner = owners_.find(vm);
        NodeFault* source = nullptr;
        for (const auto& [name, index] : open_) {
            NodeFault& fault = faults_[index];
            if (severity(fault.verdict) < severity(word(Verdict::hung))) continue;
            if (owner != owners_.end() && owner->second != name) continue;
            if (source == nullptr || fault.begin > source->begin) source = &fault;
        }
        if (source != nullptr) source->new_owners[vm] = node;
        owners_[vm] = node;
    }

    std::vector<NodeFault> faults_;
    std::set<std::string> starting_;
    std::map<std::string, std::size_t> open_;                       ///< by node
    std::map<std::string, std::map<std::string, Outage>> outages_;  ///< by node and path
    std::map<std::string, std::string> owners_;                     ///< by VM; empty: it has none
    std::map<std::string, std::string> handovers_;                  ///< the co-owners, by VM
};

}  // namespace

std::ptrdiff_t severity(std::string_view verdict) {
    constexpr std::array order{Verdict::degraded, Verdict::partitioned, Verdict::suspect,
                               Verdict::isolated, Verdict::hung,        Verdict::held,
                               Verdict::fenced,   Verdict::lost};
    const auto found = std::find_if(order.begin(), order.end(),
                                    [&](Verdict known) { return word(known) == verdict; });
    return found == order.end() ? 0 : found - order.begin() + 1;
}

std::set<std::string> lossy_paths_of(std::span<const Event> events) {
    std::map<std::pair<std::string, std::string>, int> recoveries;
    std::map<std::string, std::string> labels;
    for (const Event& event : events) {
        if (event.kind == "path-health" && event.to == "warning" &&
            fact(event.facts, "cause") == "loss")
            labels.try_emplace(event.path, event.path);
        const bool has_recovered = event.kind == word(Transition::Kind::path) &&
                                   event.to == word(PathState::fresh) &&
                                   event.from == word(PathState::late);
        if (has_recovered && ++recoveries[{event.peer, event.path}] == lossy_recoveries_min)
            labels[event.path] = path_label(event);
    }
    std::set<std::string> paths;
    for (const auto& [path, label] : labels) paths.insert(label);
    return paths;
}

std::vector<NodeFault> faults_of(std::span<const Event> events) {
    FaultReader reader;
    for (const Event& event : events) reader.take(event);
    return std::move(reader).all();
}

}  // namespace inquest::incidents
