// Limits the log lines of a library that may write one for each packet. Pure.
#pragma once

#include "heartbeat/base/time.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <string>

namespace inquest::daemon {

class LogLimit {
 public:
    static constexpr Duration window = std::chrono::minutes(1);
    static constexpr std::size_t repeats_max = 5;  ///< of one text in a window
    static constexpr std::size_t lines_max = 500;  ///< of all texts in a window

    /// Returns the text to log, or nothing. A text that passes says how many were left out.
    std::optional<std::string> pass(const std::string& text, Instant now);

 private:
    Instant window_end_{};
    std::map<std::string, std::size_t> repeats_;
    std::size_t lines_ = 0;
    std::size_t left_out_ = 0;
};

}  // namespace inquest::daemon
