// Lengths of time and lists in words: the same in log, explanation and expect.log.
#pragma once

#include "heartbeat/base/time.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace inquest {

/// `410ms`, `3.1s`, `2m05s`, `3h07m`; below a millisecond `250us`. Rounded down.
std::string format_duration(Duration length);

std::string join(const std::vector<std::string>& words, std::string_view between);
/// `nobody`, `n1`, `n1 and n2`, `n1, n2 and n3`.
std::string listing(const std::vector<std::string>& words);

}  // namespace inquest
