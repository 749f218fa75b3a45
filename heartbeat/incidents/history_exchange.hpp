// Brings two nodes to the same VmHistory, by messages that may be lost.
//
// A message has the hash of a range of marks, and the marks too if they fit. A node with another
// hash answers with its own marks, or with the parts of that range. Equal histories cost one
// message. Source: Meyer, "Range-Based Set Reconciliation", 2023.
#pragma once

#include "heartbeat/incidents/vm_history.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace inquest::incidents {

/// The message that begins an exchange.
std::string history_offer(const VmHistory& history);

/// Takes the marks of a peer's message, and returns the answers. Each fits one datagram.
std::vector<std::string> take_history_message(VmHistory& history, std::string_view message);

}  // namespace inquest::incidents
