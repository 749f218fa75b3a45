#include "heartbeat/cli/commands/bad_disks.hpp"

#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/conversation.hpp"

#include <fmt/format.h>

#include <unistd.h>

namespace inquest::cli {

std::optional<wire::ErrorReply> ask_about_bad_disks(const Command& command, const std::string& node,
                                                    const std::string& what) {
    const auto status = ask<api::Status>(command);
    if (!status) return status.error();
    bool has_warned = false;
    for (const api::Peer& peer : status->peers) {
        if (peer.state_disk.empty() || peer.state_disk == wire::StateDisk::ok || peer.name == node)
            continue;
        say(
            fmt::format("warning: the state disk of {} is {}, so that node cannot follow a "
                        "change of members; a new vote or key waits until you fix that disk\n",
                        peer.name, peer.state_disk.text()));
        has_warned = true;
    }
    if (!has_warned || ::isatty(STDIN_FILENO) == 0 || is_typed("Type yes to go on: ", "yes"))
        return std::nullopt;
    return wire::ErrorReply{{what, "a node has a bad state disk", "fix it, see `inquest status`"},
                            wire::Exit::failed};
}

}  // namespace inquest::cli
