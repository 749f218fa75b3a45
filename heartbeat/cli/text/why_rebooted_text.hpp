// `inquest why-rebooted`: two conclusions, what each rests on, and what is not known.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/incidents/event.hpp"
#include "heartbeat/reboot_reason/conclusion.hpp"

#include <string>
#include <vector>

namespace inquest::cli {

/// `{"boot":{"end","claim","facts":[..],"unknown":[..]},"run":{..}}`
Json why_rebooted_json(const reboot_reason::Conclusion<reboot_reason::BootEnd>& boot,
                       const reboot_reason::Conclusion<reboot_reason::RunEnd>& run);

/// The same as sentences.
std::string why_rebooted_text(const Screen& screen, const Json& conclusions);

/// The condemnation and the proofs with which the cluster fenced that boot of this node, from its
/// `agreed` events. Empty if it was not fenced.
std::vector<std::string> fencing_of_boot(const std::vector<incidents::Event>& agreed,
                                         Incarnation boot);

}  // namespace inquest::cli
