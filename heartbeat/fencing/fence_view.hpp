// Would fencing work, as far as all members know? What this node sees of its devices, and what the
// others tell of theirs, as one table; and of each node whether its plan would switch it off.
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
    /// One device for one node, as another member has told of it.
    struct RemoteProbe {
        MemberId by;
        MemberId target;
        std::string device;
        bool ready = false;
        std::string why;
        Instant seen{};   ///< by this node's clock
        Instant since{};  ///< since when it is so
    };

    /// What is worth a person's attention.
    struct Change {
        std::string node;
        FenceReadiness from = FenceReadiness::unknown;
        FenceReadiness to = FenceReadiness::unknown;
        std::string why;  ///< what the devices said that would not do; empty: all is well
    };

    /// Of a device that the plans do not have that member ask nothing is kept.
    void take(MemberId by, const wire::FenceDeviceReport& report, const ClusterState& state,
              Instant now);
    /// By these plans from now on.
    void follow(const ClusterState& state);

    const std::vector<RemoteProbe>& remote_probes() const { return remote_probes_; }
    FenceReadiness readiness(MemberId member) const;

    /// What has changed since the last time. That something is not known yet is no news.
    /// `only`: the one member to be judged.
    std::vector<Change> judge(const ClusterState& state, const std::vector<Fenceability>& own,
                              Instant now, MemberId only = nobody);

 private:
    std::vector<RemoteProbe> remote_probes_;
    std::map<MemberId, FenceReadiness> readiness_;  ///< of members that have a plan
    std::map<MemberId, FenceReadiness> reported_;   ///< as told last
};

}  // namespace inquest::fencing
