// A question to this node's inquestd, and why there is no answer.
#pragma once

#include "heartbeat/cli/arguments/command_line.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <optional>

namespace inquest::cli {

/// As ask() of conversation.hpp. Where no inquestd runs since this host is no node, or half of one,
/// the error says so, and not that it is to be started.
Or<Json> ask(const Command& command, const wire::Request& request);

/// What this host is, where it is no node or half of one and no inquestd runs; else nothing.
std::optional<wire::ErrorReply> no_node_here(const Command& command);

/// As ask() above, for a reply that has a type.
template <typename T>
Or<api::Answer<T>> ask(const Command& command) {
    Or<api::Answer<T>> reply = api::ask<T>(command.run);
    if (reply || reply.error().exit != wire::Exit::failed) return reply;
    return tl::unexpected(no_node_here(command).value_or(reply.error()));
}

/// For a command that goes on if inquestd does not answer.
template <typename T>
T ask_or_empty(const Command& command) {
    Or<api::Answer<T>> reply = api::ask<T>(command.run);
    if (!reply) return {};
    return static_cast<T&&>(*reply);
}

/// Names the findings of `inquest health` before a command that strains the cluster.
void warn_of_findings(const Command& command);

}  // namespace inquest::cli
