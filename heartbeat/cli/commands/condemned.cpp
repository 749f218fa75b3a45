// inquest confirm-off, release: a person's word on a node that the cluster has condemned.
#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/core/settings/receipt.hpp"

#include <algorithm>

namespace inquest::cli {
namespace {

/// The condemned peer of this name; else why there is none.
Or<api::Peer> condemned_peer(const Command& command, const std::string& what,
                             bool or_in_maintenance = false) {
    const std::string& name = command.life.name;
    Waiting waiting(command.life.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return tl::unexpected(*behind);
    const auto status = ask<api::Status>(command);
    if (!status) return tl::unexpected(status.error());
    const auto none = [&](std::string why, std::string remedy) {
        return tl::unexpected(
            wire::ErrorReply{{what, std::move(why), std::move(remedy)}, wire::Exit::failed});
    };
    if (const api::Peer* peer = find_peer(*status, name)) {
        if (peer->condemned || (or_in_maintenance && peer->maintenance)) return *peer;
        if (or_in_maintenance && !status->armed)
            return none(name + " is not condemned, because the cluster is disarmed",
                        "run `inquest maintenance on " + name + " --keep-vms`, and confirm again");
        const std::string remedy = "see `inquest explain " + name + "`";
        return none(
            name + " is not condemned",
            status->armed ? remedy : "only an armed cluster condemns a lost node: " + remedy);
    }
    if (status->node == name)
        return none(name + " is this node, and it runs", "run it on another node");
    return none("there is no node " + name, "see `inquest status` for their names");
}

/// Nothing is typed for it: to wait for a proof is what would have been done without the word.
wire::Exit revoke_word(const Command& command) {
    const std::string& name = command.life.name;
    const std::string what = "nothing is revoked";
    const Or<api::Peer> peer = condemned_peer(command, what);
    if (!peer) return refused(peer.error());
    Waiting waiting(command.life.timeout);
    const Or<Agreed> agreed = agree(command, wire::WithdrawWordChange{name, user()}, what, waiting);
    if (!agreed) return refused(agreed.error());
    print(
        command.json
            ? line({{"revoked", name}}) + "\n"
            : "the confirmation that " + name +
                  " is off is revoked: the cluster waits for fencing again. See `inquest explain " +
                  name + "`.\n");
    return wire::Exit::healthy;
}

bool has_removed_machine(const api::Status& status, const std::string& name) {
    return std::ranges::any_of(status.removed_machines,
                               [&](const api::CutOffMachine& one) { return one.node == name; });
}

bool has_joined_member(const api::Status& status, const std::string& name) {
    const api::Peer* peer = find_peer(status, name);
    return status.node == name || (peer != nullptr && peer->standing == api::Standing::joined);
}

/// `consequence` begins the question at a terminal.
Or<Agreed> agree_that_off(const Command& command, const std::string& consequence, bool is_removed) {
    const std::string& name = command.life.name;
    const std::string what = "nothing is confirmed";
    const std::string prompt =
        consequence +
        "If it is still running, their disks will be corrupted. Check its power LEDs and cables.\n"
        "Type the node's name (" +
        name + ") if you have seen that it is off: ";
    const std::string& given = command.life.confirm;
    if (given.empty() ? !is_typed(prompt, name) : given != name)
        return tl::unexpected(wire::ErrorReply{
            {what, "another name was typed", "type the node's name, or give it with --confirm"},
            wire::Exit::failed});
    Waiting waiting(command.life.timeout);
    return agree(command, wire::ConfirmOffChange{name, user(), is_removed}, what, waiting);
}

wire::Exit confirm_removed_machine(const Command& command) {
    const std::string& name = command.life.name;
    const Or<Agreed> agreed = agree_that_off(
        command,
        "This is about the REMOVED machine " + name + ", whose VMs now run on other nodes.\n",
        true);
    if (!agreed) return refused(agreed.error());
    print(command.json ? line({{"confirmed", name}}) + "\n"
                       : "the removed machine " + name +
                             " is confirmed off. A successor may now use its storage.\n");
    return wire::Exit::healthy;
}

}  // namespace

wire::Exit run_confirm_off(const Command& command) {
    if (command.life.revoke) return revoke_word(command);
    const std::string& name = command.life.name;
    const std::string what = "nothing is confirmed";
    const Or<api::Peer> peer = condemned_peer(command, what, /*or_in_maintenance=*/true);
    const auto status = ask<api::Status>(command);
    if (!status) return refused(status.error());
    if (has_removed_machine(*status, name)) {
        if (command.life.removed || !has_joined_member(*status, name))
            return confirm_removed_machine(command);
        say("This is about the member " + name + ". For the removed machine, add --removed.\n");
    } else if (command.life.removed) {
        return refused(what, "no removed machine " + name + " awaits a proof",
                       "see `inquest fence status`");
    }
    if (!peer) return refused(peer.error());
    if (is_up(*peer))
        return refused(what, name + " is heard: it is not off",
                       "check which machine you are at; see `inquest explain " + name + "`");
    const std::string prompt = (peer->maintenance ? name + " is in maintenance mode.\n" : "") +
                               "The cluster will assume that the machine " + name +
                               " is off and stays off, and may start its VMs on other nodes.\n";
    const Or<Agreed> agreed = agree_that_off(command, prompt, false);
    if (!agreed) return refused(agreed.error());
    const bool is_cut_off = peer->condemned && peer->condemned->receipt == Receipt::storage_cut;
    print(command.json ? line({{"confirmed", name}}) + "\n"
          : is_cut_off ? name + " is confirmed off. Another machine may now take its place.\n"
                       : name +
                             " is confirmed off. A heartbeat from it, or its next boot, cancels "
                             "the confirmation.\n");
    return wire::Exit::healthy;
}

wire::Exit run_release(const Command& command) {
    const std::string& name = command.life.name;
    const std::string what = name + " is not released";
    const Or<api::Peer> peer = condemned_peer(command, what);
    if (!peer) return refused(peer.error());
    Waiting waiting(command.life.timeout);
    const Or<Agreed> agreed = agree(command, wire::ReleaseChange{name}, what, waiting);
    if (!agreed) return refused(agreed.error());
    const bool news = agreed->news == Agreed::News::yes;
    print(command.json ? line({{"released", name}, {"changed", news}}) + "\n"
          : news       ? "the condemnation of " + name + " is no longer held\n"
                       : "the condemnation of " + name + " is not held\n");
    return wire::Exit::healthy;
}

}  // namespace inquest::cli
