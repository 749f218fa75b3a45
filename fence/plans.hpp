// The sequence of fence agent calls for one order, and its result. Pure.
//
// The caller calls begin(), carries out each Step and reports its end, until it gets Conclude. It
// starts the agents and keeps the time.
//
// A power-off runs the agent's `off`, and then polls `status` until that says off. Exit code 0 from
// `off` only means that the device has accepted the command. Anything but a status of off within
// the timeout is `failed`.
//
// No recovery depends on `on`, so its exit code 0 is enough, unless `status` keeps saying off.
#pragma once

#include "fence/agent_call.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

namespace inquest::fence {

struct RunAgent {
    AgentAction action = AgentAction::status;
    Duration limit{};  ///< the agent is killed after this
};
struct Pause {
    Duration length{};
};
struct Conclude {
    wire::AgentOutcome answer = wire::AgentOutcome::failed;
    std::string why;
    wire::PowerReply power = wire::PowerReply::none;
};
using Step = std::variant<RunAgent, Pause, Conclude>;

/// The pause between two status calls. It starts short, because most devices are quick.
inline constexpr Duration pause_min = std::chrono::milliseconds(200);
inline constexpr Duration pause_max = std::chrono::seconds(2);
/// The least timeout of one status call. A call that hangs must leave time for others.
inline constexpr Duration status_timeout_min = std::chrono::seconds(3);

class OffOperation {
 public:
    explicit OffOperation(wire::CheckFirst check_first) : check_first_(check_first) {}

    // `left` is the remaining time of the order.
    Step begin(Duration left);
    Step on_agent_exit(const ProcessEnd& end, Duration left);
    Step paused(Duration left);

 private:
    enum class State : std::uint8_t {
        precheck,
        precheck_monitor,
        switching,
        verifying,
        verifying_monitor
    };

    Step become(State state, Duration left);
    Step on_status(const ProcessEnd& end, Duration left);
    Step switched_off() const;
    Step not_off(Duration left);

    wire::CheckFirst check_first_;
    State state_ = State::precheck;
    Duration pause_ = pause_min;
    Duration off_took_{};      ///< the agent's `off`
    bool was_on_ = false;      ///< the device has said so during this order
    bool was_polled_ = false;  ///< a status call has followed `off`
    std::string last_;         ///< the last status, for the error message
};

/// Unfencing: restores a node's access to its storage.
class OnOperation {
 public:
    static Step begin(Duration left);
    Step on_agent_exit(const ProcessEnd& end, Duration left);
    static Step paused(Duration left);

 private:
    bool has_succeeded_ = false;  ///< the agent's `on`
    Duration pause_ = pause_min;
};

/// Checks that the device works: its status must be on or off.
class ProbeOperation {
 public:
    Step begin(Duration left);
    Step on_agent_exit(const ProcessEnd& end, Duration left);

 private:
    bool is_confirming_ = false;
};

/// One call of an action that only fence_ceph has.
class CephOperation {
 public:
    explicit CephOperation(wire::CephAction action)
        : action_(action == wire::CephAction::elect ? AgentAction::elect : AgentAction::mark_dead) {
    }

    Step begin(Duration left) const { return RunAgent{action_, left}; }
    Step on_agent_exit(const ProcessEnd& end, Duration left) const;

 private:
    AgentAction action_;
};

/// The timeout of one status call.
Duration status_timeout(Duration left);

}  // namespace inquest::fence
