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

/// The text before and after `words`.
std::optional<std::pair<std::string, std::string>> split_at(const std::string& text,
                                                            std::string_view words) {
    const std::size_t place = text.find(words);
    if (place == std::string::npos) return std::nullopt;
    return std::pair(text.substr(0, place), text.substr(place + words.size()));
}

class FaultReader {
 public:
    void take(const Event& event) {
        if (event.kind == word(Transition::Kind::verdict)) take_verdict(event);
        if (event.kind == word(Transition::Kind::path)) take_path(event);
        if (event.kind != word(Transition::Kind::agreed) || event.to != "accepted") return;
        take_fencing(event);
        take_own_return(event);
        take_ownership(event.reason);
        constexpr std::string_view removed = "removed ";
        if (event.reason.starts_with(removed))
            close_and_forget(event.reason.substr(removed.size()), "removed", event.time);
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
        reboot_reason::Wall begin;
    };

    NodeFault* open_fault(const std::string& node) {
        const auto found = open_.find(node);
        return found == open_.end() ? nullptr : &faults_[found->second];
    }

    void close(const std::string& node, const std::string& verdict, reboot_reason::Wall time) {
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
    void close_and_forget(const std::string& node, const std::string& verdict,
                          reboot_reason::Wall time) {
        close(node, verdict, time);
        outages_.erase(node);
    }

    /// A node that dies loses its other paths a moment before the verdict. Those do not count.
    static void note_outage(NodeFault& fault, const Outage& outage, reboot_reason::Wall end) {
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
        // A blind path names the link that is down: "eth0: no carrier".
        const bool is_link_down =
            event.to == word(PathState::blind) && event.reason.find(": ") != std::string::npos;
        if (event.to == word(PathState::silent) || is_link_down) {
            const std::string_view fate = fact(event.facts, "fate");
            const std::string label = fate.empty() || fate == event.path
                                          ? event.path
                                          : fmt::format("{} ({})", event.path, fate);
            outages.try_emplace(event.path, Outage{label, event.time});
        } else if (event.to == word(PathState::fresh) && outages.contains(event.path)) {
            if (NodeFault* fault = open_fault(event.peer))
                note_outage(*fault, outages.at(event.path), event.time);
            outages.erase(event.path);
        }
    }

    void take_fencing(const Event& event) {
        const auto note = [this](std::string_view node, std::string_view means) {
            if (NodeFault* fault = open_fault(std::string(node))) fault->fenced_by.emplace(means);
            std::erase_if(handovers_, [&](const auto& one) {
                if (owners_[one.first] == node) assign(one.first, one.second);
                return one.second == node || one.second == owners_[one.first];
            });
        };
        if (fact(event.facts, "result") == "done")
            note(fact(event.facts, "fenced"), fact(event.facts, "device"));
        if (const auto parts = split_at(event.reason, " has self-fenced"))
            note(parts->first, "its watchdog");
    }

    /// A node learns of its own failure only from the ledger, after its next boot.
    void take_own_return(const Event& event) {
        if (!event.reason.starts_with(event.observer + " began incarnation ") ||
            !event.reason.ends_with("the condemned one has ended"))
            return;
        faults_.push_back({.node = event.observer,
                           .verdict = std::string(word(Verdict::fenced)),
                           .latest = "rejoined",
                           .begin = event.time,
                           .end = event.time});
    }

    /// No entry assigns a VM that a co-owner inherits from a fenced node.
    void take_handover(const std::string& sentence) {
        const auto offer = split_at(sentence, " is migrating from ");
        if (const auto nodes = offer ? split_at(offer->second, " to ") : std::nullopt) {
            owners_[offer->first] = nodes->first;
            handovers_[offer->first] = nodes->second.substr(0, nodes->second.find(':'));
        }
        for (const char* end : {" migrated from ", " has not left ", " belongs to "}) {
            if (const auto parts = split_at(sentence, end)) handovers_.erase(parts->first);
        }
    }

    /// Reads the sentences of core/cluster/entry_sentence.cpp; stored events have no other form.
    void take_ownership(const std::string& sentence) {
        take_handover(sentence);
        if (const auto given = split_at(sentence, " belongs to "))
            assign(given->first, given->second.substr(0, given->second.find(',')));
        else if (const auto guarded = split_at(sentence, " is now guarded, running on "))
            owners_[guarded->first] = guarded->second;
        else if (const auto moved = split_at(sentence, " migrated from "))
            owners_[moved->first] = moved->second.substr(moved->second.rfind(' ') + 1);
        else if (const auto released = split_at(sentence, " has released "))
            owners_[released->second.substr(0, released->second.find(": "))] = "";
        else if (const auto started = split_at(sentence, " is requested to run"))
            owners_.try_emplace(started->first, "");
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

std::vector<NodeFault> faults_of(std::span<const Event> events) {
    FaultReader reader;
    for (const Event& event : events) reader.take(event);
    return std::move(reader).all();
}

}  // namespace inquest::incidents
