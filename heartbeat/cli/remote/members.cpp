#include "heartbeat/cli/remote/members.hpp"

#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/config/files.hpp"

namespace inquest::cli::remote {

Words other_members(const api::Status& status) {
    Words names;
    for (const api::Peer& peer : status.peers) {
        if (peer.standing != api::Standing::invited) names.push_back(peer.name);
    }
    return names;
}

tl::expected<Host, wire::ErrorReply> reach_member(const Command& command, const std::string& name) {
    const auto refusal = [&](const std::string& why, const std::string& remedy) {
        return tl::unexpected(wire::ErrorReply{{name + " cannot be asked", why, remedy}});
    };
    const auto config = config::read_folder(command.etc);
    if (!config)
        return refusal("this node's configuration has a fault", "see `inquest config check`");
    Host host = member_host(*config, name);
    if (host.is_local) return host;
    const auto asked = run(host, {.words = inquest_words(host, command, {"status", "--json"})});
    if (!asked) return tl::unexpected(asked.error().refusal);
    const Json status = parse_reply(asked->output).value_or(Json());
    const std::string node = text_of(status, "node");
    const std::string cluster = text_of(status, "cluster");
    if (node.empty()) return refusal(asked->last_line(), "");
    if (node == name && cluster == config->cluster.name) return host;
    return refusal("ssh reaches " + node + " of the cluster " + cluster + " instead",
                   "correct that name in /etc/hosts or /root/.ssh/config");
}

}  // namespace inquest::cli::remote
