#include "heartbeat/cli/client/catching_up.hpp"

#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"

namespace inquest::cli {
namespace {

Level level_in(const Json& ledger_reply) {
    return static_cast<Level>(number_of(ledger_reply, "level").value_or(0));
}

}  // namespace

Level cluster_level(const Command& command) {
    const Or<Json> here = ledger(command);
    return here ? level_in(*here) : 0;
}

std::optional<wire::ErrorReply> catch_up(const Command& command, const std::string& what,
                                         Waiting& waiting) {
    const Or<Json> here = ledger(command);
    if (!here || level_in(*here) < 3 || text_of(*here, "standing") != "joined") return std::nullopt;
    const Or<Agreed> passed = agree(command, wire::BarrierChange{}, what, waiting);
    if (passed) return std::nullopt;
    wire::ErrorReply refusal = passed.error();
    refusal.error.remedy =
        "nothing is changed, now or later; fix the cause and run the command again";
    return refusal;
}

wire::Exit run_caught_up(const Command& command, const std::function<wire::Exit()>& run) {
    // Shorter than an election timeout: a node that has just gone deaf can still send its request.
    Waiting briefly("150ms");
    const bool is_current = !catch_up(command, "", briefly);
    const wire::Exit exit = run();
    if (!is_current && exit == wire::Exit::failed)
        say("inquest: no coordinator has confirmed this node's state, so that reason may be out of "
            "date: see `inquest status`\n");
    return exit;
}

}  // namespace inquest::cli
