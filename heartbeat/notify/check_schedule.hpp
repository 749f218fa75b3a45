// Decides when inquest-notifyd runs `inquest doctor`. Pure.
#pragma once

#include "heartbeat/api/findings.hpp"
#include "heartbeat/base/time.hpp"

#include <optional>
#include <set>
#include <string>

namespace inquest::notify {

class CheckSchedule {
 public:
    /// Takes a reply of inquestd, and the time of a steady clock. True: the caller starts a check.
    bool is_due(const api::Findings& known, Duration now);

 private:
    Duration pause(const api::Findings& known, Duration now);

    std::optional<Duration> unchecked_since_;
    std::optional<Duration> last_start_;
    std::set<std::string> faults_;
    Duration newest_fault_{};
};

}  // namespace inquest::notify
