// The health check of one guest: when it runs, and when its failures call for a restart. Pure.
//
// A guest is restarted only if it has passed once in this boot, and has then failed every check for
// its timeout. Whatever may excuse a failure starts that time again.
//
// A guest that shows any life gets the power button first. Its power is cut only if the same rule
// still holds after its shutdown timeout.
#pragma once

#include "heartbeat/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace inquest::vmguard {

inline constexpr Duration healthy_check_interval = std::chrono::seconds(5);
inline constexpr Duration failing_check_interval = std::chrono::seconds(2);
/// A restart waits this long for its screenshot.
inline constexpr Duration screenshot_timeout = std::chrono::seconds(5);

struct HealthResult {
    enum class Outcome : std::uint8_t {
        passed,
        failed,
        silent,       ///< no answer, which counts only while the guest shows no activity
        excused,      ///< a backup, a freeze or the like is under way
        unusable,     ///< this host cannot run the check, or cannot reach the guest
        awaits_disk,  ///< it has not passed, and a request of the guest waits for the storage
    };
    Outcome outcome = Outcome::unusable;
    std::string why{};
    std::string source{};                     ///< the host's address on its route to the guest
    std::optional<std::uint64_t> activity{};  ///< as in GuestState
    bool has_answered = false;  ///< the guest's kernel or its agent, although the check has failed
    bool hides_requests = false;  ///< as in GuestState
};

enum class HealthRemedy : std::uint8_t { none, press_button, await_shutdown, cut_power };

class HealthWatch {
 public:
    /// The guest boots, or its check has changed: all earlier results are void.
    void reset();
    /// No check counts now, including the one under way.
    void excuse();
    /// The failures so far call for no restart. The checks and the remark go on.
    void restart_timeout() { failure_.reset(); }

    /// True: the caller runs a check, and passes its result to take().
    bool begin_check(Instant now);
    void take(HealthResult result, Instant now);

    bool is_healthy() const { return is_healthy_; }
    /// True if only a request that QEMU hides could still excuse the guest.
    bool needs_drain() const { return needs_drain_; }
    /// True if the guest has failed for `timeout`, and a restart may help.
    bool has_failed(Duration timeout) const;
    /// For a person, once the check has not passed for `timeout`; else empty.
    std::string remark(Duration timeout, Instant now) const;
    /// True if the check itself is at fault, and says nothing of the guest.
    bool cannot_run(Duration timeout, Instant now) const;

    /// True: the caller takes a screenshot, and passes its path to take_screenshot().
    bool begin_screenshot(Instant now);
    /// Empty: there is none.
    void take_screenshot(std::string path);
    /// The text of the failure, once the screenshot is there or overdue; else empty.
    std::string restart_reason(Instant now) const;
    /// False if the failing guest has neither answered nor used its disks or its network.
    bool may_obey_button() const;

 private:
    bool is_overdue(Duration timeout, Instant now) const;
    struct Failure {
        Instant first;
        Instant last;  ///< when the newest failed check began
        std::optional<std::uint64_t> first_activity;
        std::optional<Instant> screenshot_asked{};
        std::optional<std::string> screenshot{};
    };
    bool counts(const HealthResult& result) const;

    std::optional<Instant> pending_since_;
    bool is_pending_void_ = false;
    Instant next_check_;
    bool is_healthy_ = false;
    bool needs_drain_ = false;
    std::optional<HealthResult> last_pass_;  ///< in this boot
    HealthResult last_;
    std::optional<Instant> not_passed_since_;
    std::optional<Failure> failure_;  ///< the unbroken run of failed checks that count
};

}  // namespace inquest::vmguard
