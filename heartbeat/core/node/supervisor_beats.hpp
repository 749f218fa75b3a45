// The beats that the keeper sends while the daemon is down and the VMs keep running.
//
// The keeper outlives the daemon. The BeatHandover gives it the daemon's identity and paths. It
// sends beats until the next daemon does: for restart_grace at most, and once in ten minutes, so
// that a daemon in a crash loop cannot prevent a failover. Its beats are marked: they count as
// heard, carry no testimony, and earn no lease.
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/schedule.hpp"
#include "heartbeat/core/node/action.hpp"

#include <chrono>
#include <cstdint>
#include <optional>

namespace inquest {

/// The least time between two crashes that the keeper covers.
inline constexpr Duration supervisor_rest = std::chrono::minutes(10);

/// The keeper's sequence numbers begin here, beyond any that a daemon of the same session reaches.
inline constexpr std::uint64_t supervisor_sequence_min = std::uint64_t{1} << 63;

/// What the daemon hands over to its keeper.
struct BeatHandover {
    MemberId self;
    Incarnation incarnation;
    Session session;
    std::uint32_t boot_tag = 0;
    std::uint32_t config_hash = 0;
    Duration beat_interval{};                      ///< > 0
    Duration restart_grace{};                      ///< how long the keeper may send beats
    std::uint8_t paths = 0;                        ///< 1..paths_max, of the cluster
    FixedVector<PathId, paths_max> sends_on;       ///< the paths that the daemon used
    FixedVector<MemberId, members_max - 1> peers;  ///< the members that have a row in a beat

    friend constexpr bool operator==(const BeatHandover&, const BeatHandover&) = default;
};

class SupervisorBeats {
 public:
    /// The daemon sends its own beats, and this is its handover from now on. nullopt: there is
    /// none, as after a clean shutdown.
    void on_daemon_alive(const std::optional<BeatHandover>& beat_state);
    /// The daemon has died. This decides whether the keeper covers for it.
    void daemon_died(Instant now);
    /// Appends a SendBeat for each beat that is due. Pre: now never goes back.
    void step(Instant now, Actions& out);

    /// When to step it at the latest.
    Instant next_deadline() const;
    /// True while the keeper covers for a dead daemon.
    bool speaks() const { return ends_.has_value(); }

 private:
    void fall_silent();
    void send(Schedule::Slot slot, Actions& out) const;

    std::optional<BeatHandover> beat_state_;
    std::optional<Schedule> schedule_;  ///< while it sends beats
    bool spoke_ = false;                ///< it has sent one since it began
    std::optional<Instant> ends_;       ///< when it stops, even without a new daemon
    std::optional<Instant> excused_;    ///< the last crash that it covered
};

}  // namespace inquest
