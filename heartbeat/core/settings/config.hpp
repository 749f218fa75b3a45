// What the core must know of a cluster, and the relations that make such a configuration safe.
//
// Addresses and interfaces are not here: the core knows paths by number and never sends a byte.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/base/words.hpp"
#include "heartbeat/core/settings/fence_topology.hpp"
#include "heartbeat/core/settings/recovery_policy.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest {

using namespace std::chrono_literals;

/// Timings of one cluster; the values are the profile `default` (docs/internals/verdicts.md).
struct Timing {
    Duration beat_interval{100ms};  ///< each path beats this often
    Duration path_limit{400ms};     ///< silence that makes a path silent
    Duration condemn_after{3s};     ///< unanimous silence since the last beat heard by anyone
    Duration boot_grace{30s};       ///< how long "not heard yet" is an excuse
    Duration lease{30s};            ///< how long VMs survive a loss of all networks
    Duration restart_grace{3s};     ///< how long the keeper covers for a dead daemon
    Duration watchdog{10s};         ///< from the last feed that a lease allowed to the reset
    Duration margin{500ms};         ///< slack in the wait for a node that resets itself
    Duration pulse_limit{1s};       ///< a pulse that stands still for so long is frozen (RDMA)

    /// The column `fast`.
    static constexpr Timing fast() { return {10ms, 40ms, 400ms, 10s, 2s, 1s, 5s, 500ms, 50ms}; }

    /// `inquest init` founds with these: a restart of a host's networking takes up to 10 s.
    static constexpr Timing founding() { return {.condemn_after = 10s, .watchdog = 23s}; }

    /// Waking later than this is a stall: evidence that came meanwhile may be missing.
    constexpr Duration stall_limit() const { return beat_interval / 2; }

    /// How long the cluster waits for a running daemon whose lease is not renewed. A longer lease
    /// is meant for an outage of all nodes, and must not delay the recovery of one.
    constexpr Duration unrenewed_limit() const {
        return std::min(lease, std::max<Duration>(30s, 3 * condemn_after));
    }

    friend constexpr bool operator==(const Timing&, const Timing&) = default;
};

inline constexpr Duration beat_interval_min{2ms};
inline constexpr Duration beat_interval_max{10s};
/// Devices count whole seconds, twice, and one second is what a daemon that dies again waits.
inline constexpr Duration watchdog_min{5s};
inline constexpr int limit_intervals_min =
    3;  ///< fewer, and one lost beat beside jitter is a fault

static_assert(Timing{}.path_limit >= limit_intervals_min * Timing{}.beat_interval);
static_assert(Timing::fast().path_limit >= limit_intervals_min * Timing::fast().beat_interval);

enum class PathKind : std::uint8_t { udp, l2, rdma, disk };
enum class Role : std::uint8_t { voter, witness };
enum class Switched : std::uint8_t { on, off };

constexpr std::string_view word(Role role) {
    switch (role) {
        case Role::voter: return "voter";
        case Role::witness: return "witness";
    }
    return "?";
}

constexpr std::string_view word(PathKind kind) {
    switch (kind) {
        case PathKind::udp: return "udp";
        case PathKind::l2: return "l2";
        case PathKind::rdma: return "rdma";
        case PathKind::disk: return "disk";
    }
    return "?";
}

/// Its addresses are those of an IP network, over which the members can also agree. A card for RDMA
/// has such addresses too.
constexpr bool is_ip(PathKind kind) { return kind == PathKind::udp || kind == PathKind::rdma; }

constexpr bool has_port(PathKind kind) { return kind != PathKind::disk; }

struct PathConfig {
    std::string name;
    PathKind kind = PathKind::udp;
    std::string fate;  ///< its failure domain: switch, card, cable
    Switched admin = Switched::on;

    friend bool operator==(const PathConfig&, const PathConfig&) = default;
};

struct MemberConfig {
    MemberId id;
    std::string name;
    Role role = Role::voter;
    bool votes = true;          ///< at most voters_max members do
    std::vector<PathId> paths;  ///< the paths that this member is on
    bool joined = true;         ///< false: only invited, so it cannot be lost
    FenceTopology fence;        ///< how it is switched off

    friend bool operator==(const MemberConfig&, const MemberConfig&) = default;
};

struct ClusterConfig {
    std::string name;
    Timing timing;
    std::vector<PathConfig> paths;      ///< PathId is the index into this list
    std::vector<MemberConfig> members;  ///< in the order of the file
    std::uint32_t hash = 0;             ///< digest of the file, so that nodes notice a difference
    std::vector<FenceDevice> devices;   ///< ascending by name
    FenceRateLimit storm;
    std::optional<std::uint16_t> overcommit_percent{};  ///< nothing: the file has no such key
    std::optional<RecoveryPolicy> recovery{};           ///< nothing: the file has no such table

    friend bool operator==(const ClusterConfig&, const ClusterConfig&) = default;
};

/// One relation that a configuration breaks. `where` is a key of cluster.toml such as
/// `timing.path_limit` or `path.2.name` (the second [[path]]); the reader adds file and line.
struct Problem {
    enum class Severity : std::uint8_t { error, warning };
    Severity severity = Severity::error;
    std::string where;
    std::string what;    ///< what is wrong, and why that hurts
    std::string remedy;  ///< what to do
};

/// All relations between the parts of a configuration; empty when it is sound.
std::vector<Problem> problems(const ClusterConfig& cluster);

/// Members that vote.
int voters(const ClusterConfig& cluster);

/// Is it fit to name a cluster, a node or a path?
bool is_valid_name(std::string_view name);
inline constexpr const char* name_rule = "use 1 to 63 of a-z, 0-9 and -, beginning with a letter";

}  // namespace inquest
