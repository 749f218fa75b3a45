#include "fence/plans.hpp"

#include "heartbeat/wire/bus/released_sentences.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace inquest::fence {

using wire::AgentOutcome;

namespace {

constexpr const char* doubt = "status ended with code 2 but did not say off";

/// True if the order's timeout cut the call short. The previous result then explains more.
bool is_cut_short(const ProcessEnd& end, Duration left) {
    return end.how == ProcessEnd::How::out_of_time && left < pause_min;
}

}  // namespace

Duration status_timeout(Duration left) {
    constexpr int questions = 3;
    return std::min(left, std::max(left / questions, status_timeout_min));
}

// ---- Off ----------------------------------------------------------------------------------------

Step OffOperation::begin(Duration left) {
    return become(check_first_ == wire::CheckFirst::yes ? State::precheck : State::switching, left);
}

Step OffOperation::become(State state, Duration left) {
    state_ = state;
    // `off` takes three logins and a status one, so half its time is enough for a slow device.
    const Duration limit = std::max(status_timeout(left), std::min(left, off_took_ / 2));
    switch (state_) {
        case State::precheck:
        case State::verifying: return RunAgent{AgentAction::status, limit};
        case State::precheck_monitor:
        case State::verifying_monitor: return RunAgent{AgentAction::monitor, limit};
        case State::switching: return RunAgent{AgentAction::off, left};
    }
    return Conclude{};
}

Step OffOperation::on_agent_exit(const ProcessEnd& end, Duration left) {
    switch (state_) {
        case State::precheck:
        case State::verifying: return on_status(end, left);
        case State::precheck_monitor:
            if (end.was_good())
                return Conclude{AgentOutcome::off, wire::was_off_before,
                                wire::PowerReply::already_off};
            return become(State::switching, left);
        case State::verifying_monitor:
            if (end.was_good()) return switched_off();
            if (!is_cut_short(end, left))
                last_ = described(fmt::format("{}, and monitor", doubt), end);
            return not_off(left);
        case State::switching:
            // The node may be off anyway. The next order can check the status first.
            if (!end.was_good()) return Conclude{AgentOutcome::failed, described("off", end)};
            // An agent of fence-agents reads the status itself, and else prints "Already OFF".
            was_on_ = was_on_ || end.output.find("Success: Powered OFF") != std::string::npos;
            off_took_ = end.took;
            last_ = "off succeeded, but no time was left to check the status";
            return left > Duration::zero() ? become(State::verifying, left) : not_off(left);
    }
    return Conclude{};
}

Step OffOperation::on_status(const ProcessEnd& end, Duration left) {
    const bool precheck = state_ == State::precheck;
    const bool was_polled = std::exchange(was_polled_, !precheck);
    switch (agent_status(end)) {
        case AgentStatus::off:
            if (!precheck) return switched_off();
            return Conclude{AgentOutcome::off, wire::was_off_before, wire::PowerReply::already_off};
        case AgentStatus::off_by_code_alone:
            last_ = doubt;
            return become(precheck ? State::precheck_monitor : State::verifying_monitor, left);
        case AgentStatus::on:
            was_on_ = true;
            last_ = "off succeeded, but status says on";
            break;
        case AgentStatus::unclear:
            if (!was_polled || !is_cut_short(end, left))
                last_ = described("off succeeded, but status", end);
            break;
    }
    return precheck ? become(State::switching, left) : not_off(left);
}

Step OffOperation::switched_off() const {
    return Conclude{AgentOutcome::off, was_on_ ? wire::was_on_before : "status said off"};
}

Step OffOperation::not_off(Duration left) {
    if (left <= pause_) return Conclude{AgentOutcome::failed, fmt::format("timed out: {}", last_)};
    const Pause pause{pause_};
    pause_ = std::min(pause_ * 2, pause_max);
    return pause;
}

Step OffOperation::paused(Duration left) { return become(State::verifying, left); }

// ---- On -----------------------------------------------------------------------------------------

Step OnOperation::begin(Duration left) { return RunAgent{AgentAction::on, left}; }

Step OnOperation::on_agent_exit(const ProcessEnd& end, Duration left) {
    if (!has_succeeded_) {
        if (!end.was_good()) return Conclude{AgentOutcome::failed, described("on", end)};
        has_succeeded_ = true;
        if (left <= Duration::zero()) return Conclude{AgentOutcome::done, "on succeeded"};
        return paused(left);
    }
    switch (agent_status(end)) {
        case AgentStatus::on:
            return Conclude{AgentOutcome::done, wire::status_on, wire::PowerReply::on};
        case AgentStatus::unclear:
            return Conclude{AgentOutcome::done, "on succeeded, and status does not contradict it"};
        // The agent has just exited with 0, so exit code 2 is not an interpreter error.
        case AgentStatus::off_by_code_alone:
        case AgentStatus::off: break;
    }
    if (left <= pause_)
        return Conclude{AgentOutcome::failed, "timed out: on succeeded, but status says off"};
    const Pause pause{pause_};
    pause_ = std::min(pause_ * 2, pause_max);
    return pause;
}

Step OnOperation::paused(Duration left) {
    return RunAgent{AgentAction::status, status_timeout(left)};
}

// ---- Probe --------------------------------------------------------------------------------------

Step ProbeOperation::begin(Duration left) { return RunAgent{AgentAction::status, left}; }

Step ProbeOperation::on_agent_exit(const ProcessEnd& end, Duration left) {
    if (is_confirming_) {
        if (end.was_good())
            return Conclude{AgentOutcome::ready, wire::status_off, wire::PowerReply::off};
        return Conclude{AgentOutcome::failed,
                        described(fmt::format("{}, and monitor", doubt), end)};
    }
    switch (agent_status(end)) {
        case AgentStatus::on:
            return Conclude{AgentOutcome::ready, wire::status_on, wire::PowerReply::on};
        case AgentStatus::off:
            return Conclude{AgentOutcome::ready, wire::status_off, wire::PowerReply::off};
        case AgentStatus::off_by_code_alone:
            is_confirming_ = true;
            return RunAgent{AgentAction::monitor, left};
        case AgentStatus::unclear: break;
    }
    return Conclude{AgentOutcome::failed, described("status", end)};
}

// ---- Ceph ---------------------------------------------------------------------------------------

Step CephOperation::on_agent_exit(const ProcessEnd& end, Duration /*left*/) const {
    if (!end.was_good()) return Conclude{AgentOutcome::failed, described(word(action_), end)};
    return Conclude{AgentOutcome::done, end.output.substr(0, end.output.find('\n'))};
}

}  // namespace inquest::fence
