// The coordinator's check of each power-off against the heartbeats
// (core/cluster/power_off_rules.hpp).
//
// The waits run on this node's own clock. They start again on a new coordinator, and whenever this
// node has not watched the heartbeats.
#pragma once

#include "heartbeat/agreement/step.hpp"

#include <cstdint>
#include <map>
#include <optional>

namespace inquest::agreement {

class PowerOffChecks {
 public:
    /// Proposes the checks that are due.
    void poll(Step& step);
    Instant next_deadline() const { return next_; }

 private:
    struct Clocks {
        std::uint64_t power_index = 0;
        Instant since{};  ///< when this node learnt of that entry
        Instant silent_since{};
    };

    std::optional<PowerOffChecked> due(const Replica& replica, const AgreedMember& member,
                                       Clocks& clocks);

    std::map<std::uint64_t, Clocks> clocks_;  ///< by the index of the condemnation
    Instant polled_{};
    Instant next_ = never;
};

}  // namespace inquest::agreement
