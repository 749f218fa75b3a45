// The messages between members besides Raft's own: requests and reports, and the coordinator's
// replies. Version 1; each is one small datagram. The decoders accept any bytes.
#pragma once

#include "heartbeat/agreement/host_reports.hpp"
#include "heartbeat/agreement/request.hpp"
#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/ledger/entry.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <variant>

namespace inquest::agreement {

/// Selects the decoder. The bus has the same channels.
enum class Channel : std::uint8_t { ledger, snapshot, request, reply };

/// The sender has applied the log durably up to this index, and it has this hash. Its bus has the
/// keys of that state.
struct ProgressReport {
    std::uint64_t index = 0;
    std::uint64_t hash = 0;

    friend bool operator==(const ProgressReport&, const ProgressReport&) = default;
};

/// The sender has applied the log durably up to this index, but its bus still loads the keys.
struct LoadingReport {
    std::uint64_t index = 0;

    friend bool operator==(const LoadingReport&, const LoadingReport&) = default;
};

/// The sender's program reads this level and all below it. It is sent while the cluster's level is
/// lower.
struct LevelReport {
    Level level = 0;

    friend bool operator==(const LevelReport&, const LevelReport&) = default;
};

/// This device has just reported "off", and had reported "on" while that boot was heard.
struct PowerOffReport {
    MemberId member;
    Incarnation incarnation;
    std::string device;

    friend bool operator==(const PowerOffReport&, const PowerOffReport&) = default;
};

/// The sender's disk has this committed condemnation, and its last grant to the member is at least
/// so old.
struct GrantAgeReport {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    Duration age{};

    friend bool operator==(const GrantAgeReport&, const GrantAgeReport&) = default;
};

/// A restored member asks each member for a LogStatus (restored_voter.hpp).
struct LogQuery {
    std::uint64_t nonce = 0;

    friend bool operator==(const LogQuery&, const LogQuery&) = default;
};

struct LogStatus {
    std::uint64_t nonce = 0;  ///< of the query
    ledger::Term term;
    ledger::Term last_term;
    ledger::Index last_index;
    std::vector<MemberId> voters{};  ///< during a change, the old and the new ones
    /// The sender leads, and a majority without the asker has answered it since the first query.
    bool leads_without_asker = false;
    Level level = 0;  ///< of the cluster

    friend bool operator==(const LogStatus&, const LogStatus&) = default;
};

/// ResourceReport, FindingReport, PowerOffReport, LogQuery and LoadingReport go to all members; the
/// others go to the coordinator.
using Request =
    std::variant<ClusterEntry, ProgressReport, ResourceReport, LevelReport, PowerOffReport,
                 FindingReport, GrantAgeReport, LogQuery, LoadingReport>;

/// The coordinator's reply to a request that is not applied yet: it is refused, or waits.
struct Reply {
    RequestId request;
    std::uint64_t term = 0;  ///< in which the coordinator leads
    EntryRefusal refusal = EntryRefusal::none;
    Blocker blocker = Blocker::none;

    friend bool operator==(const Reply&, const Reply&) = default;
};

/// The coordinator's reply to a ProgressReport: its time of day.
struct ClockReport {
    std::int64_t wall_seconds = 0;  ///< since 1970

    friend bool operator==(const ClockReport&, const ClockReport&) = default;
};

using Answer = std::variant<Reply, ClockReport, LogStatus>;

wire::Bytes encode(const Request& request);
wire::Bytes encode(const Answer& answer);
/// Nothing where the bytes are not what encode() writes.
std::optional<Request> decode_request(std::span<const std::byte> bytes);
std::optional<Answer> decode_answer(std::span<const std::byte> bytes);

/// A report counts for so many report intervals.
inline constexpr int reports_missed_max = 5;

}  // namespace inquest::agreement
