// What this node itself has heard of one peer: a state for each path, which is `blind` where this
// node cannot tell.
//
// Beats are only recorded here; judge() computes the states, after every socket has been drained.
// The paths of a peer are staggered, so their silences add up: p paths that are all overdue at once
// are stronger evidence than p single missed beats, and make the peer suspect sooner.
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/base/words.hpp"
#include "heartbeat/core/detector/beat.hpp"
#include "heartbeat/core/detector/detector.hpp"
#include "heartbeat/core/detector/longest_gap.hpp"
#include "heartbeat/core/detector/pulse_watch.hpp"
#include "heartbeat/core/detector/quality.hpp"
#include "heartbeat/core/detector/replay.hpp"
#include "heartbeat/core/settings/config.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest {

/// Why a beat was not accepted as evidence.
enum class BeatRefusal : std::uint8_t {
    none,
    unknown_member,  ///< the cluster has no member of that id
    own,             ///< this node's own beat came back
    wrong_path,      ///< it names another path than the one it came on
    ancient,         ///< of an incarnation or session that has ended
    other_boot,      ///< the same incarnation number under another boot of the kernel
    replayed,        ///< not newer than the newest of its path
};

constexpr std::string_view word(BeatRefusal refusal) {
    switch (refusal) {
        case BeatRefusal::none: return "none";
        case BeatRefusal::unknown_member: return "unknown-member";
        case BeatRefusal::own: return "own";
        case BeatRefusal::wrong_path: return "wrong-path";
        case BeatRefusal::ancient: return "ancient";
        case BeatRefusal::other_boot: return "other-boot";
        case BeatRefusal::replayed: return "replayed";
    }
    return "?";
}
inline constexpr std::size_t beat_refusals = word_count<BeatRefusal>();

/// The state of this node's side of one path; shared by all peers on that path.
struct LocalSide {
    bool broken = false;
    bool known_good = false;  ///< netmon has seen link and address
    Instant broken_since{};
    Instant blind_until{};        ///< repaired, but peers have had no time to be heard again
    std::string reason;           ///< for display; empty unless broken
    Instant overrun_until{};      ///< own drops: nothing is testified on this path before that
    Instant last_heard_anyone{};  ///< newest arrival on this path, of any peer
    bool heard_anyone = false;
};

class PeerEvidence {
 public:
    struct PathRecord {
        PathStatus status;
        Instant since{};                   ///< of the cell's state
        std::optional<Detector> detector;  ///< from the first beat of this incarnation on
        ReplayGuard replay;
        Sequence newest;
        std::uint8_t sender_paths = 0;  ///< paths that the sender of the newest beat counted
        std::uint64_t flaps = 0;        ///< changes to `silent`
        bool connects = false;          ///< both nodes are on it and it is switched on
        bool is_disk = false;
        Instant expected_since{};  ///< since when it should have been heard
        PulseWatch pulse;          ///< RDMA paths only
        Instant closed_at{};       ///< the peer's kernel ended its connection there; 0: never
        Quality quality;           ///< last: it is long, and judging does not read it
    };

    /// The periods in which this node could not observe.
    struct BlindPeriods {
        bool is_stalled = false;
        Instant rejoin_grace_until{};   ///< it heard no peer, so the fault may be its own
        bool skips_boot_grace = false;  ///< on the paths on which it hears another peer
    };

    PeerEvidence(const ClusterConfig& cluster, const std::vector<bool>& connects, Instant started);

    /// Adopts a new configuration and keeps the evidence. Paths that are new or switched on are
    /// expected from now on. Until the peer's beats show the new configuration, the longer of its
    /// old limits and the new ones apply.
    void update_from(const ClusterConfig& cluster, const std::vector<bool>& connects, Instant now);
    /// The peer's beat does not list this node: it has another configuration, and sends nothing
    /// here. Its silence is no evidence for a boot grace from then.
    void on_beat_omits_us(Instant now);
    /// The peer's beat lists this node. If it did not before, its paths start over.
    void on_beat_lists_us(Instant now);
    /// How long a relayed beat proves life, and another peer's beat proves that a path works.
    void set_evidence_lifetime(Duration lifetime) { evidence_lifetime_ = lifetime; }

    /// From now on rejects beats of a boot before the committed one, or of another boot with its
    /// number. Evidence from the latter is discarded; returns true if there was any.
    bool agree_on(Incarnation incarnation, std::uint32_t boot_tag, Instant now);

    /// Records an authenticated beat that came directly from the peer.
    BeatRefusal heard(const Beat& beat, PathId path, Instant arrived, Instant now);
    /// The same for a relayed beat: it proves life, and makes no path fresh.
    BeatRefusal relayed(const Beat& beat, Instant arrived, Instant now);
    void round_trip(PathId path, Duration trip);
    void pulse_seen(PathId path, const PulseCount& count, Instant begun, const PulseWaits& waits);
    void connection_closed(PathId path, Instant when);
    void extend(Duration stall, Instant now);
    /// What did not arrive on this path until now is this node's own fault: its silence counts from
    /// now on.
    void excuse(PathId path, Instant now);

    /// New states of all paths.
    void judge(Instant now, const std::vector<LocalSide>& sides, BlindPeriods blind_periods);
    /// The next instant at which judge() could find something else.
    Instant next_deadline(Instant now, const std::vector<LocalSide>& sides) const;

    const PathRecord& path(std::size_t path) const { return paths_[path]; }
    std::size_t path_count() const { return paths_.size(); }
    FixedVector<PathStatus, paths_max> cells() const;

    Incarnation incarnation() const { return incarnation_; }
    Session session() const { return session_; }
    /// The newest sequence number of this session, direct or relayed.
    Sequence newest() const { return newest_; }
    std::uint32_t config_hash() const { return config_hash_; }
    /// Its newest beat was sent under this node's configuration.
    bool follows() const { return config_hash_ == own_hash_; }
    /// The timings that it may use until it has this configuration: never shorter than this node's
    /// own.
    const Timing& lenient() const { return lenient_; }
    /// The interval at which it expects beats until then; at most this node's own.
    Duration interval_expected() const { return interval_expected_; }
    /// Newest beat of any kind.
    std::optional<Instant> last_beat() const { return std::max(last_heard_, last_relayed_); }
    /// Forgets its beats if the newest one is older than `silence`.
    void forget_if_silent(Duration silence, Instant now);
    /// Others have heard it since: it is back, or was.
    void cancel_goodbye() { left_ = false; }
    bool left() const { return left_; }
    /// Its newest beat came from its keeper: its daemon has died, but the node runs.
    bool restarting() const { return restarting_; }
    bool ever_heard() const { return incarnation_ != Incarnation{}; }
    /// Newest direct beat.
    std::optional<Instant> last_heard() const { return last_heard_; }
    /// Newest relayed beat.
    std::optional<Instant> last_relayed() const { return last_relayed_; }
    bool hears_by_relay(Instant now) const;
    /// Since when its event loop has hung, if a path is `frozen` now.
    std::optional<Instant> frozen_since() const;
    Instant first_heard() const { return first_heard_; }
    /// The longest gap between direct beats in the last minutes, the current one included; nullopt
    /// if it was never heard.
    std::optional<Duration> longest_silence(Instant now) const;
    /// Why the path has its state, for display.
    std::string reason(std::size_t path, Instant now, const std::vector<LocalSide>& sides) const;

 private:
    BeatRefusal admit(const Beat& beat, Instant now);
    std::uint64_t slots_behind_max(const Beat& beat, const PathRecord& record) const;
    Detector::Limits limits_for(const Beat& beat, const PathRecord& record) const;
    void note_arrival(PathRecord& record, const Beat& beat, Instant arrived);
    void set_path_kinds(const ClusterConfig& cluster);
    void count(PathRecord& record, const Beat& beat, bool same_session);
    void expect(PathRecord& record, bool connects, Instant now);
    bool omits_this_node(Instant now) const;
    void begin_incarnation(const Beat& beat, Instant now);
    void forget(Instant now);
    void note_newest(const Beat& beat);
    PathStatus judge_path(const PathRecord& record, Instant now, const LocalSide& side,
                          BlindPeriods blind_periods) const;
    bool depends_on_postponement(const Detector& detector, PathState state, Instant now) const;
    BlindReason postponement_reason(const Detector& detector, const LocalSide& side) const;
    PathStatus never_heard(const PathRecord& record, Instant now, const LocalSide& side,
                           bool skips_boot_grace) const;
    Instant boot_grace_end(const PathRecord& record) const;
    bool overdue_together(Instant now) const;
    Instant all_paths_late_after(Instant now) const;
    std::size_t active_paths(Instant now) const;

    Timing timing_;
    Timing lenient_;              ///< the limits for a beat under another configuration
    Duration interval_expected_;  ///< by a peer that has the old configuration
    Duration evidence_lifetime_;
    std::uint32_t own_hash_;
    Duration slot_;
    ArrivalEstimator arrivals_;
    std::vector<PathRecord> paths_;
    ReplayGuard relay_replay_;
    Incarnation incarnation_;
    Session session_;
    std::uint32_t boot_tag_ = 0;
    Incarnation agreed_incarnation_;
    std::uint32_t agreed_boot_tag_ = 0;  ///< 0: of no boot
    std::uint32_t config_hash_ = 0;
    std::uint8_t sender_paths_ = 0;  ///< paths that the peer counts
    std::optional<Instant> omitted_us_at_;
    bool left_ = false;
    bool restarting_ = false;
    Sequence newest_;         ///< of any path
    Instant expected_since_;  ///< since when its paths should have been heard
    Instant first_heard_{};   ///< of this incarnation
    Instant counted_from_{};  ///< newest arrival on any path, plus own stalls
    std::optional<Instant> last_heard_;
    Instant returned_at_{};  ///< its last long silence on all paths ended then
    LongestGap gaps_;        ///< between its beats, on whatever path
    std::optional<Instant> last_relayed_;
    Instant relay_counted_from_{};
};

}  // namespace inquest
