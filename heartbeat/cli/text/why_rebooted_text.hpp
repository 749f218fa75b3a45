// `inquest why-rebooted`: two conclusions, what each rests on, and what is not known.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/reboot_reason/conclusion.hpp"

#include <string>

namespace inquest::cli {

/// `{"boot":{"end","claim","facts":[..],"unknown":[..]},"run":{..}}`
Json why_rebooted_json(const reboot_reason::Conclusion<reboot_reason::BootEnd>& boot,
                       const reboot_reason::Conclusion<reboot_reason::RunEnd>& run);

/// The same as sentences.
std::string why_rebooted_text(const Screen& screen, const Json& conclusions);

}  // namespace inquest::cli
