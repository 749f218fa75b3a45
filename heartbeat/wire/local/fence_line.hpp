// The protocol between inquestd, which submits jobs, and inquest-fenced, which runs the agents and
// reports. SOCK_SEQPACKET on /run/inquest/fenced.sock, one JSON object per message.
//
//   {"order":"off","id":7,"device":{"name":"bmc-n3","agent":"fence_ipmilan",
//    "options":{"ip":"192.0.2.9","username":"inquest"},"secrets":"bmc-n3"},
//    "node":"n3","plug":"","timeout_ms":60000,"check_first":false}
//   {"order":"on","id":11,"device":{..},"node":"n3","plug":"","timeout_ms":60000}
//   {"order":"probe","id":8,"device":{..},"node":"n3","plug":"","timeout_ms":20000}
//   {"order":"rehearse","id":9,"device":{..},"node":"n3","plug":"","timeout_ms":20000}
//   {"order":"ceph","id":12,"device":{..},"node":"n3","plug":"192.0.2.3","timeout_ms":15000,
//    "action":"mark-dead","started_before":1767225600}
//   {"order":"identify","id":13,"device":{..},"node":"n3","plug":"","timeout_ms":10000}
//   {"order":"identify-host","id":14}
//   {"order":"give-up","id":7}
//   {"order":"notify","id":10,"program":"/usr/local/bin/page","environment":{"INQUEST_EVENT":
//    "fence"},"timeout_ms":10000}
//
//   {"id":7,"answer":"begun","why":"","took_ms":1,"steps":[]}
//   {"id":7,"answer":"off","why":"status said off 1.2 s after the order","took_ms":3120,
//    "steps":[]}
//
// Every job except `give-up` gets exactly one final report, whatever happens; `begun` may come
// first. No message contains a secret: a device names the file that has its secrets.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/words.hpp"
#include "heartbeat/core/settings/fence_topology.hpp"
#include "heartbeat/wire/bus/power_reply.hpp"
#include "heartbeat/wire/bytes/sanitize.hpp"

#include <tl/expected.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace inquest::wire {

/// A message longer than this is refused unread.
inline constexpr std::size_t fence_message_bytes_max = 64 * 1024;
inline constexpr std::size_t agent_why_bytes_max = 400;
inline constexpr std::size_t fence_steps_max = 16;
inline constexpr std::size_t notify_variables_max = 32;
inline constexpr std::size_t notify_value_bytes_max = 1024;
inline constexpr std::size_t notify_program_bytes_max = 255;
inline constexpr std::uint64_t agent_job_id_max = std::uint64_t{1} << 53;  ///< exact in any JSON

/// A file beside the socket. inquestd creates it when it has unfenced this node's storage. The
/// guard removes it, and repeats the autostarts that have failed.
inline constexpr const char* unfenced_file = "unfenced";

/// Chosen by the client, 1..agent_job_id_max. It must not be reused while the job runs.
using AgentJobId = Strong<std::uint64_t, struct AgentJobIdTag>;

/// What an agent needs to know of a device. The plug is in the AgentCall.
struct AgentDevice {
    std::string name;
    std::string agent;
    std::vector<FenceOption> options;  ///< ascending by name, each once
    std::string secrets;               ///< empty: it has none

    friend bool operator==(const AgentDevice&, const AgentDevice&) = default;
};

/// One device, asked about one node.
struct AgentCall {
    AgentDevice device;
    std::string node;
    std::string plug;                          ///< empty: the device has one machine
    Duration timeout = fence_timeout_default;  ///< of the whole job, waiting included

    friend bool operator==(const AgentCall&, const AgentCall&) = default;
};

/// Whether to query the status first. If it says off, that is the proof, and no action follows.
enum class CheckFirst : std::uint8_t { no, yes };

struct FenceOff {
    AgentJobId id;
    AgentCall call;
    CheckFirst check_first = CheckFirst::no;
    /// First, one IPMI session reads the BMC's identity, switches off and reads the status. The
    /// inquest-fenced of 0.5 closes the connection on which such a job arrives.
    bool identifies = false;

    friend bool operator==(const FenceOff&, const FenceOff&) = default;
};

/// Unfences the node: the device restores its access.
struct FenceOn {
    AgentJobId id;
    AgentCall call;

    friend bool operator==(const FenceOn&, const FenceOn&) = default;
};

/// Tests whether the device could fence the node. Changes nothing.
struct FenceProbe {
    AgentJobId id;
    AgentCall call;

    friend bool operator==(const FenceProbe&, const FenceProbe&) = default;
};

/// All steps of a power-off but the last, each with its time.
struct FenceRehearse {
    AgentJobId id;
    AgentCall call;

    friend bool operator==(const FenceRehearse&, const FenceRehearse&) = default;
};

/// Cancels the job, which then reports `failed`.
struct FenceGiveUp {
    AgentJobId id;

    friend bool operator==(const FenceGiveUp&, const FenceGiveUp&) = default;
};

/// Runs a program of this node for an alert.
struct FenceNotify {
    AgentJobId id;
    std::string program;                   ///< absolute
    std::vector<FenceOption> environment;  ///< ascending by name, each once; INQUEST_*
    Duration timeout = fence_timeout_min;

    friend bool operator==(const FenceNotify&, const FenceNotify&) = default;
};

/// The agent that has these actions.
inline constexpr std::string_view ceph_action_agent = "fence_ceph";

enum class CephAction : std::uint8_t { elect, mark_dead };

constexpr std::string_view word(CephAction action) {
    switch (action) {
        case CephAction::elect: return "elect";
        case CephAction::mark_dead: return "mark-dead";
    }
    return "?";
}

/// Shortens Ceph's recovery from the loss of the node. It proves nothing, and runs beside the
/// device's other jobs.
struct FenceCephAction {
    AgentJobId id;
    AgentCall call;
    CephAction action = CephAction::elect;
    std::uint64_t started_before = 0;  ///< seconds since 1970; `mark_dead` spares younger OSDs

    friend bool operator==(const FenceCephAction&, const FenceCephAction&) = default;
};

/// Asks a BMC over the network which machine it belongs to. Every other job of the device goes
/// first. `why` of its `done` is the identity (fence_identity.hpp).
struct FenceIdentify {
    AgentJobId id;
    AgentCall call;

    friend bool operator==(const FenceIdentify&, const FenceIdentify&) = default;
};

/// Asks the same of this host's own BMC, in-band.
struct FenceIdentifyHost {
    AgentJobId id;

    friend bool operator==(const FenceIdentifyHost&, const FenceIdentifyHost&) = default;
};

using AgentJob = std::variant<FenceOff, FenceOn, FenceProbe, FenceRehearse, FenceGiveUp,
                              FenceNotify, FenceCephAction, FenceIdentify, FenceIdentifyHost>;

enum class AgentOutcome : std::uint8_t {
    begun,   ///< the job's first process runs; the final report follows
    off,     ///< the device's status says so: the proof
    ready,   ///< a probe or a rehearsal: the device could do it
    failed,  ///< whatever else happened, a time-out included
    done,    ///< a job of any other kind has succeeded
};

constexpr std::string_view word(AgentOutcome outcome) {
    switch (outcome) {
        case AgentOutcome::begun: return "begun";
        case AgentOutcome::off: return "off";
        case AgentOutcome::ready: return "ready";
        case AgentOutcome::failed: return "failed";
        case AgentOutcome::done: return "done";
    }
    return "?";
}
inline constexpr std::size_t agent_outcomes = word_count<AgentOutcome>();

/// One step of a rehearsal.
struct FenceStep {
    enum class Outcome : std::uint8_t { good, bad };

    std::string step;
    Outcome outcome = Outcome::good;
    Duration took{};
    std::string why;  ///< what was seen
    PowerReply power = PowerReply::none;

    friend bool operator==(const FenceStep&, const FenceStep&) = default;
};

constexpr std::string_view word(FenceStep::Outcome outcome) {
    switch (outcome) {
        case FenceStep::Outcome::good: return "good";
        case FenceStep::Outcome::bad: return "bad";
    }
    return "?";
}

struct AgentReport {
    AgentJobId id;
    AgentOutcome answer = AgentOutcome::failed;
    std::string why;  ///< for a person; cut to agent_why_bytes_max
    Duration took{};  ///< since the job was received
    std::vector<FenceStep> steps;
    PowerReply power = PowerReply::none;  ///< any other value replaces `why` on the line
    std::string guid{};  ///< in hexadecimal digits, if that session of a FenceOff has ended in off

    friend bool operator==(const AgentReport&, const AgentReport&) = default;
};

AgentJobId id_of(const AgentJob& job);

/// The call of this device for this member, with the member's plug.
AgentCall call_of(const FenceDevice& device, MemberId member, const std::string& node);

/// One line of JSON. The texts of a report are made sanitize(), so the reader accepts them. The
/// texts of a job are not changed, because an agent would misread them; the reader refuses such a
/// job.
std::string to_text(const AgentJob& job);
std::string to_text(const AgentReport& report);

/// The message, or what is wrong with it. Strict: a field that is missing, unknown or out of its
/// bounds is an error.
tl::expected<AgentJob, std::string> parse_agent_job(std::string_view text);
tl::expected<AgentReport, std::string> parse_agent_report(std::string_view text);

}  // namespace inquest::wire
