// Would fencing work? Joins this node's probe results with those that other members report, and
// derives for each node whether its fencing plan would succeed. The caller passes each report to
// take() and each new state to update_from(), and calls judge() for the changes.
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/fence_readiness.hpp"
#include "heartbeat/fencing/probes.hpp"
#include "heartbeat/wire/bus/fence_device_report.hpp"

#include <map>
#include <string>
#include <vector>

namespace inquest::fencing {

class FenceView {
 public:
    /// Another member's probe result of one device for one target.
    struct RemoteProbe {
        MemberId by;
        MemberId target;
        std::string device;
        bool ready = false;
        std::string why;
        Instant seen{};   ///< by this node's clock
        Instant since{};  ///< since when it is so
        wire::PowerReply power = wire::PowerReply::none;
    };

    /// A change of a node's readiness.
    struct Change {
        std::string node;
        FenceReadiness from = FenceReadiness::unknown;
        FenceReadiness to = FenceReadiness::unknown;
        std::string why;  ///< the errors of its devices; empty: none
    };

    /// Ignores a report about a device that the plans do not assign to that member.
    void take(MemberId by, const wire::FenceDeviceReport& report, const ClusterState& state,
              Instant now);
    /// Adopts the state's plans, and drops the results that they no longer cover.
    void update_from(const ClusterState& state);

    const std::vector<RemoteProbe>& remote_probes() const { return remote_probes_; }
    FenceReadiness readiness(MemberId member) const;

    /// Returns the changes since the last call; a readiness that is not known yet is no change.
    /// `only` restricts it to one member.
    std::vector<Change> judge(const ClusterState& state, const std::vector<Fenceability>& own,
                              Instant now, MemberId only = no_member_id);

 private:
    std::vector<RemoteProbe> remote_probes_;
    std::map<MemberId, FenceReadiness> readiness_;  ///< of members that have a plan
    std::map<MemberId, FenceReadiness> reported_;   ///< as last returned by judge()
};

}  // namespace inquest::fencing
