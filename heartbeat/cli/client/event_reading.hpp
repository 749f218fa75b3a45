// All events that inquestd has kept, one after the other.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/text/moment.hpp"

#include <functional>
#include <optional>
#include <string>

namespace inquest::cli {

Wall wall_now();

/// As --since of `command` asks for them; an error where it is neither a length nor a moment.
Client::Or<wire::Request> events_request(const Command& command);

/// `take` gets each event as JSON, oldest first. The error of a conversation that ended early.
Client::Or<void> each_event(Client& client, const wire::Request& request,
                            const std::function<void(const std::string&)>& take);

}  // namespace inquest::cli
