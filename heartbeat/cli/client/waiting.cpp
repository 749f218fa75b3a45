#include "heartbeat/cli/client/waiting.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/core/settings/phrase.hpp"

#include <algorithm>
#include <thread>
#include <utility>

namespace inquest::cli {
namespace {

/// Most answers come within a commit's time, so the first pauses are short.
constexpr std::chrono::milliseconds first_poll{5};
constexpr std::chrono::milliseconds poll{100};
constexpr std::chrono::seconds moment_after{2};
constexpr std::chrono::seconds worth_showing{1};
/// For a wait whose reason keeps changing.
constexpr std::chrono::seconds silence_max{5};

}  // namespace

Waiting::Waiting(const std::string& timeout)
    : timeout_(config::parse_duration(timeout).value_or(std::chrono::seconds(30))) {
    deadline_ = std::chrono::steady_clock::now() + timeout_;
}

Duration Waiting::left() const {
    return std::max(Duration::zero(), Duration(deadline_ - std::chrono::steady_clock::now()));
}

bool Waiting::goes_on(const std::string& blocker) {
    const auto now = std::chrono::steady_clock::now();
    if (blocker_ == shown_) unshown_since_ = now;
    if (std::exchange(blocker_, blocker) != blocker) since_ = now;
    if (blocker_ != shown_ &&
        (now - since_ >= worth_showing || now - unshown_since_ >= silence_max)) {
        shown_ = blocker_;
        say("waiting for " + clean(blocker_) + " (at most " + phrase(left()) + " more)\n");
    }
    if (left() == Duration::zero()) return false;
    const Duration waited = timeout_ - left();
    std::this_thread::sleep_for(std::min(std::clamp<Duration>(waited, first_poll, poll), left()));
    return true;
}

bool Waiting::lingers() const {
    if (std::chrono::steady_clock::now() > deadline_ + moment_after) return false;
    std::this_thread::sleep_for(poll);
    return true;
}

wire::ErrorReply Waiting::ended(const std::string& what, const std::string& next,
                                wire::Exit exit) const {
    return too_late({what, blocker_, next}, timeout_, exit);
}

wire::ErrorReply too_late(const wire::Complaint& complaint, Duration timeout, wire::Exit exit) {
    return {{complaint.what + " within " + phrase(timeout), "it waits for " + complaint.why,
             complaint.remedy},
            exit};
}

}  // namespace inquest::cli
