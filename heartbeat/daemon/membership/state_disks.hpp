// Whether the disk under the state directory takes writes: this node's own, and those of the other
// members as they report them. Pure: time is an argument.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/wire/bus/state_disk_report.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <string>

namespace inquest::daemon {

/// A disk hangs once a write has been pending for so long.
inline constexpr Duration disk_hangs_after{std::chrono::seconds(10)};
/// A disk that failed or hung must work for so long before its node votes again.
inline constexpr Duration disk_trusted_after{std::chrono::seconds(10)};

struct DiskEvidence {
    bool is_full = false;
    std::optional<Error> error{};  ///< of the last write
    bool is_pending = false;       ///< a write has not returned in time
};

class OwnDisk {
 public:
    /// Call it about once a second, and whenever the evidence changes.
    void update_from(const DiskEvidence& evidence, Instant now);
    const wire::StateDiskReport& report() const { return report_; }

 private:
    wire::StateDiskReport report_;
    std::optional<Instant> pending_at_;  ///< the last call, if a write was pending then
    Duration pending_for_{};
    Instant trusted_at_{};
    Instant full_until_{};  ///< errors until then count as those of a full disk
};

/// A report stands until its member shows otherwise, also while that member is away.
class PeerDisks {
 public:
    void take(MemberId member, const wire::StateDiskReport& report, Instant now);
    /// Another message of that member has come. True if it has stopped repeating its report, which
    /// means that the disk works.
    bool has_recovered(MemberId member, Instant now) const;
    /// Forgets members that were removed.
    void update_from(const ClusterState& state);
    wire::StateDiskReport report(MemberId member) const;

 private:
    struct Received {
        wire::StateDiskReport report;
        Instant at{};
    };
    std::map<MemberId, Received> bad_;
};

/// Fact, cause and remedy; nothing for a disk that works.
std::optional<std::string> disk_error(const wire::StateDiskReport& report);

}  // namespace inquest::daemon
