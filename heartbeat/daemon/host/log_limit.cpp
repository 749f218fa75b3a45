#include "heartbeat/daemon/host/log_limit.hpp"

#include <utility>

namespace inquest::daemon {

std::optional<std::string> LogLimit::pass(const std::string& text, Instant now) {
    if (now >= window_end_) {
        window_end_ = now + window;
        repeats_.clear();
        lines_ = 0;
    }
    if (lines_ == lines_max || ++repeats_[text] > repeats_max) {
        ++left_out_;
        return std::nullopt;
    }
    ++lines_;
    if (left_out_ == 0) return text;
    return text + " (earlier lines suppressed: " + std::to_string(std::exchange(left_out_, 0)) +
           ")";
}

}  // namespace inquest::daemon
