// The line of `inquest status` that says what is wrong and how many nodes are up. It names each
// network fault once, however many nodes the fault degrades.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"

#include <string>
#include <vector>

namespace inquest::cli {

/// "lan-a is down (sw-a); all 3 nodes are up." Several network faults are listed below that line.
std::string health_text(const Screen& screen, const Json& status);

/// The reason for a peer's verdict, without the network faults that health_text() names.
std::string own_reason(const Json& status, const Json& peer);

/// True if the peer has a token and has not joined yet.
bool is_invited(const Json& peer);

/// True if any member hears the peer.
bool is_up(const Json& peer);

/// The faults that health_text() names, one sentence each.
std::vector<std::string> network_faults(const Json& status);

}  // namespace inquest::cli
