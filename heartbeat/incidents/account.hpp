// What the cluster's history says has happened, and so the same on every node.
//
// Nobody measures while the cluster has no quorum. The nodes' notes about themselves date such a
// gap afterwards, and the last sign of life of each VM that has stopped in it.
#pragma once

#include "heartbeat/incidents/incident.hpp"
#include "heartbeat/incidents/vm_history.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::incidents {

/// A node was off, or had no quorum.
struct Absence {
    HistoryNote first;
    HistoryNote last;  ///< another one if it was isolated, and then went off
    std::optional<Wall> end{};
};

class Account {
 public:
    /// Each VM's states in the order of time. The last one has its newest name.
    using VmStates = std::map<std::uint64_t, std::vector<VmMark>>;

    Account(const VmHistory& history, Wall now);

    const VmStates& vm_states() const { return states_; }
    /// Sorted by their begins, with the planned ones.
    std::vector<Downtime> downtimes() const;
    /// Those that last beyond `since`, oldest first. This node's events supply the time before the
    /// history had notes, and the present while the node is cut off.
    std::vector<Incident> incidents(const std::vector<Event>& own, Wall since = {}) const;
    /// The node's last absence that touches that period.
    std::optional<Absence> absence(const std::string& node, Wall begin, Wall end) const;

 private:
    struct Gap {
        Wall noted;  ///< the next coordinator has been away since then
        Wall begin;  ///< the last node has stopped measuring
        Wall end;
        std::set<std::string> members;
    };

    void take_note(const HistoryNote& note, Wall written);
    void take_verdict(const HistoryNote& note);
    void take_state(VmMark mark, Wall written);
    std::optional<Wall> halt_of(std::uint64_t vm, Wall begin, Wall end) const;
    void date_in_gap(VmMark& down, Wall earliest, Wall latest) const;
    void date_in_gap(Event& verdict, Wall unknown_since) const;
    const Gap* gap_at(Wall time) const;
    std::string place_at(std::uint64_t vm, Wall time) const;
    std::optional<NodeFault> fault_of(const Gap& gap) const;

    Wall now_;
    std::optional<Wall> origin_;  ///< of the notes on nodes
    VmStates states_;
    std::vector<Event> verdicts_;          ///< with the fencings and removals
    std::map<std::string, Wall> members_;  ///< with the time of their last verdict
    std::map<std::string, std::vector<NodeFault>> parts_;
    std::map<std::string, std::vector<Absence>> absences_;
    std::map<std::uint64_t, std::map<Wall, std::string>> places_;
    std::map<std::uint64_t, std::set<Wall>> last_seen_;
    std::vector<Gap> gaps_;
};

}  // namespace inquest::incidents
