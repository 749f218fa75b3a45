// Decides when this node probes its fence devices, so that a broken device is found before fencing
// needs it. A probe only asks for the status. The caller runs what due() returns, and passes each
// result to take(), and each successful probe of another member to take_peer_success().
//
// A working device gets about two probes a minute for each target, whatever the cluster's size. If
// more than two members may run it, they take turns: each success restarts every member's timer,
// and the next member has the shortest. So the others stand in for one that is down or fails. A
// member whose own probe has failed retries every minute, and does not wait for its turn.
#pragma once

#include "heartbeat/agreement/fencing.hpp"
#include "heartbeat/base/random.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/wire/bus/power_reply.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::fencing {

/// An older result no longer counts for a node's readiness.
inline constexpr Duration probe_lifetime = std::chrono::minutes(5);

/// One device for one node, as seen from here.
struct Fenceability {
    FenceDevice device;
    MemberId target;
    std::string node;                ///< the target's name
    std::optional<bool> ready;       ///< nothing: it was not asked yet
    std::string why;                 ///< what was seen
    Instant seen{};                  ///< when that was
    Instant since{};                 ///< since when it is so
    Instant due{};                   ///< when it is asked next
    std::string gap{};               ///< why it would free no VM, however well it answers
    bool asked = false;              ///< and has not answered yet
    Duration took{};                 ///< how long the last probe ran
    std::vector<MemberId> askers{};  ///< all who probe it, in the order of their turns
    bool answers = false;            ///< at the last probe, also if it is not `ready`
    wire::PowerReply power = wire::PowerReply::none;  ///< `none` unless it is `ready`
};

class Probes {
 public:
    Probes(MemberId self, std::uint64_t seed) : self_(self), random_(seed) {}

    /// Adopts the plans and devices of the state. A device that is unchanged keeps its result.
    void update_from(const ClusterState& state, Instant now);
    /// The probes to run now. The caller answers each with take().
    std::vector<agreement::PowerQuery> due(Instant now);
    Instant next_deadline() const;
    /// Returns the new result, whose `since` is `now` if the readiness has changed. Returns nothing
    /// if the device has left the plans.
    std::optional<Fenceability> take(const std::string& device, MemberId target, bool answers,
                                     const wire::DeviceReply& reply, Instant now,
                                     Duration took = {});
    void take_peer_success(MemberId by, const std::string& device, MemberId target, Instant now);
    /// Brings the next probe of each failing device forward, because it may have been repaired.
    void retry_failed(Instant now);
    /// The same for every device, because a test has just failed.
    void repeat_all(Instant now);
    const std::vector<Fenceability>& all() const { return all_; }

 private:
    Fenceability* find(const std::string& device, MemberId target);

    MemberId self_;
    Random random_;
    std::vector<Fenceability> all_;
};

/// The power state in the answer to a probe.
agreement::Power power_of(bool answers, const wire::DeviceReply& reply);

}  // namespace inquest::fencing
