#include "heartbeat/cli/commands/bad_disks.hpp"

#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/conversation.hpp"

#include <fmt/format.h>

#include <unistd.h>

namespace inquest::cli {

std::optional<wire::ErrorReply> ask_about_bad_disks(const Command& command, const std::string& node,
                                                    const std::string& what) {
    const Or<Json> status = ask(command, {.verb = wire::Verb::status});
    if (!status) return status.error();
    bool has_warned = false;
    for (const Json& peer : list_of(*status, "peers")) {
        const std::string disk = text_of(peer, "state_disk");
        if (disk.empty() || disk == "ok" || text_of(peer, "name") == node) continue;
        say(
            fmt::format("warning: the state disk of {} is {}, so that node misses a change of "
                        "voters and loses its lease and its VMs; fix that disk first\n",
                        text_of(peer, "name"), disk));
        has_warned = true;
    }
    if (!has_warned || ::isatty(STDIN_FILENO) == 0 || is_typed("Type yes to go on: ", "yes"))
        return std::nullopt;
    return wire::ErrorReply{{what, "a node has a bad state disk", "fix it, see `inquest status`"},
                            wire::Exit::failed};
}

}  // namespace inquest::cli
