// `inquest events`: one line an event.
#pragma once

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/cli/text/screen.hpp"

#include <string>

namespace inquest::cli {

/// Events come one by one, so columns have a fixed least width instead of lining up exactly. On a
/// narrow terminal the reason has its own lines. Empty for a part of a VM's XML.
std::string event_text(const Screen& screen, const Json& event);

/// A VM's XML reaches the ledger in many parts; the entry that follows them tells what changed.
bool is_definition_part(const Json& event);

/// Is it the message that ends a list of events?
bool is_end(const Json& event);

}  // namespace inquest::cli
