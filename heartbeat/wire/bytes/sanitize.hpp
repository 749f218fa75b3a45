// Makes text from outside (an agent's output, a hypervisor's error) safe for a message and a log.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace inquest::wire {

/// Returns one line of valid UTF-8, at most `bytes_max` long. Control characters become spaces,
/// invalid bytes become U+FFFD, and the cut does not split a character.
std::string sanitize(std::string_view text, std::size_t bytes_max);

}  // namespace inquest::wire
