// What a node would have the quorum decide of its peers, from what it knows at one wake.
//
// Every node says it, and says it again at each wake for as long as it holds; only the
// coordinator's word has consequences. So nothing is lost with a coordinator, and nothing old is
// acted on.
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/core/settings/grant.hpp"

#include <cstddef>
#include <cstdint>

namespace inquest {

/// Lost, for as long as `condemn_after` asks.
struct CondemnProposal {
    MemberId member;
    Duration silence{};    ///< since the last beat that anybody here heard
    Electorate witnesses;  ///< voters that testify to it, ascending

    friend bool operator==(const CondemnProposal&, const CondemnProposal&) = default;
};

/// Somebody here hears the condemned incarnation.
struct AcquitProposal {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index

    friend bool operator==(const AcquitProposal&, const AcquitProposal&) = default;
};

/// By its self-fencing times the condemned incarnation has reset itself by now.
struct ElapsedProposal {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    Duration waited{};               ///< on this node's own stopwatch

    friend bool operator==(const ElapsedProposal&, const ElapsedProposal&) = default;
};

struct Proposals {
    FixedVector<CondemnProposal, members_max> condemn;
    FixedVector<AcquitProposal, members_max> acquit;
    FixedVector<ElapsedProposal, members_max> elapsed;
    /// Lost by now, those of `condemn` and others whose time has not come yet, ascending: who
    /// vanishes together may have a common cause.
    FixedVector<MemberId, members_max> lost;
    /// Who could be asked to switch somebody off: this node first, then those that it hears.
    FixedVector<MemberId, members_max> fit;
    /// Somebody is condemned, and nothing has proven yet that they are off.
    bool awaits_proof = false;
    /// Lost, and condemn_after has not passed: condemned only if fence devices see them off.
    FixedVector<CondemnProposal, members_max> if_off{};
    /// Out of the witnesses' reach for lease + watchdog: condemned only if they own VMs.
    FixedVector<CondemnProposal, members_max> if_owner{};
    /// Members that have said goodbye. Their absence suggests no common cause.
    FixedVector<MemberId, members_max> left{};

    bool empty() const {
        return condemn.empty() && acquit.empty() && elapsed.empty() && !awaits_proof &&
               if_off.empty() && if_owner.empty();
    }

    friend bool operator==(const Proposals&, const Proposals&) = default;
};

/// The members as this node hears them. The agreement chooses its leader by it, and asks fence
/// devices about the missed ones.
struct Contacts {
    FixedVector<MemberId, members_max> heard;   ///< this node included
    FixedVector<MemberId, members_max> missed;  ///< suspect or lost; empty without a quorum
    FixedVector<MemberId, members_max> lost;
    bool may_lead = true;  ///< false: this node hears no member, or its lease has ended

    friend bool operator==(const Contacts&, const Contacts&) = default;
};

}  // namespace inquest
