#include "heartbeat/cli/client/waiting.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <thread>
#include <utility>

namespace inquest::cli {
namespace {

/// Most answers come within a commit's time, so the first pauses are short.
constexpr std::chrono::milliseconds first_poll{1};
constexpr std::chrono::milliseconds poll{100};
constexpr std::chrono::seconds moment_after{2};
constexpr std::chrono::seconds worth_showing{1};
/// For a wait whose reason keeps changing.
constexpr std::chrono::seconds silence_max{5};
/// A reason in which only the figures have changed is shown again after this time.
constexpr std::chrono::seconds figures_kept{4};

std::string without_figures(std::string text) {
    std::erase_if(text, [](char letter) { return letter >= '0' && letter <= '9'; });
    return text;
}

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
    const bool is_repeat =
        now - shown_at_ < figures_kept && without_figures(blocker_) == without_figures(shown_);
    if (blocker_ != shown_ && !is_repeat &&
        (now - since_ >= worth_showing || now - unshown_since_ >= silence_max)) {
        shown_ = blocker_;
        shown_at_ = now;
        say(error_line("waiting for " + clean(blocker_) + " (at most " + format_duration(left()) +
                       " more)"));
    }
    if (left() == Duration::zero()) return false;
    const Duration waited = (now - step_began_) / 2;
    std::this_thread::sleep_for(std::min(std::clamp<Duration>(waited, first_poll, poll), left()));
    return true;
}

void Waiting::begin_step() {
    step_began_ = std::chrono::steady_clock::now();
    blocker_ = shown_;
}

void Waiting::renew() { deadline_ = std::chrono::steady_clock::now() + timeout_; }

bool Waiting::lingers() const {
    if (std::chrono::steady_clock::now() > deadline_ + moment_after) return false;
    std::this_thread::sleep_for(poll);
    return true;
}

wire::ErrorReply Waiting::ended(const std::string& what, const std::string& next,
                                wire::Exit exit) const {
    return too_late({what, blocker_, next}, timeout_, exit);
}

wire::ErrorReply too_late(const wire::ErrorMessage& complaint, Duration timeout, wire::Exit exit) {
    return {{complaint.what + " within " + format_duration(timeout),
             "it waits for " + complaint.why, complaint.remedy},
            exit};
}

}  // namespace inquest::cli
