// A background step that the guard takes for one guest after another, on any thread. It fails while
// it has failed for some guest. A guest may never need the step again, so each failure expires.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/files/failed_step.hpp"
#include "heartbeat/base/time.hpp"

#include <chrono>
#include <filesystem>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace inquest::vmguard {

class GuestStep {
 public:
    /// How long a failure lasts: until the next try is overdue, or long enough for a message.
    static constexpr Duration retried = std::chrono::minutes(1);
    static constexpr Duration tried_once = std::chrono::minutes(15);
    /// For a step that only shortens a wait, which ends by itself within this time.
    static constexpr Duration self_healing = std::chrono::minutes(1);

    GuestStep(const std::filesystem::path& run, std::string what, Duration lasts)
        : step_(run, "inquest-guardd", std::move(what)), lasts_(lasts) {}

    /// `subject` precedes the cause. A success ends only the failure of the same subject.
    void record(const std::string& subject, const std::optional<Error>& error);
    void expire(Instant now);

 private:
    struct Failure {
        std::string cause;
        Instant expires;
    };

    void publish();

    std::mutex mutex_;
    files::FailedStep step_;
    Duration lasts_;
    std::map<std::string, Failure> failures_;  ///< by subject
};

}  // namespace inquest::vmguard
