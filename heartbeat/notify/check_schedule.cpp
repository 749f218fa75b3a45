#include "heartbeat/notify/check_schedule.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace inquest::notify {

using namespace std::chrono_literals;

/// A new fault may pass soon, or somebody is repairing it.
Duration CheckSchedule::pause(const api::Findings& known, Duration now) {
    std::set<std::string> faults;
    for (const api::Finding& finding : known.checked) {
        if (finding.severity > api::Severity::advice)
            faults.insert(finding.code + ":" + finding.subject);
    }
    if (!std::ranges::includes(faults_, faults)) newest_fault_ = now;
    faults_ = std::move(faults);
    if (faults_.empty()) return 1h;
    return std::clamp<Duration>((now - newest_fault_) / 3, 1min, 10min);
}

bool CheckSchedule::is_due(const api::Findings& known, Duration now) {
    // After a boot, storages, the clock and the other daemons need this long.
    constexpr Duration settling = 3min;
    if (known.check_age)
        unchecked_since_.reset();
    else if (!unchecked_since_)
        unchecked_since_ = now;
    const Duration wait = known.check_age ? pause(known, now) : settling;
    if (known.check_age.value_or(now - unchecked_since_.value_or(now)) < wait) return false;
    // A check that has delivered nothing is not repeated at once.
    if (last_start_ && now - *last_start_ < std::min<Duration>(wait, 10min)) return false;
    last_start_ = now;
    return true;
}

}  // namespace inquest::notify
