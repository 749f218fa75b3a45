// Computes the verdict on one peer from the views of all reachable members. The rules are the table
// in docs/internals/verdicts.md.
//
// The caller updates the matrix first. judge() is a pure function and applies no hysteresis. `lost`
// means that a quorum does not hear the peer. It does not prove that the peer is down: only fencing
// does.
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/matrix.hpp"
#include "heartbeat/core/detector/roster.hpp"

#include <cstdint>
#include <optional>
#include <string_view>

namespace inquest {

enum class Verdict : std::uint8_t {
    unknown,
    alive,
    degraded,
    suspect,
    partitioned,
    lost,
    isolated,  ///< applies only to this node
    left,
    // Refinements of `lost`. Node sets them; judge() never returns them.
    hung,    ///< its RDMA card answers, but its software has stopped
    held,    ///< condemned, but fencing is on hold because too many nodes failed
    fenced,  ///< a receipt confirms that it runs no guarded VM
};

std::string_view word(Verdict verdict);

/// A verdict with its evidence. The lists hold indexes into the roster.
struct PeerAssessment {
    Verdict verdict = Verdict::unknown;
    FixedVector<std::uint8_t, members_max> hearing;      ///< hear the peer
    FixedVector<std::uint8_t, members_max> doubting;     ///< have a late path to it
    FixedVector<std::uint8_t, members_max> not_hearing;  ///< testify that they do not hear it
    FixedVector<std::uint8_t, members_max> abstaining;   ///< reachable, but blind or stalled
    int not_hearing_votes = 0;
    int partition_votes = 0;  ///< votes in this node's partition
    int voters = 0;
    bool quorate = false;
    bool relayed = false;               ///< its beats reach this node through another member
    bool restarting = false;            ///< its newest beat here came from its keeper
    std::optional<Instant> last_heard;  ///< newest beat that any member of the partition heard
};

struct VerdictInput {
    std::size_t peer;
    Incarnation newest;                 ///< newest incarnation of the peer that this node knows
    Incarnation own;                    ///< this node's own incarnation
    std::optional<Instant> last_known;  ///< its newest beat here, direct or relayed
    Instant alone_until;                ///< until then this node was isolated or had no quorum
    Duration path_limit;                ///< the longest that any member still uses
    bool relayed;                       ///< this node has a recent beat of the peer by relay
    bool left;                          ///< the peer said goodbye to this node
    bool restarting;                    ///< its newest beat came from its keeper
    bool ever_heard;                    ///< by this node, in this session
    bool boot_grace_over;               ///< this node has run for longer than boot_grace
    bool has_departed = false;          ///< by the ledger, and this session has never heard it
};

/// Pre: input.peer is not this node.
PeerAssessment judge(const Matrix& matrix, const Roster& roster, const VerdictInput& input,
                     Instant now);

}  // namespace inquest
