// The columns of the catalogue of findings.
#pragma once

#include "heartbeat/api/findings.hpp"
#include "heartbeat/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <string_view>

namespace inquest::health {

using api::Finding;
using api::Severity;

/// The source says which nodes detect a finding, and where they look.
enum class Source : std::uint8_t {
    cluster,  ///< every node that has the quorum
    host,     ///< one node, in the replies of its inquestd
    machine,  ///< one node, in /proc and /run
    doctor,   ///< one node, by a check of `inquest doctor`
};

/// The exit code of `inquest status` on a node that sees the finding itself. Scripts rely on it, so
/// a new finding has `healthy`.
using StatusExit = wire::Exit;

/// How a message treats it.
enum class Told : std::uint8_t {
    warning,
    if_armed,    ///< as a warning, but not while the cluster only observes
    failure,     ///< with its downtimes, and what Inquest did
    ended_boot,  ///< as a failure, even if it is over before the message leaves
    outage,      ///< as a failure of the VM in its subject
};

/// Where its row in `inquest doctor` is `failed`. Elsewhere the row is a warning.
enum class Fails : std::uint8_t { nowhere, on_its_node, everywhere };

/// Kinds of causes, as bits. Of two causes the earlier kind gets the effect.
using Causes = unsigned;
inline constexpr Causes failed = 1U << 0;     ///< a node is lost, and its VMs with it
inline constexpr Causes away = 1U << 1;       ///< a node is not heard, or somebody works on it
inline constexpr Causes closed = 1U << 2;     ///< a node takes no VMs
inline constexpr Causes cut = 1U << 3;        ///< a path is down
inline constexpr Causes lossy = 1U << 4;      ///< a path is unreliable
inline constexpr Causes unfenced = 1U << 5;   ///< a node's fencing would fail
inline constexpr Causes part = 1U << 6;       ///< a daemon, watchdog or disk of a node fails
inline constexpr Causes stuck = 1U << 7;      ///< a VM cannot run or leave, for a reason of its own
inline constexpr Causes wrong = 1U << 8;      ///< a fence device gives false answers
inline constexpr Causes alone = 1U << 9;      ///< this node knows nothing current of the cluster
inline constexpr Causes probed = 1U << 10;    ///< a fence device fails its probes
inline constexpr Causes bad_bond = 1U << 11;  ///< a bond uses a leg that does not reach the peers

/// Outlasts the longest pause between two checks of a fault, and the check itself.
inline constexpr Duration after_recheck = std::chrono::minutes(15);
inline constexpr Duration never = Duration::max();

struct Row {  // NOLINT(clang-analyzer-optin.performance.Padding): in the order of reading
    std::string_view code;
    std::string_view meaning;  ///< for the manual
    Severity severity = Severity::warning;
    Source source = Source::cluster;
    StatusExit status = StatusExit::healthy;
    Told told = Told::warning;
    Duration delay = std::chrono::minutes(2);  ///< before its message
    /// Codes that are stages of one fault share a topic, and so one `since` and one message. The
    /// nodes compare topics, also across releases. Empty: the code.
    std::string_view topic{};
    Causes is = 0;
    Causes on_node = away;         ///< hide it, if they are on its node
    Causes of_subject = 0;         ///< hide it, if they have its subject
    Causes at_onset = 0;           ///< hide it, if it began with them
    Duration settles{};            ///< it shows only once it has lasted so long
    bool is_symptom = false;       ///< under a cause it counts, but is not named
    std::string_view predicate{};  ///< follows the subject, in a finding of inquestd or `doctor`
    Fails fails = Fails::nowhere;
};

}  // namespace inquest::health
