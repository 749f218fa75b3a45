#include "vmguard/rules/health_watch.hpp"

#include <algorithm>
#include <utility>

namespace inquest::vmguard {
namespace {

using Outcome = HealthResult::Outcome;

/// Each check has a shorter limit, so a later result shows a stall of this host.
constexpr Duration check_overdue_after = std::chrono::seconds(30);
/// A drain halts a guest that waits. By this time most guests have aborted their request, which
/// halts them too (vmguard/qemu/README.md).
constexpr Duration first_drain_after = std::chrono::seconds(90);

}  // namespace

void HealthWatch::reset() {
    excuse();
    last_pass_.reset();
    next_check_ = {};
}

void HealthWatch::excuse() {
    is_pending_void_ = true;
    needs_drain_ = false;
    is_healthy_ = false;
    last_ = {};
    not_passed_since_.reset();
    failure_.reset();
}

bool HealthWatch::begin_check(Instant now) {
    if (pending_since_ || now < next_check_) return false;
    pending_since_ = now;
    is_pending_void_ = false;
    return true;
}

bool HealthWatch::counts(const HealthResult& result) const {
    if (!last_pass_) return false;
    if (result.outcome == Outcome::silent)
        return result.activity && result.activity == last_.activity;
    return result.outcome == Outcome::failed;
}

void HealthWatch::take(HealthResult result, Instant now) {
    const std::optional<Instant> began = std::exchange(pending_since_, std::nullopt);
    if (!began || is_pending_void_) return;
    const bool has_passed = result.outcome == Outcome::passed;
    const bool is_settled = has_passed || result.outcome == Outcome::excused;
    next_check_ = after(now, has_passed ? healthy_check_interval : failing_check_interval);
    if (has_passed) last_pass_ = result;
    if (is_settled) excuse();
    is_healthy_ = has_passed;
    if (is_settled) return;
    if (now >= after(*began, check_overdue_after))
        result = {Outcome::unusable, "it takes too long on this host"};
    else if (result.outcome != Outcome::unusable && last_pass_ &&
             result.source != last_pass_->source)
        result = {Outcome::unusable, "this host's route to the guest has changed"};
    if (!not_passed_since_) not_passed_since_ = now;
    // The guest may have waited for its disk until just before the first drain.
    if (last_.hides_requests != result.hides_requests) failure_.reset();
    if (!counts(result)) needs_drain_ = false;
    if (!counts(result))
        failure_.reset();
    else if (failure_)
        failure_->last = *began;
    else
        failure_ = Failure{now, *began, result.activity};
    last_ = std::move(result);
}

bool HealthWatch::has_failed(Duration timeout) const {
    return failure_ && failure_->last >= after(failure_->first, timeout);
}

bool HealthWatch::is_overdue(Duration timeout, Instant now) const {
    return pending_since_ && now >= after(*pending_since_, std::max(timeout, check_overdue_after));
}

bool HealthWatch::cannot_run(Duration timeout, Instant now) const {
    return is_overdue(timeout, now) || last_.outcome == Outcome::unusable;
}

std::string HealthWatch::remark(Duration timeout, Instant now) const {
    if (is_overdue(timeout, now))
        return "its health check cannot run: the last one has not returned";
    if (!not_passed_since_ || now < after(*not_passed_since_, timeout)) return "";
    if (last_.outcome == Outcome::unusable) return "its health check cannot run: " + last_.why;
    if (last_.outcome == Outcome::awaits_disk)
        return "it fails its health check while it waits for its disk: " + last_.why;
    if (!last_pass_) return "it has not passed its health check yet: " + last_.why;
    const bool is_active = last_.outcome == Outcome::silent && !failure_;
    return (is_active ? "it fails its health check, but may still be at work: "
                      : "it fails its health check: ") +
           last_.why;
}

bool HealthWatch::begin_screenshot(Instant now) {
    if (!failure_ || failure_->screenshot_asked) return false;
    if (last_.hides_requests) {
        needs_drain_ = has_failed(first_drain_after);
        return false;
    }
    failure_->screenshot_asked = now;
    return true;
}

void HealthWatch::take_screenshot(std::string path) {
    if (failure_ && failure_->screenshot_asked) failure_->screenshot = std::move(path);
}

std::string HealthWatch::restart_reason(Instant now) const {
    if (!failure_ || !failure_->screenshot_asked) return "";
    if (!failure_->screenshot && now < after(*failure_->screenshot_asked, screenshot_timeout))
        return "";
    const std::string path = failure_->screenshot.value_or("");
    return path.empty() ? last_.why : last_.why + "; screenshot in " + path;
}

bool HealthWatch::may_obey_button() const {
    return last_.has_answered || !last_.activity ||
           (failure_ && failure_->first_activity != last_.activity);
}

}  // namespace inquest::vmguard
