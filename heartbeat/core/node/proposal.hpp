// The decisions about peers that a node proposes to the quorum.
//
// Every node repeats its proposals at each wake while they apply, and only the coordinator appends
// them to the ledger. So a change of coordinator loses no proposal, and no stale one takes effect.
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/core/settings/grant.hpp"

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

namespace inquest {

/// Proposes to condemn a member.
struct CondemnProposal {
    MemberId member;
    Duration silence{};   ///< since the last beat that any member heard
    VoterSet testifiers;  ///< voters that testify to the silence, ascending

    friend bool operator==(const CondemnProposal&, const CondemnProposal&) = default;
};

/// A member of this partition hears the condemned incarnation.
struct AcquitProposal {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index

    friend bool operator==(const AcquitProposal&, const AcquitProposal&) = default;
};

/// The self-fencing wait is over: the condemned incarnation has stopped its VMs or was reset.
struct ElapsedProposal {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    Duration waited{};               ///< by this node's slower clock

    friend bool operator==(const ElapsedProposal&, const ElapsedProposal&) = default;
};

struct Proposals {
    FixedVector<CondemnProposal, members_max> condemn;
    FixedVector<AcquitProposal, members_max> acquit;
    FixedVector<ElapsedProposal, members_max> elapsed;
    /// All lost members, ascending, including those whose condemn_after has not passed. Members
    /// that fail together may have a common cause.
    FixedVector<MemberId, members_max> lost;
    /// Members that can run a fence agent: this node first, then those that it hears.
    FixedVector<MemberId, members_max> fence_executors;
    /// A condemned member has no receipt yet.
    bool awaits_receipt = false;
    /// Lost, but condemn_after has not passed: condemned only if fence devices report them off, or
    /// they have announced a panic.
    FixedVector<CondemnProposal, members_max> condemn_if_off{};
    /// Members that too few voters have reached for too long: condemned only if they own VMs.
    FixedVector<CondemnProposal, members_max> condemn_if_owner{};
    /// Members that have said goodbye. Their absence suggests no common cause.
    FixedVector<MemberId, members_max> left{};
    /// Condemned members to which this node has given no grant for a whole self-fencing wait. The
    /// wait is over once a majority of the voters says so.
    FixedVector<ElapsedProposal, members_max> elapsed_since_grant{};
    /// The LedgerView::voters_settled that has stood for all that time.
    std::uint64_t voters_settled = 0;

    bool empty() const {
        return condemn.empty() && acquit.empty() && elapsed.empty() && !awaits_receipt &&
               condemn_if_off.empty() && condemn_if_owner.empty();
    }

    friend bool operator==(const Proposals&, const Proposals&) = default;
};

/// The members that this node hears and misses. Leader election uses them, and the power state of
/// missed members is queried.
struct Reachability {
    FixedVector<MemberId, members_max> heard;   ///< this node included
    FixedVector<MemberId, members_max> missed;  ///< suspect or lost; empty without a quorum
    FixedVector<MemberId, members_max> lost;
    bool may_lead = true;  ///< false: this node hears no member, or its lease is not renewed
    /// Heard members whose boot has provably sent a beat after its power-off receipt.
    FixedVector<MemberId, members_max> falsely_fenced{};
    /// Members whose heartbeats arrive, and say that they are stranded.
    FixedVector<MemberId, members_max> stranded{};
    /// A network has just returned, and storage clients may not have reconnected yet.
    bool awaits_reconnection = false;
    /// Members whose heartbeats arrive, if only by relay; this node included.
    FixedVector<MemberId, members_max> running{};
    /// Among those: the first does not get the heartbeats of the second without a relay.
    std::vector<std::pair<MemberId, MemberId>> cuts{};
    /// Members that any member of this partition hears, this node included. A later boot than the
    /// ledger's does not count. While this node stalls, the current views stand in for verdicts.
    FixedVector<MemberId, members_max> heard_by_any{};

    friend bool operator==(const Reachability&, const Reachability&) = default;
};

}  // namespace inquest
