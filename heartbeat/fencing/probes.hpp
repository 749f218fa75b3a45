// Decides when this node probes its fence devices, so that a broken device is found before fencing
// needs it. A probe only asks for the status. The caller runs what due() returns, and passes each
// result to take().
#pragma once

#include "heartbeat/agreement/fencing.hpp"
#include "heartbeat/base/random.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::fencing {

/// One device for one node, as seen from here.
struct Fenceability {
    FenceDevice device;
    MemberId target;
    std::string node;           ///< the target's name
    std::optional<bool> ready;  ///< nothing: it was not asked yet
    std::string why;            ///< what was seen
    Instant seen{};             ///< when that was
    Instant since{};            ///< since when it is so
    Instant due{};              ///< when it is asked next
    std::string gap{};          ///< why its cut would free no VM, however well it answers
    bool asked = false;         ///< and has not answered yet
};

class Probes {
 public:
    Probes(MemberId self, std::uint64_t seed) : self_(self), random_(seed) {}

    /// Adopts the plans and devices of the state. A device that is unchanged keeps its result.
    void follow(const ClusterState& state, Instant now);
    /// The probes to run now. The caller answers each with take().
    std::vector<agreement::PowerQuery> due(Instant now);
    Instant next_deadline() const;
    /// Returns the new result, whose `since` is `now` if the readiness has changed. Returns nothing
    /// if the device has left the plans.
    std::optional<Fenceability> take(const std::string& device, MemberId target, bool answers,
                                     const std::string& reply, Instant now);
    const std::vector<Fenceability>& all() const { return all_; }

 private:
    MemberId self_;
    Random random_;
    std::vector<Fenceability> all_;
};

/// The power state in the answer to a probe.
agreement::Power power_of(bool answers, const std::string& reply);

}  // namespace inquest::fencing
