// All that a node knows, as plain data with names: for `status`, `paths`, metrics and tests.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/base/time_histogram.hpp"
#include "heartbeat/core/detector/path_state.hpp"
#include "heartbeat/core/detector/spread.hpp"
#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/core/node/running_vms.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest {

struct PathReport {
    std::size_t path = 0;
    PathStatus status;
    std::string reason;  ///< empty while fresh
    Instant since{};
    std::optional<Duration> age;  ///< of the newest beat; nothing: never heard
    std::optional<Duration> rtt;
    double loss = 0;  ///< 0..1, of what the peer sent
    // Over the last minutes; nothing: too little was heard yet.
    std::optional<Percentiles<double>> losses;
    std::optional<Percentiles<Duration>> rtts;
    std::optional<Percentiles<Duration>> jitter;  ///< of the round trips
    TimeHistogram trips;                          ///< all since the beginning
    std::uint64_t flaps = 0;
};

struct PeerReport {
    std::string name;
    Verdict verdict = Verdict::unknown;
    Instant since{};
    std::string reason;
    Incarnation incarnation;
    Session session;
    bool votes = false;
    bool relayed = false;  ///< its beats come through another member
    bool config_differs = false;
    bool has_duplicate = false;  ///< two machines beat under its name
    /// The smallest margin to silence on all paths, now or in the last minutes; zero: it was
    /// silent. Nothing: never heard.
    std::optional<Duration> margin;
    std::optional<Duration> self_fence_left;  ///< condemned: until self-fencing counts
    std::vector<PathReport> paths;            ///< only those that both nodes are on
};

struct RowReport {
    std::string peer;
    std::optional<Duration> age;
    bool relayed = false;
    std::vector<PathStatus> cells;
};

struct ViewReport {
    std::string observer;
    bool current = false;
    bool stalled = false;
    std::string via;  ///< who relays it, empty if it comes straight
    Duration age{};
    std::vector<RowReport> rows;
};

struct Stalls {
    std::uint64_t count = 0;
    Duration total{};
    Duration longest{};
    bool cannot_testify = false;  ///< three in a row
};

/// One voter's grant: the send time of the newest beat that it has acknowledged.
struct GrantReport {
    std::string voter;
    std::optional<Duration> age;  ///< of that beat; nothing: none in this session
};

struct LeaseReport {
    std::optional<Duration> remaining;  ///< nothing: no voters are known that could grant one
    Duration length{};
    std::vector<GrantReport> grants;
};

struct WatchdogReport {
    bool open = false;
    Duration reset_within{};  ///< of the last feed that a lease allowed
    bool fed = false;
    std::optional<Duration> starved_for;
    RunningVms guests = RunningVms::unknown;
};

/// The fault of one path, in the same words on every node that has the same matrix.
struct PathFault {
    std::string path;
    std::string node;  ///< on whose side the fault is; empty: on no single one
    std::string what;
};

struct NodeReport {
    std::string name;
    Incarnation incarnation;
    Session session;
    bool quorate = false;
    int partition_votes = 0;
    int voters = 0;
    bool isolated = false;
    Stalls stalls;
    LeaseReport lease;
    WatchdogReport watchdog;
    std::vector<std::string> faults;  ///< a sentence for each fault, naming the side that it is on
    std::vector<PathFault> path_faults{};
    std::vector<PeerReport> peers;
    std::vector<ViewReport> views;
};

}  // namespace inquest
