// Invites further nodes, and hands out their tokens.
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/cli/setup/steps/path_proposals.hpp"
#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::cli::setup {
namespace {

std::vector<std::string> invite_command(const Session& session, const std::string& name,
                                        Role role) {
    const ClusterState state = session.state();
    const AgreedMember& self = *state.member(session.host().self);
    std::vector<std::string> words{"invite", name};
    if (role == Role::witness) words.insert(words.end(), {"--role", "witness"});
    std::string first;
    for (const AgreedPath& path : state.paths) {
        const Keys taken = addresses_on(state, path.name);
        const std::string address =
            session.answer("address." + name + "." + path.name,
                           likely_address(taken, self.name, path.kind, name, role, first),
                           free_address(taken, name));
        if (address == "none") continue;
        if (first.empty() && path.kind == PathKind::udp) first = address;
        words.insert(words.end(), {"--address", path.name + "=" + address});
    }
    if (words.back().find('=') == std::string::npos)
        stop(name + " has no address", "give it one on at least one path");
    return words;
}

/// A script's output ends up in logs, so its tokens go to files.
void invite(const Session& session, const std::string& name, Role role) {
    const ClusterState state = session.state();
    const AgreedMember* known = state.member(std::string_view(name));
    if (known != nullptr && known->join_state == AgreedMember::JoinState::joined)
        return tell(name + " is a member.");
    std::vector<std::string> words = invite_command(session, name, role);
    const std::string file = session.answer("token_folder", "/root") + "/" + name + ".token";
    if (wire::decode_token(files::read_start(file, wire::token_text_max).value_or("")))
        std::filesystem::remove(file);
    words.insert(words.end(), {"--output", file});
    must(session.run(words));
    tell_of_token(name);
    print("\n");
}

}  // namespace

std::string likely_address(const Keys& taken, const std::string& self, PathKind kind,
                           const std::string& name, Role role, const std::string& known) {
    const std::string own = value_in(taken, self, "");
    std::string address = value_in(taken, name, corosync_address(name, corosync_link(own)));
    if (!address.empty()) return address;
    if (role == Role::witness && kind != PathKind::udp) return "none";
    if (kind == PathKind::disk) return free_slot(taken);
    const std::string first_link = corosync_address(name, "ring0_addr");
    return guess_address(own, first_link.empty() ? known : first_link);
}

std::vector<std::string> hosts_to_invite(const ClusterState& state) {
    std::vector<std::string> names;
    for (const auto& [host, settings] : proxmox_cluster().nodes) {
        const std::string name = lower_case(host);
        if (state.member(std::string_view(name)) == nullptr) names.push_back(name);
    }
    return names;
}

void tell_of_token(const std::string& name) {
    tell("Run `inquest setup --this-node` on " + name +
         " within an hour, and join with this token. Keep it secret until then.");
}

void invite_nodes(const Session& session) {
    heading("Other nodes");
    std::vector<std::string> names;
    for (const AgreedMember& member : session.state().members)
        names.push_back(member.name +
                        (member.join_state == AgreedMember::JoinState::joined ? "" : " (invited)"));
    tell("The cluster has " + listing(names) + ".");
    const std::string others = list_answer(hosts_to_invite(session.state()));
    for (const std::string& name : items_of(session.answer("invite", others)))
        invite(session, name, Role::voter);
    for (const std::string& name : items_of(session.written_answer("witnesses")))
        invite(session, name, Role::witness);
}

}  // namespace inquest::cli::setup
