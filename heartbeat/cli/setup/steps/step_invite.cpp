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

std::string address_on(const AgreedMember* member, std::size_t path) {
    if (member == nullptr) return "";
    for (const PathAddress& one : member->addresses) {
        if (one.path.value == path) return one.address;
    }
    return "";
}

/// The member that has this address on the path, other than `name`; empty: none.
std::string holder_of(const ClusterState& state, std::size_t path, const std::string& address,
                      const std::string& name) {
    for (const AgreedMember& member : state.members) {
        if (member.name != name && address_on(&member, path) == address &&
            !address.starts_with("dev:"))
            return member.name;
    }
    return "";
}

std::string free_slot(const ClusterState& state, std::size_t path) {
    int slot = 1;
    while (!holder_of(state, path, "slot-" + std::to_string(slot), "").empty()) ++slot;
    return "slot-" + std::to_string(slot);
}

std::vector<std::string> invite_command(const Session& session, const std::string& name,
                                        Role role) {
    const ClusterState state = session.state();
    const AgreedMember& self = *state.member(session.host().self);
    std::vector<std::string> words{"invite", name};
    if (role == Role::witness) words.insert(words.end(), {"--role", "witness"});
    std::string first;
    for (std::size_t i = 0; i < state.paths.size(); ++i) {
        const AgreedPath& path = state.paths[i];
        const auto check = [&](const std::string& typed) -> Objection {
            const std::string holder = holder_of(state, i, typed, name);
            if (holder.empty()) return std::nullopt;
            return Error{holder + " has that address"};
        };
        const std::string address =
            session.answer("address." + name + "." + path.name,
                           likely_address(state, self, name, role, i, first), check);
        if (address == "none") continue;
        if (first.empty() && path.kind == PathKind::udp) first = address;
        words.insert(words.end(), {"--address", path.name + "=" + address});
    }
    if (words.back().find('=') == std::string::npos)
        stop(name + " has no address", "give it one on at least one path");
    return words;
}

std::string other_hosts(const Session& session) {
    std::vector<std::string> names;
    for (const auto& [host, settings] : proxmox_cluster().nodes) {
        const std::string name = lower_case(host);
        if (session.state().member(std::string_view(name)) == nullptr) names.push_back(name);
    }
    return names.empty() ? "none" : join(names, " ");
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
    tell("Run `inquest setup --this-node` on " + name +
         " within an hour, and join with this token. Keep it secret until then.");
    print("\n");
}

}  // namespace

std::string likely_address(const ClusterState& state, const AgreedMember& self,
                           const std::string& name, Role role, std::size_t path,
                           const std::string& known) {
    const std::string own = address_on(&self, path);
    std::string address = address_on(state.member(std::string_view(name)), path);
    if (address.empty()) address = corosync_address(name, corosync_link(own));
    if (!address.empty()) return address;
    const PathKind kind = state.paths[path].kind;
    if (role == Role::witness && kind != PathKind::udp) return "none";
    if (kind == PathKind::disk) return free_slot(state, path);
    const std::string first_link = corosync_address(name, "ring0_addr");
    return guess_address(own, first_link.empty() ? known : first_link);
}

void invite_nodes(const Session& session) {
    heading("Other nodes");
    std::vector<std::string> names;
    for (const AgreedMember& member : session.state().members)
        names.push_back(member.name +
                        (member.join_state == AgreedMember::JoinState::joined ? "" : " (invited)"));
    tell("The cluster has " + listing(names) + ".");
    for (const std::string& name : items_of(session.answer("invite", other_hosts(session))))
        invite(session, name, Role::voter);
    for (const std::string& name : items_of(session.written_answer("witnesses")))
        invite(session, name, Role::witness);
}

}  // namespace inquest::cli::setup
