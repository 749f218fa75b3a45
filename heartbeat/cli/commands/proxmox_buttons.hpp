// The waits after which Proxmox's own buttons work on a guest. The ledger has the change by then,
// so a wait that fails only warns. On other hosts they return at once.
#pragma once

#include "heartbeat/cli/client/asking.hpp"

#include <string>

namespace inquest::cli {

/// Without the hook script Start would fail, and Stop would count as a crash.
void await_buttons_after_guard(const Command& command);
/// The assertion refuses every start until the guard has removed it.
void await_buttons_after_unguard(const Command& command);
/// A migration unlocks the guest some seconds after that has arrived.
void await_buttons_after_move(const Command& command, const std::string& id);

}  // namespace inquest::cli
