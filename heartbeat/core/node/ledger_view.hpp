// The core's view of this node's ledger: the voters, the condemned nodes, the committed boots, and
// whether the cluster is armed.
//
// It covers the whole log, committed or not. A voter stops granting when it appends a condemnation,
// before its acknowledgement leaves. It grants again when that entry is truncated, or when the
// acquittal is committed (docs/internals/safety.md).
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/core/settings/cause.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/core/settings/grant.hpp"
#include "heartbeat/core/settings/receipt.hpp"

#include <cstdint>
#include <optional>

namespace inquest {

/// One member's condemnation as this node's ledger has it.
struct KnownCondemnation {
    enum class Stage : std::uint8_t {
        appended,   ///< in the log, and perhaps truncated again
        committed,  ///< decided
        held,       ///< committed, but fencing is on hold (Hold)
        fenced,     ///< a receipt says that the incarnation runs nothing any more
    };
    MemberId member;
    Incarnation incarnation;  ///< this one and all before it
    std::uint64_t index = 0;  ///< of its entry
    Stage stage = Stage::appended;
    /// The time from a known commit until the watchdog has reset that boot for certain. Nothing: it
    /// has no trusted watchdog, or the entry is not committed.
    std::optional<Duration> self_fence_wait{};
    Receipt receipt = Receipt::none;  ///< only when `fenced`
    Cause cause = Cause::silence;
    Duration reset_wait{};  ///< the watchdog's part of self_fence_wait

    friend bool operator==(const KnownCondemnation&, const KnownCondemnation&) = default;
};

/// True if the condemnation is committed and has no receipt yet.
constexpr bool awaits_receipt(KnownCondemnation::Stage stage) {
    return stage == KnownCondemnation::Stage::committed || stage == KnownCondemnation::Stage::held;
}

/// A member's newest committed boot. A freshly booted node remembers no heartbeats, and needs this
/// to recognise a peer that has lost its boot counter.
struct KnownBoot {
    MemberId member;
    Incarnation incarnation;     ///< older ones are refused
    std::uint32_t boot_tag = 0;  ///< of the kernel that has this number; 0: not assigned yet
    bool has_departed = false;   ///< as in core/cluster/departure_rules.hpp
    std::optional<Duration> hang_limit{};  ///< as in core/cluster/self_fencing_rules.hpp

    friend bool operator==(const KnownBoot&, const KnownBoot&) = default;
};

/// Before the first view the core grants nothing and holds no lease. The caller passes each change
/// before any message that follows from it leaves this node.
struct LedgerView {
    VoterSet voters;      ///< of the last configuration that is settled; empty: none is known
    bool grants = false;  ///< this node is a voter, and its ledger is intact
    bool armed = false;   ///< verdicts have consequences
    /// The shortest lease of the timings that are appended and not applied yet.
    Duration lease_at_most = Duration::max();
    FixedVector<KnownCondemnation, members_max> condemned;
    FixedVector<KnownBoot, members_max> boots{};
    /// False: the members know this node by another machine, on which its VMs may still run. It
    /// sends no beat before they have accepted this one.
    bool may_send_beats = true;
    /// The index of the committed entry that has settled `voters`. Nothing during a change.
    std::optional<std::uint64_t> voters_settled{};
    /// This node cannot release VMs whose storage it has lost (placement/stranded.hpp).
    bool is_stranded = false;

    friend bool operator==(const LedgerView&, const LedgerView&) = default;
};

}  // namespace inquest
