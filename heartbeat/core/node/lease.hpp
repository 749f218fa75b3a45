// This node's lease: its right to run guarded VMs, which others give and which ends by itself.
//
// Each voter's beat names the newest beat of this node that it has heard. That grant lasts for the
// length of the lease from the instant at which the beat was sent. The lease ends that long after
// the latest instant such that a *lease quorum* of the settled voters has granted beats sent at or
// after it: so many that the others are no majority, and cannot condemn without them
// (docs/internals/safety.md).
//
// A node that has missed a change of the voters also counts a lease quorum of any other set, if
// each of its grants names that set.
//
// A grant is a statement about the past, so a delayed or repeated one only makes a lease shorter.
// The daemon and the simulator read only their own lease here: a node knows the others' leases from
// its ledger.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/settings/grant.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace inquest {

/// The fewest voters without which the others are no majority. Pre: voters > 0. Result: 1..voters.
/// Two of four are enough: a split into two halves stops no VM, and neither half can condemn.
constexpr std::size_t lease_quorum(std::size_t voters) { return voters - voters / 2; }

static_assert(lease_quorum(1) == 1 && lease_quorum(2) == 1 && lease_quorum(3) == 2 &&
              lease_quorum(4) == 2);
static_assert(lease_quorum(5) == 3);

/// The send time of each beat, as far back as a lease reaches.
class SendTimes {
 public:
    /// Remembers at least the beats of the last `history`.
    explicit SendTimes(Duration history) { keep(history); }
    void keep(Duration history) { spacing_ = history / (capacity / 2); }

    /// Records a beat; the clocks were read before it was sent. Sequences rise.
    void sent(Sequence sequence, const ClockSample& when);
    /// When this beat was sent, or a moment before; nullopt if it never was, or too long ago.
    std::optional<ClockSample> of(Sequence sequence) const;
    Sequence newest() const { return newest_; }
    /// Forgets all beats.
    void forget() { kept_ = 0; }

 private:
    static constexpr std::size_t capacity = 512;
    struct SendTime {
        Sequence first;  ///< of the beats from here to the next element
        ClockSample when;
    };
    const SendTime& back(std::size_t steps) const {
        return ring_[(next_ + capacity - 1 - steps) % capacity];
    }

    Duration spacing_;
    std::array<SendTime, capacity> ring_{};
    std::size_t next_ = 0;
    std::size_t kept_ = 0;
    Sequence newest_;
};

/// One voter's part of the lease.
struct GrantHeld {
    MemberId voter;
    std::optional<ClockSample> sent;  ///< the send time of its newest granted beat, if any
};

/// The end of a lease, which a daemon hands to the next one of the same boot.
struct LeaseEnd {
    ClockSample read{};
    Duration left{};    ///< at that reading
    Duration length{};  ///< of a whole lease, at that reading

    Duration remaining(const ClockSample& now) const;
};

class Lease {
 public:
    /// Pre: length > 0.
    Lease(MemberId self, Session session, Duration length)
        : self_(self), session_(session), length_(length), send_times_(length) {}

    /// Sets the voters from the ledger. Grants among the previous voters keep their end: all were
    /// given before the new voters could condemn without the old. `grants`: this node grants itself
    /// too.
    void update_from(const VoterSet& voters, bool grants, const ClockSample& when);
    /// The new length applies to earlier grants at once. A node shortens its lease before it
    /// reports that, and lengthens it only afterwards.
    void set_length(Duration length);
    /// Ends the lease now. Only grants of later beats begin a new one.
    void end();

    /// The lease of the previous daemon lasts until its end, and never longer.
    void inherit(const LeaseEnd& end) { inherited_ = end; }
    LeaseEnd ending(const ClockSample& now) const { return {now, remaining(now), length_}; }

    void sent(Sequence sequence, const ClockSample& when) { send_times_.sent(sequence, when); }
    /// `voter` says that among `voters` it grants this beat.
    void granted(MemberId voter, const VoterSet& voters, const Grant& grant);

    /// The remaining time; zero: there is no lease.
    Duration remaining(const ClockSample& now) const;
    /// True if this node knows whose grants it needs, so that it can get a lease.
    bool expected() const { return !voters_.empty(); }
    Duration length() const { return length_; }
    /// The settled voters and what they have granted, ascending by id.
    FixedVector<GrantHeld, voters_max> grants(const ClockSample& now) const;

 private:
    /// A voter's newest grant among voters that are not this node's.
    struct ForeignGrant {
        GrantHeld grant;
        VoterSet voters;
    };

    void count_foreign(const ForeignGrant& fresh);
    std::optional<ClockSample> anchor(const ClockSample& now) const;

    MemberId self_;
    Session session_;
    Duration length_;
    SendTimes send_times_;
    VoterSet voters_;
    bool grants_ = false;
    LeaseEnd inherited_;
    std::array<std::optional<ClockSample>, voters_max> newest_{};  ///< by index in voters_
    FixedVector<ForeignGrant, 2 * voters_max> foreign_;
    std::optional<ClockSample> kept_;  ///< the lease from earlier voters or grants
};

}  // namespace inquest
