// What `inquest why-rebooted` answers: the evidence gathered, and what it comes to.
#pragma once

#include "heartbeat/cli/text/moment.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/reboot_reason/evidence.hpp"

#include <filesystem>

namespace inquest::cli {

/// From the files in `places`, and the last events where inquestd answers in the folder `run`. The
/// form is why_rebooted_json's.
Json why_rebooted(const reboot_reason::Places& places, const std::filesystem::path& run, Wall now);

}  // namespace inquest::cli
