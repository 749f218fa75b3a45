// This member's copy of the replicated state machine: the Raft log, the state that its committed
// entries have built, and the conditions under which the member takes part.
//
// Only Agreement changes a Replica. Its parts read it, and must not keep a reference between steps.
#pragma once

#include "heartbeat/agreement/events.hpp"
#include "heartbeat/agreement/settings.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace inquest::agreement {

struct Replica {
    enum class Status : std::uint8_t {
        member,
        dismissed,  ///< removed from the cluster
        failed,     ///< a committed entry is damaged
    };

    Replica(const Settings& given, ledger::Restored restored, ClusterState snapshot, Instant start);

    MemberId self() const { return settings.ledger.self; }
    /// True if this member takes no part in Raft: its disk accepts no writes, or its version is too
    /// old.
    bool is_suspended() const { return space != DiskStatus::Space::enough || outdated.has_value(); }
    /// True while the state is of a release that this program does not run beside. The member takes
    /// part in Raft and grants leases, but decides, requests and orders nothing.
    bool awaits_rise() const { return state.founded() && state.level < oldest_running_level; }
    MemberId coordinator() const { return is_suspended() ? no_member_id : raft.leader(); }
    bool coordinates() const { return coordinator() == self(); }

    /// The log has no uncommitted entry, so the state shows every earlier proposal.
    bool is_all_committed() const { return raft.committed() == raft.log().last(); }
    /// A new leader knows all earlier commits only once it has committed an entry of its own term.
    bool has_committed_own_term() const;
    bool has_applied_own_term() const;
    /// Every requested write has completed, so no crash loses an applied entry.
    bool is_durable() const { return last_write_done == last_write_requested; }
    /// The index of the committed entry that has settled the voters. Nothing during a change.
    std::optional<std::uint64_t> voters_settled() const {
        const ledger::Membership& members = raft.membership();
        if (!members.settled_by(raft.committed())) return std::nullopt;
        return members.settled.value;
    }
    /// The state includes the whole log that was restored at the start.
    bool is_caught_up() const { return state.index >= restored_last; }

    /// True if the member has answered this coordinator lately. Always true on a follower.
    bool is_responsive(MemberId member) const;
    /// The cluster still knows this node by another machine, whose VMs may be running.
    bool is_on_another_machine() const;

    /// Gives Raft the timeouts of the agreed timing, once the state is known to be current.
    void follow_timing();
    /// The coordinator's duties need a committed log, which a slow disk never reaches beside a
    /// stream of requests. So requests wait once entries have been in flight for long.
    void pace_requests();

    std::int64_t wall_seconds() const;
    /// An entry that this node proposes without a request.
    ClusterEntry own_entry(ClusterEntry::Body body) const;

    Settings settings;
    ledger::Ledger raft;
    ClusterState state;

    Status status = Status::member;
    DiskStatus::Space space = DiskStatus::Space::enough;
    std::optional<std::string> outdated;  ///< the version that this node needs to take part again
    Reachability reachability;            ///< whose heartbeats the core hears
    bool lacks_entries = false;           ///< RestoredVoter: it neither campaigns nor grants leases
    bool bus_loads_keys = false;          ///< the bus may not have the latest keys yet

    std::uint64_t restored_last;  ///< the last surviving entry of the restored log
    std::uint64_t last_write_requested = 0;
    std::uint64_t last_write_done = 0;

    Instant started;
    Instant now;                 ///< of the current step, or else of the last one
    Instant coordinator_since;   ///< or since when there is none
    Instant all_committed_at{};  ///< the end of the last step without an entry in flight
    Instant admits_from{};       ///< until then the coordinator appends no request
    Wake last_wake;
    Instant last_wake_at{};
};

}  // namespace inquest::agreement
