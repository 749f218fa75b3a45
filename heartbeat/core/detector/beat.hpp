// The content of a heartbeat (a beat): its sender, its number, and what the sender hears of every
// peer.
//
// The rows let every node tell a lost node from a network partition: the rows of all members form
// the whole matrix. heartbeat/wire encodes and authenticates beats.
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/path_state.hpp"
#include "heartbeat/core/settings/grant.hpp"

#include <cstdint>
#include <optional>

namespace inquest {

/// The peer's last beat on this path, and how long this node held the reply. The peer computes the
/// round-trip time of the path from it.
struct Echo {
    std::uint16_t sequence_low = 0;  ///< low 16 bits of the sequence heard
    std::uint32_t held_ns = 0;       ///< arrival to sending, at most ~4.29 s

    friend constexpr bool operator==(const Echo&, const Echo&) = default;
};

/// Ages travel in whole milliseconds; this one means "never, or longer ago than that".
inline constexpr std::uint16_t age_unknown_ms = 0xffff;

/// The sender's testimony about one peer.
struct PeerRow {
    MemberId peer;
    Incarnation incarnation;                   ///< newest one heard; 0 = never heard
    std::uint16_t age_ms = age_unknown_ms;     ///< since the peer's last direct beat
    bool relayed = false;                      ///< its beats reach the sender through other members
    bool left = false;                         ///< it said goodbye and has not been heard since
    std::optional<Echo> echo;                  ///< of the path this beat travels on
    std::optional<Grant> grant;                ///< by a voter alone: the newest beat of any path
    FixedVector<PathStatus, paths_max> cells;  ///< one a path, in the cluster's order

    friend constexpr bool operator==(const PeerRow&, const PeerRow&) = default;
};

/// A beat with more rows has no room for an echo and a grant in each of them. Its rows then take
/// turns: each has both in one of `answer_turns` intervals.
inline constexpr std::size_t whole_rows_max = 31;
inline constexpr std::size_t answer_turns = 7;
inline constexpr std::size_t answers_max = (members_max - 1 + answer_turns - 1) / answer_turns;

struct Beat {
    MemberId sender;
    MemberId via = no_member_id;  ///< the relaying member; no_member_id: direct
    PathId path;                  ///< the path it travels on
    Incarnation incarnation;
    Session session;
    Sequence sequence;
    std::uint32_t boot_tag = 0;     ///< digest of the sender's kernel boot id
    std::uint32_t config_hash = 0;  ///< digest of the sender's cluster configuration
    bool goodbye = false;           ///< the sender shuts down cleanly
    bool stalled = false;           ///< the sender woke late, and cannot testify yet
    bool restarting = false;        ///< from the keeper: the daemon died, the node runs
    bool stranded = false;          ///< the sender has lost both the ledger and its storage
    std::uint8_t paths = 0;         ///< cells in each row, 1..paths_max
    VoterSet voter_set;             ///< among whom its grants count; the sender is one of them
    FixedVector<PeerRow, members_max - 1> row;

    friend constexpr bool operator==(const Beat&, const Beat&) = default;
};

}  // namespace inquest
