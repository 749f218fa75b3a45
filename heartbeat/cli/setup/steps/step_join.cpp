// Reads a token, and joins with it.
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/setup/steps/hardware.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"

#include <string>
#include <vector>

namespace inquest::cli::setup {
namespace {

Objection token_fault(const std::string& answer) {
    const auto token = wire::decode_token(token_in(answer));
    if (token && is_appliance() && token->cluster.member(token->member)->role != Role::witness)
        return Error{
            "the appliance runs no VMs; remove this node, and invite it with --role witness"};
    if (token) return std::nullopt;
    if (token.error() == wire::TokenRefusal::no_token)
        return Error{"give the text that begins with inquest-join-, or a file that holds it"};
    if (token.error() == wire::TokenRefusal::outdated)
        return Error{
            "the token is from release 0.5 or before; upgrade all members, and invite this node "
            "again"};
    return Error{token.error() == wire::TokenRefusal::truncated
                     ? "the token is cut off or changed; copy it again, or give it as a file"
                     : "the token is from a later release; upgrade this node first"};
}

}  // namespace

std::string token_in(const std::string& answer) {
    return files::read_start(answer, wire::token_text_max + 1).value_or(answer);
}

Question token_question(bool has_begun) {
    const auto check = [has_begun](const std::string& answer) {
        return has_begun && answer == "same" ? std::nullopt : token_fault(answer);
    };
    return {"token", "Token, or its file", has_begun ? "same" : "", check};
}

void join_cluster(const Session& session) {
    const bool has_begun = !traces(folders(session.command)).node.empty();
    const auto token = wire::decode_token(token_in(session.answer(token_question(has_begun))));
    if (!token) return;
    const AgreedMember& self = *token->cluster.member(token->member);
    tell("The token makes this host the node " + self.name + " of the cluster " +
         token->cluster.name + ".");
    if (is_appliance()) configure_appliance(session, *token);
    Command joining = session.command;
    for (const PathAddress& address : self.addresses) {
        const AgreedPath& path = token->cluster.paths.at(address.path.value);
        if (path.kind != PathKind::disk) continue;
        const std::vector<std::string> disks = find_hardware().disks;
        joining.life.devices.push_back(
            path.name + "=" +
            session.answer("disk." + path.name, disks.size() == 1 ? disks.front() : ""));
    }
    must(begin_join(joining, *token));
}

}  // namespace inquest::cli::setup
