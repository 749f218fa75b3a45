// Looks for the proof that a removed machine has stopped (core/cluster/removed_machine_rules.hpp):
// the end of its self-fencing wait, or an "off" from all its power devices. It switches nothing.
#pragma once

#include "heartbeat/fencing/steps.hpp"

#include <map>

namespace inquest::fencing {

class RemovedMachines {
 public:
    explicit RemovedMachines(MemberId self) : self_(self) {}

    void step(const Context& context, StepWriter& out);
    void take(const CommandResult& result);
    Instant next_deadline() const { return next_; }

 private:
    struct Watch {
        Instant condemned{};  ///< when this node learnt of the commit
        Instant next_query{};
        Instant next_request{};
        std::vector<CommandId> queries{};
        std::size_t devices_off = 0;  ///< in the last round of queries
    };

    void look_for_proof(const RemovedMachine& machine, Watch& watch, Instant now,
                        StepWriter& out) const;

    MemberId self_;
    std::map<std::uint64_t, Watch> watches_;  ///< by the index of the condemnation
    Instant next_ = never;
};

}  // namespace inquest::fencing
