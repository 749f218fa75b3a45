// inquest fence on NODE: this node's daemon powers another node on. The command requests that, and
// follows the stages of the request (core/cluster/power_on_rules.hpp).
#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/text/stop_text.hpp"

#include <chrono>

namespace inquest::cli {
namespace {

Or<api::Peer> status_of_peer(const Command& command, const std::string& what) {
    const std::string& name = command.life.name;
    const auto status = ask<api::Status>(command);
    if (!status) return tl::unexpected(status.error());
    if (status->node == name) return api::Peer{.verdict = Verdict::alive};
    if (const api::Peer* peer = find_peer(*status, name)) return *peer;
    return tl::unexpected(
        wire::ErrorReply{{what, "there is no node " + name, "see `inquest status` for their names"},
                         wire::Exit::failed});
}

/// False if the node runs already.
Or<bool> request_power_on(const Command& command, const std::string& what, Waiting& waiting) {
    const std::string& name = command.life.name;
    for (;;) {
        const Or<api::Peer> peer = status_of_peer(command, what);
        if (!peer) return tl::unexpected(peer.error());
        if (is_up(*peer)) return false;
        const Or<Agreed> agreed = agree(command, wire::PowerOnChange{name, user()}, what, waiting,
                                        {EntryRefusal::being_fenced, EntryRefusal::owned});
        if (!agreed) return tl::unexpected(agreed.error());
        if (agreed->refusal == EntryRefusal::none) return true;
        if (agreed->refusal == EntryRefusal::owned && !command.life.has_timeout) {
            if (const auto end = early_end_of_power_on(ask_or_empty<api::Status>(command), name,
                                                       what, waiting.left()))
                return tl::unexpected(*end);
        }
        const char* const blocker = agreed->refusal == EntryRefusal::owned
                                        ? "its fencing, since it still owns VMs"
                                        : "an earlier order to its fence devices to end";
        // Each refusal is an entry of the ledger.
        const auto next = std::chrono::steady_clock::now() + std::chrono::seconds(2);
        while (std::chrono::steady_clock::now() < next) {
            if (!waiting.goes_on(blocker))
                return tl::unexpected(
                    waiting.ended(what, "see `inquest explain " + name + "`", wire::Exit::failed));
        }
    }
}

Or<void> await_power_on(const Command& command, const std::string& what, Waiting& waiting) {
    for (;;) {
        const Or<api::Peer> peer = status_of_peer(command, what);
        if (!peer) return tl::unexpected(peer.error());
        const api::PowerOnState order = peer->power_on.value_or(api::PowerOnState{});
        if (order.stage == PowerOn::Stage::done || is_up(*peer)) return {};
        if (order.stage == PowerOn::Stage::failed)
            return tl::unexpected(wire::ErrorReply{
                {what, order.why, "see `inquest fence status`, or power it on by hand"},
                wire::Exit::failed});
        if (!waiting.goes_on("its fence devices"))
            return tl::unexpected(waiting.ended(
                what, "the order goes on: see `inquest explain " + command.life.name + "`",
                wire::Exit::failed));
    }
}

}  // namespace

wire::Exit run_fence_on(const Command& command) {
    const std::string& name = command.life.name;
    const std::string what = name + " is not powered on";
    Waiting waiting(command.life.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    const Or<bool> is_requested = request_power_on(command, what, waiting);
    if (!is_requested) return refused(is_requested.error());
    if (*is_requested) {
        if (const Or<void> done = await_power_on(command, what, waiting); !done)
            return refused(done.error());
    }
    if (command.json)
        print(line({{"node", name}, {"on", true}, {"changed", *is_requested}}) + "\n");
    else
        print(name + (*is_requested ? " is powered on, and rejoins when it has booted.\n"
                                    : " runs already.\n"));
    return wire::Exit::healthy;
}

}  // namespace inquest::cli
