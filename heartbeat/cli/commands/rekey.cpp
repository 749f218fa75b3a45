// inquest rekey: a new key for all. No beat is lost: everybody understands it before anybody signs
// with it, and the one before it is understood until the next change.
//
// Steps: 1. the key is agreed on; 2. the coordinator lets it sign when all have it, whether this
// command still waits or not. The command always requests a new key, even if another one is
// pending, because a removed node may have the pending key.
#include "heartbeat/cli/client/agreed_config.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/key_change.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/core/detector/disk_limits.hpp"

#include <optional>
#include <thread>

namespace inquest::cli {
namespace {

std::optional<wire::ErrorReply> follow_earlier_change(const Command& command, Waiting& waiting) {
    say("an earlier key change is under way, and has to end first\n");
    const Or<Json> ended =
        ledger_after_key_change(command, "the earlier key change has not ended",
                                "it ends when each missing node is back, or is removed; then run "
                                "`inquest rekey` again if you distrust that key",
                                waiting);
    if (!ended) return ended.error();
    const Or<ClusterState> settings = agreed_settings(command);
    if (!settings) return settings.error();
    // The next key drops the previous one, whose beats may still be under way, or on the disk.
    std::this_thread::sleep_for(disk_limits(settings->timing).limit);
    waiting.renew();
    waiting.begin_step();
    return std::nullopt;
}

}  // namespace

wire::Exit run_rekey(const Command& command) {
    const std::string what = "there is no new key";
    Waiting waiting(command.life.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    const Or<Json> before = ledger(command);
    if (!before) return refused(before.error());
    if (key_waits(*before)) {
        if (const auto unfinished = follow_earlier_change(command, waiting))
            return refused(*unfinished);
    }
    if (const Or<Agreed> agreed = agree(command, wire::RekeyChange{}, what, waiting); !agreed)
        return refused(agreed.error());
    const wire::Exit exit =
        wait_for_key(command, "the new key is agreed on, but did not take effect", waiting);
    if (exit != wire::Exit::healthy) return exit;
    if (const Or<Json> after = ledger(command)) tell_who_joined(*before, *after);
    if (command.json)
        print(line({{"changed", true}}) + "\n");
    else
        say("all members sign with the new key\n");
    return exit;
}

}  // namespace inquest::cli
