// The grants that renew a lease (lease.hpp).
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/ids.hpp"

namespace inquest {

/// A voter's acknowledgement of one beat. It promises nothing, so the voter need not store it.
struct Grant {
    Session session;  ///< of the beat that was heard; its incarnation is that of the row
    Sequence sequence;

    friend constexpr auto operator<=>(const Grant&, const Grant&) = default;
};

/// The voters among whom a grant counts, ascending by id; empty: the sender grants nothing.
using VoterSet = FixedVector<MemberId, voters_max>;

}  // namespace inquest
