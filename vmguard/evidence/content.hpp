// The digest of a file's whole content, for base images that each node has a copy of.
#pragma once

#include "heartbeat/base/time.hpp"

#include <tl/expected.hpp>

#include <cstdint>
#include <string>

namespace inquest::evidence {

/// Reads the file once for each change, on a thread of its own. That goes on after `patience`, so a
/// later call gets its result. The error completes "the file ...".
tl::expected<std::uint64_t, std::string> content_digest(const std::string& path, Duration patience);

}  // namespace inquest::evidence
