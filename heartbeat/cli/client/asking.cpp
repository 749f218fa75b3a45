#include "heartbeat/cli/client/asking.hpp"

#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/client/daemon_process.hpp"
#include "heartbeat/cli/client/node_files.hpp"
#include "heartbeat/health/host/asking.hpp"

namespace inquest::cli {

std::optional<wire::ErrorReply> no_node_here(const Command& command) {
    if (daemon_pid(folders(command)) != 0) return std::nullopt;
    const auto why = not_a_node(traces(folders(command)));
    if (!why) return std::nullopt;
    return wire::ErrorReply{*why, wire::Exit::failed};
}

Or<Json> ask(const Command& command, const wire::Request& request) {
    Or<Json> reply = ask(command.run, request);
    if (reply || reply.error().exit != wire::Exit::failed) return reply;
    return tl::unexpected(no_node_here(command).value_or(reply.error()));
}

void warn_of_findings(const Command& command) {
    const Or<health::Survey> seen = health::survey(command.run);
    if (!seen) return;
    for (const api::Item& item : seen->list.findings)
        say("warning: " + health::summary_of(item) + "; see `inquest health`\n");
}

}  // namespace inquest::cli
