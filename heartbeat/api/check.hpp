// One row of `inquest doctor`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::api {

struct Check {
    enum class State : std::uint8_t { ok, skipped, warning, failed };
    using enum State;

    std::string name{};
    State state = State::warning;  ///< also for a word of a later release
    std::string what{};
    std::string remedy{};
    /// Of health/catalogue.hpp. A fault without one gets `check-failed` or `check-advice`.
    std::string code{};
    std::string subject{};  ///< of the finding; empty: this row on this node
    /// Replaces `what` and `remedy` in the cluster's list, which every user may read.
    std::string public_what{};

    bool is_fault() const { return state == State::warning || state == State::failed; }

    /// Adds the code and the subject if the row is a fault.
    Check coded(std::string_view its_code, std::string_view its_subject = {}) && {
        if (is_fault()) {
            code = its_code;
            subject = its_subject;
        }
        return std::move(*this);
    }
};

using Checks = std::vector<Check>;

constexpr std::string_view word(Check::State value) {
    switch (value) {
        case Check::State::ok: return "ok";
        case Check::State::skipped: return "skipped";
        case Check::State::warning: return "warning";
        case Check::State::failed: return "failed";
    }
    return "?";
}

}  // namespace inquest::api
