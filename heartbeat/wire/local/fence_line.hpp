// What inquestd and inquest-fenced say to each other: the one orders, the other runs agents and
// answers. SOCK_SEQPACKET in /run/inquest/fenced.sock, one JSON object a message.
//
//   {"order":"off","id":7,"device":{"name":"bmc-n3","agent":"fence_ipmilan",
//    "options":{"ip":"192.0.2.9","username":"inquest"},"secrets":"bmc-n3"},
//    "node":"n3","plug":"","timeout_ms":60000,"look_first":false}
//   {"order":"on","id":11,"device":{..},"node":"n3","plug":"","timeout_ms":60000}
//   {"order":"probe","id":8,"device":{..},"node":"n3","plug":"","timeout_ms":20000}
//   {"order":"rehearse","id":9,"device":{..},"node":"n3","plug":"","timeout_ms":20000}
//   {"order":"give-up","id":7}
//   {"order":"notify","id":10,"program":"/usr/local/bin/page","environment":{"INQUEST_EVENT":
//    "fence"},"timeout_ms":10000}
//
//   {"id":7,"answer":"begun","why":"","took_ms":1,"steps":[]}
//   {"id":7,"answer":"off","why":"status said off 1.2 s after the order","took_ms":3120,
//    "steps":[]}
//
// Each order but `give-up` has exactly one last answer, whatever happens to it; `begun` may come
// before. No secret is ever in a message: a device names the file that has them.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/words.hpp"
#include "heartbeat/core/settings/fence_topology.hpp"
#include "heartbeat/wire/bytes/presentable.hpp"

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

/// The orderer's own number of an order, 1..fence_order_id_max; not used again while it runs.
using AgentJobId = Strong<std::uint64_t, struct AgentJobIdTag>;

/// A device as an agent needs to know it: whose plug it is stands in the order.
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
    Duration timeout = fence_timeout_default;  ///< of all that the order does, waiting included

    friend bool operator==(const AgentCall&, const AgentCall&) = default;
};

/// Is the node perhaps off by now? Then that is the proof, and nobody switches it off again.
enum class LookFirst : std::uint8_t { no, yes };

struct FenceOff {
    AgentJobId id;
    AgentCall call;
    LookFirst look_first = LookFirst::no;

    friend bool operator==(const FenceOff&, const FenceOff&) = default;
};

/// The device lets the node back to what it has cut it off from.
struct FenceOn {
    AgentJobId id;
    AgentCall call;

    friend bool operator==(const FenceOn&, const FenceOn&) = default;
};

/// Could the device do it? Changes nothing.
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

/// What runs for that order is ended; it answers `failed`.
struct FenceGiveUp {
    AgentJobId id;

    friend bool operator==(const FenceGiveUp&, const FenceGiveUp&) = default;
};

/// A program of this node is told of an alert.
struct FenceNotify {
    AgentJobId id;
    std::string program;                   ///< absolute
    std::vector<FenceOption> environment;  ///< ascending by name, each once; INQUEST_*
    Duration timeout = fence_timeout_min;

    friend bool operator==(const FenceNotify&, const FenceNotify&) = default;
};

using AgentJob =
    std::variant<FenceOff, FenceOn, FenceProbe, FenceRehearse, FenceGiveUp, FenceNotify>;

enum class AgentOutcome : std::uint8_t {
    begun,   ///< the order's first process runs; the last answer follows
    off,     ///< the device's status says so: the proof
    ready,   ///< a probe or a rehearsal: the device could do it
    failed,  ///< whatever else happened, a time-out included
    done,    ///< a notified program has ended well; the device lets the node in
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

    friend bool operator==(const FenceStep&, const FenceStep&) = default;
};

constexpr std::string_view word(FenceStep::Outcome outcome) {
    switch (outcome) {
        case FenceStep::Outcome::good: return "good";
        case FenceStep::Outcome::bad: return "bad";
    }
    return "?";
}

/// `why` of an `off` for which nothing had to be done.
inline constexpr std::string_view was_off_before = "status said off before anything was switched";

/// `why` of a probe that is `ready`.
inline constexpr const char* status_on = "status says on";
inline constexpr const char* status_off = "status says off";

struct AgentReport {
    AgentJobId id;
    AgentOutcome answer = AgentOutcome::failed;
    std::string why;  ///< for a person; cut to agent_why_bytes_max
    Duration took{};  ///< since the order was received
    std::vector<FenceStep> steps;

    friend bool operator==(const AgentReport&, const AgentReport&) = default;
};

AgentJobId id_of(const AgentJob& order);

/// What this device is asked for this member; its plug is found among the device's.
AgentCall call_of(const FenceDevice& device, MemberId member, const std::string& node);

/// One line of JSON. Whatever stands in an answer's texts, a reader takes it: line breaks become
/// blanks, bytes that are no UTF-8 are replaced, what is too long is cut. An order with such a text
/// is refused by its reader, since an agent would take it for something else.
std::string to_text(const AgentJob& order);
std::string to_text(const AgentReport& answer);

/// The message, or what is wrong with it. Strict: a field that is missing, unknown or out of its
/// bounds is an error.
tl::expected<AgentJob, std::string> parse_agent_job(std::string_view text);
tl::expected<AgentReport, std::string> parse_agent_report(std::string_view text);

}  // namespace inquest::wire
