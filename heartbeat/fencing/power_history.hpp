// Tells whether the power state in a probe's result still holds. Only for display: a result can be
// many minutes old, and its node may have been fenced, booted or unfenced since.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/wire/bus/power_reply.hpp"

#include <map>
#include <string>
#include <vector>

namespace inquest::fencing {

class PowerHistory {
 public:
    /// Call it at each change of the state.
    void update_from(const ClusterState& state, Instant now);
    /// Takes a probe's result, from any member.
    void take(MemberId target, const std::string& device, wire::PowerReply reply, Instant seen);
    bool is_outdated(MemberId target, const std::string& device, wire::PowerReply reply,
                     Instant seen) const;

 private:
    /// The latest evidence of each state.
    struct Evidence {
        Instant on{};
        Instant off{};
    };
    struct Target {
        Incarnation incarnation;
        bool is_powered_off = false;
        Evidence agreed{};
        std::map<std::string, Evidence> devices{};
        std::vector<OpenUnfencing> unfencings{};
    };

    std::map<MemberId, Target> targets_;
};

}  // namespace inquest::fencing
