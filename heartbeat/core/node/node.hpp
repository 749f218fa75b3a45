// One node's failure detection and lease as a pure state machine (docs/internals/overview.md).
//
// The caller, the daemon or the simulator, repeats these steps:
//
// 1. Wait until next_deadline().
// 2. Drain every socket, and call step(now, BeatHeard{...}) for each beat.
// 3. Call step(now, Wake{}), and carry out the actions in order.
//
// Only Wake evaluates deadlines, so none expires while a beat lies unread in a socket. A Node
// fences no peer itself. It proposes condemnations and acquittals (proposal.hpp), and receives the
// ledger's decisions as events.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/matrix.hpp"
#include "heartbeat/core/detector/peer_evidence.hpp"
#include "heartbeat/core/detector/roster.hpp"
#include "heartbeat/core/detector/schedule.hpp"
#include "heartbeat/core/detector/stall_gate.hpp"
#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/core/node/action.hpp"
#include "heartbeat/core/node/event.hpp"
#include "heartbeat/core/node/lease.hpp"
#include "heartbeat/core/node/poison_pill_timer.hpp"
#include "heartbeat/core/node/reach.hpp"
#include "heartbeat/core/node/reconnection.hpp"
#include "heartbeat/core/node/relays.hpp"
#include "heartbeat/core/node/report.hpp"
#include "heartbeat/core/node/stopwatches.hpp"
#include "heartbeat/core/node/supervisor_beats.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/core/settings/explanation.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest {

/// The identity of this node in this run of the daemon.
struct Identity {
    MemberId self;
    Incarnation incarnation;     ///< >= 1
    Session session;             ///< >= 1
    std::uint32_t boot_tag = 0;  ///< digest of the kernel's boot id
    std::uint64_t seed = 0;      ///< of the jitter
    std::uint64_t machine = 0;   ///< owner of the state folder; 0: unknown
};

class Node {
 public:
    /// Pre: problems(cluster) has no error, and identity.self is one of its members.
    Node(const ClusterConfig& cluster, const Identity& identity, Instant now);

    /// Accepts any event in any order, also repeated or stale. Appends to `out`.
    void step(Instant now, const Event& event, Actions& out);
    /// The latest time for the next Wake. A later one counts as a stall.
    Instant next_deadline() const { return next_wake_; }

    NodeReport report(Instant now) const;
    /// The verdict on the member at this index of the roster, from the evidence alone.
    Verdict verdict(std::size_t index) const {
        return index == roster_.self() ? self_verdict_ : peers_[index].verdict;
    }
    /// The verdict that users see: a lost node that was condemned may be `held` or `fenced`.
    Verdict shown_verdict(std::size_t index) const {
        return index == roster_.self() ? self_verdict_ : peers_[index].shown_verdict;
    }
    /// Why a member has its verdict; nothing if there is no such member.
    std::optional<Explanation> explain(std::string_view member, Instant now) const;

    /// Counts of authenticated beats that were rejected, by reason.
    const std::array<std::uint64_t, beat_refusals>& refused() const { return refused_; }
    std::uint64_t beats_heard() const { return beats_heard_; }
    const Roster& roster() const { return roster_; }
    /// As of its last wake.
    const Matrix& matrix() const { return matrix_; }
    /// As of the last step.
    bool is_quorate() const { return inquorate_until_ < woke_; }
    std::optional<Instant> last_beat(std::size_t index) const {
        return peers_[index].evidence.last_beat();
    }
    /// The share of that peer's recent beats that the path has lost; 0 for an unknown one.
    double loss_from(PathId path, MemberId peer) const;
    /// This node's right to run guarded VMs, as of its last wake.
    const Lease& lease() const { return lease_; }
    /// For the next daemon of this boot.
    const Stopwatches& stopwatches() const { return stopwatches_; }
    /// As of its last wake.
    Reachability reachability() const;
    RunningVms guests() const { return guests_; }
    /// Both clocks at its last wake.
    ClockSample latest_reading() const { return {woke_, raw_}; }
    /// The data for the keeper's beats if the daemon dies; nullopt after a clean shutdown began.
    std::optional<BeatHandover> beat_handover() const;

 private:
    struct Peer {
        PeerEvidence evidence;
        Instant met{};  ///< when this node learnt of it; its boot grace starts then
        Verdict verdict = Verdict::unknown;        ///< of the evidence alone
        Verdict shown_verdict = Verdict::unknown;  ///< refined by the ledger's decisions
        Instant since{};
        PeerAssessment assessment;
        Instant lost_at{};      ///< last found lost
        Instant silent_from{};  ///< newest beat that any member heard, plus local stalls
        std::optional<Instant> heard_since;  ///< heard by some member, without a break
        std::optional<Instant> well_since;   ///< every path fresh everywhere, without a break
        std::string refused_as;              ///< the boot whose beats are being rejected
        Incarnation refused_incarnation;     ///< the newest boot for which that was logged
        /// A second machine sends beats under this peer's identity.
        struct Duplicate {
            Incarnation incarnation;
            Session session;
            Sequence newest;
            Instant first{};
            Instant last{};
            bool is_reported = false;
        };
        std::optional<Duplicate> duplicate;
        bool recorded = false;                     ///< "would have failed over" for this loss
        std::optional<Instant> partitioned_since;  ///< found partitioned, without a break
        std::optional<Instant> fenced_at;          ///< when its receipt was committed
        VoterReachability voter_reachability{};
        bool discards_grants = false;             ///< it uses another key
        bool lacks_own_vote = false;              ///< it has missed a change, and cannot bridge it
        std::optional<Grant> last_grant{};        ///< the newest that this daemon has sent
        Stopwatch since_grant{};                  ///< since it sent that grant, or since `met`
        std::optional<Instant> powered_off_at{};  ///< since when its receipt is a power-off
        bool has_outlived_power_off = false;
        /// For each path, when its view last showed a third node there that this node could not
        /// hear.
        std::array<Instant, paths_max> heard_another_at{};
        Instant left_at{};                    ///< last found to have said goodbye
        Instant awaited_until{};              ///< it has not been heard since a long loss of quorum
        std::optional<Instant> hung_since{};  ///< its pulse stopped, and nothing has stirred since

        Instant shown_since() const {
            return shown_verdict == Verdict::fenced ? fenced_at.value_or(since) : since;
        }
    };

    // Events.
    void on(const BeatHeard& heard, Instant now, Actions& out);
    void on(const LocalSideBroken& broken, Instant now, Actions& out);
    void on(const LocalSideGood& good, Instant now, Actions& out);
    void on(const Overrun& overrun, Instant now, Actions& out);
    void on(const Wake& wake, Instant now, Actions& out);
    void on(const Leave& leave, Instant now, Actions& out);
    void on(const Reconfigured& reconfigured, Instant now, Actions& out);
    void on(const LedgerView& update, Instant now, Actions& out);
    void on(const WatchdogOpened& opened, Instant now, Actions& out);
    void on(const RunningVmsUpdate& update, Instant now, Actions& out);
    void on(const PoisonPillSeen& update, Instant now, Actions& out);
    void on(const LeaseInherited& inherited, Instant now, Actions& out);
    void on(const PulseSeen& seen, Instant now, Actions& out);
    void on(const ConnectionClosed& closed, Instant now, Actions& out);

    // Configuration.
    Peer meet(const ClusterConfig& cluster, std::size_t index, Instant now) const;
    void follow_members(const ClusterConfig& cluster, const PreviousIndexes& before, Instant now);
    void update_limits(Instant now);
    bool awaited(const PeerEvidence& evidence, Instant now) const;
    Duration pace(Instant now) const;

    // Evidence.
    bool apply_committed_boots(Instant now);
    void accept(std::size_t index, const BeatHeard& heard, Instant now);
    void note_duplicate(std::size_t index, const Beat& beat, Instant now, Actions& out);
    bool has_duplicate(std::size_t index) const;
    void note_end_of_isolation(Instant arrived);
    Duration gap_before(std::size_t index, const BeatHeard& heard) const;
    void note_echo(std::size_t index, const BeatHeard& heard);
    void report_member_change(std::size_t index, Incarnation before, Session session_before,
                              Instant now, Actions& out) const;
    void report_old_incarnation(std::size_t index, const Beat& beat, Instant now, Actions& out);
    void stalled(Duration stall, Instant now, Actions& out);
    bool is_long_unheard(const Peer& peer, Instant now) const;
    bool may_judge(Instant now) const;
    bool is_missed_by_witness(std::size_t index, Instant now) const;
    void report_ability_to_testify(Instant now, Actions& out);
    void judge_paths(Instant now, Actions& out);
    void write_own_view(Instant now);

    // Verdicts.
    void judge_verdicts(Instant now, Actions& out);
    PeerAssessment find(std::size_t index, Instant now) const;
    Verdict settle(Peer& peer, Verdict found, Instant now) const;
    void judge_self(Instant now, Actions& out);
    bool is_alone() const;
    bool hears_anyone(Instant now) const;
    bool boot_grace_over(Instant since, Instant now) const;
    void publish_verdict(std::size_t index, Verdict verdict, Instant now, Actions& out);
    void record_failover(std::size_t index, Instant now, Actions& out);
    Instant silent_since(const Peer& peer) const;
    Instant silence_deadline(std::size_t index) const;
    void await_late_ports(Instant now);

    // Hangs.
    bool is_frozen(std::size_t index, Instant now) const;
    void track_hang(std::size_t index, Instant now);
    Instant hang_deadline(std::size_t index) const;

    // Condemnations.
    const KnownCondemnation* condemnation(std::size_t index) const;
    bool is_condemned(std::size_t index, Incarnation incarnation) const;
    Verdict refine_by_ledger(std::size_t index, Verdict verdict) const;
    void record_receipt_times(Instant now);
    bool contradicts_fence_device(std::size_t index) const;
    void check_power_off(std::size_t index, Incarnation boot, Instant sent_after);
    Incarnation heard_incarnation(std::size_t index) const;
    bool is_heard_itself(Instant now) const;
    bool is_back(std::size_t index, const KnownCondemnation& known, Instant now) const;
    void propose_condemnation(std::size_t index, Instant now, Proposals& proposals) const;
    void emit_proposals(Instant now, Actions& out) const;
    Explanation explain_condemnation(std::size_t index, Instant now) const;

    // The self-fencing wait.
    void read_stopwatches(Instant now);
    void note_grant(std::size_t index, const std::optional<Grant>& grant);
    std::optional<Duration> self_fence_left(const KnownCondemnation& known, Instant now) const;
    std::optional<Duration> waited_since_grant(std::size_t index, const KnownCondemnation& known,
                                               Instant now) const;
    void propose_elapsed(const KnownCondemnation& known, Instant now, Proposals& proposals) const;

    // The leases of peers.
    bool is_agreed_boot(std::size_t index, Incarnation heard) const;
    VoterReachability::Directions directions(std::size_t index, MemberId voter, bool in_doubt,
                                             Instant now) const;
    void judge_reach(Instant now);
    bool has_lease_quorum(std::size_t index, Instant now) const;
    Instant unreachable_deadline(const Peer& peer) const;
    std::optional<Explanation> explain_reach(std::size_t index, Instant now) const;

    // Leases.
    ClockSample clock_sample(Instant now) const;
    void take_grant(const BeatHeard& heard);
    std::optional<Grant> grant_for(std::size_t index) const;
    void judge_lease(Instant now, Actions& out);
    LeaseReport report_lease(Instant now) const;
    Explanation explain_lease(Instant now) const;
    void limit_lease();

    // The watchdog.
    bool may_feed(Instant now) const;
    void judge_watchdog(Instant now, Actions& out);
    WatchdogReport report_watchdog(Instant now) const;
    Explanation explain_watchdog(Instant now) const;

    // Sending.
    void send_due(Instant now, Actions& out);
    void send(Schedule::Slot slot, Instant now, Actions& out);
    PeerRow row(std::size_t index, std::size_t path, Instant now) const;
    bool on_path(std::size_t path) const;

    // Reports and explanations.
    Instant find_deadline(Instant now) const;
    Transition transition(Transition::Kind kind, std::size_t peer, Instant now) const;
    static std::optional<Instant> newest_beat(const Peer& peer);
    std::string verdict_reason(std::size_t index, Instant now) const;
    std::string verdict_facts(std::size_t index, Instant now) const;
    std::string unsettled(std::size_t index, Instant now) const;
    std::string faults(std::size_t index, Instant now) const;
    std::vector<std::string> faults(Instant now) const;
    std::string fault_on(std::size_t path, Instant now) const;
    Explanation explain_self(Instant now) const;
    Explanation explain_peer(std::size_t index, Instant now) const;
    Explanation explain_testifier(std::size_t observer, std::size_t index, Instant now) const;

    /// The longer of the old and new timings, while some member still uses the old ones.
    struct EffectiveLimits {
        Duration limit;    ///< for path_limit
        Duration condemn;  ///< for condemn_after
    };

    struct OpenWatchdog {
        Duration feed_interval;
        Duration reset_within;
        Instant feed_due;
        Instant fed_at;  ///< or opened
        std::optional<Instant> starved_since;
    };

    Timing timing_;
    EffectiveLimits limits_;
    Instant old_timings_seen_at_;  ///< last instant at which a member used the old timings
    Identity identity_;
    std::uint32_t config_hash_;
    Roster roster_;
    Instant started_;
    Schedule schedule_;
    StallGate gate_;
    Matrix matrix_;
    Relays relays_;
    SentBeats sent_;
    Lease lease_;
    LedgerView ledger_;                      ///< the last update
    std::string_view lease_state_ = "none";  ///< the last reported state
    std::uint64_t lease_ended_by_ = 0;       ///< a condemnation read from a disk; 0: it expired
    PoisonPillTimer poison_pill_;
    Stopwatches stopwatches_;
    Stopwatch since_voters_settled_;
    std::optional<OpenWatchdog> watchdog_;
    RunningVms guests_ = RunningVms::unknown;
    bool vms_outlive_lease_ = false;
    Duration raw_{};  ///< the raw hardware clock at the last wake
    Instant woke_;    ///< when that was
    std::vector<LocalSide> sides_;
    std::vector<Peer> peers_;  ///< by roster index; this node's own entry is unused
    Verdict self_verdict_ = Verdict::unknown;
    Instant self_since_;
    Instant inquorate_until_;     ///< last instant without quorum
    Instant rejoin_grace_until_;  ///< path_limit after the end of an isolation
    Instant reach_judged_{};
    Instant inquorate_since_ = never;  ///< `never` while it has a quorum
    Reconnection reconnection_;
    bool ever_heard_anyone_ = false;
    bool has_started_at_boot_;  ///< as a member, so its peers may be booting too
    bool leaving_ = false;
    bool abstention_reported_ = false;  ///< "cannot testify" has been reported
    Stalls stalls_;
    std::array<std::uint64_t, beat_refusals> refused_{};
    std::uint64_t beats_heard_ = 0;
    Instant next_wake_;
};

}  // namespace inquest
