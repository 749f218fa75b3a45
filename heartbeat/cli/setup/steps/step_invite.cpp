// Invites further nodes, and hands out their tokens.
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/cli/client/node_files.hpp"
#include "heartbeat/cli/setup/steps/path_proposals.hpp"
#include "heartbeat/cli/setup/steps/proxmox_hints.hpp"
#include "heartbeat/cli/setup/steps/shared_choices.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/bus/token_note.hpp"

#include <algorithm>
#include <ctime>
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
    std::vector<std::string> words{"invite", name};
    if (role == Role::witness) words.insert(words.end(), {"--role", "witness"});
    std::string first = corosync_address(name, "ring0_addr");
    for (std::size_t i = 0; i < state.paths.size(); ++i) {
        const AgreedPath& path = state.paths[i];
        const std::string own = address_on(state.member(session.host().self), i);
        std::string proposal = address_on(state.member(std::string_view(name)), i);
        if (proposal.empty()) proposal = corosync_address(name, corosync_link(own));
        if (proposal.empty())
            proposal = role == Role::witness && path.kind != PathKind::udp ? "none"
                       : path.kind == PathKind::disk                       ? free_slot(state, i)
                                                     : guess_address(own, first);
        const std::string address =
            session.ask({"address." + name + "." + path.name,
                         "Address of " + name + " on " + path.name + " (here: " + own + ")",
                         proposal, [&](const std::string& typed) -> std::optional<Error> {
                             const std::string holder = holder_of(state, i, typed, name);
                             if (holder.empty()) return std::nullopt;
                             return Error{holder + " has that address"};
                         }});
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

/// A token fills half a console, and scrolls away. Its copy lasts until the next boot.
void print_and_keep_token(const Session& session, const std::string& name,
                          std::vector<std::string> invitation) {
    const std::filesystem::path file = session.command.run / (name + ".token");
    std::filesystem::remove(file);
    invitation.insert(invitation.end(), {"--output", file.string()});
    must(session.run(invitation));
    std::string text = files::read_start(file, wire::token_text_max + 1).value_or("");
    const auto token = wire::decode_token(text);
    if (token && session.is_at_terminal()) {
        text = wire::encode_with_note(*token, note_of_choices(session)) + "\n";
        if (const auto kept = write_file({file, text, Readers::owner}); !kept)
            stop(kept.error().why, kept.error().remedy);
    }
    print(text);
    tell("To see it again: cat " + file.string());
}

/// A script's output ends up in logs, so its tokens go to files.
void invite(const Session& session, const std::string& name, Role role) {
    const ClusterState state = session.state();
    const AgreedMember* known = state.member(std::string_view(name));
    if (known != nullptr && known->join_state == AgreedMember::JoinState::joined)
        return tell(name + " is a member.");
    std::vector<std::string> words = invite_command(session, name, role);
    if (session.is_scripted()) {
        const std::string file =
            session.ask({"token_folder", "Folder for the token", "/root"}) + "/" + name + ".token";
        if (wire::decode_token(files::read_start(file, wire::token_text_max).value_or("")))
            std::filesystem::remove(file);
        words.insert(words.end(), {"--output", file});
        must(session.run(words));
    } else {
        print_and_keep_token(session, name, words);
    }
    tell("Run `inquest setup --this-node` on " + name +
         " within an hour, and join with this token. Keep it secret until then.");
    print("\n");
}

}  // namespace

void invite_nodes(const Session& session) {
    heading("Other nodes");
    std::vector<std::string> names;
    for (const AgreedMember& member : session.state().members)
        names.push_back(member.name +
                        (member.join_state == AgreedMember::JoinState::joined ? "" : " (invited)"));
    tell("The cluster has " + listing(names) + ".");
    if (session.follows_inviter() && names.size() > 2) return;
    for (const std::string& name :
         items_of(session.ask({"invite", "Names of nodes to invite", other_hosts(session)})))
        invite(session, name, Role::voter);
    const ClusterState state = session.state();
    const bool awaits_witness =
        std::any_of(state.members.begin(), state.members.end(), [](const AgreedMember& one) {
            return one.role == Role::witness && one.join_state == AgreedMember::JoinState::invited;
        });
    if (state.members.size() != 2 && !awaits_witness && !session.has_answer("witnesses")) return;
    tell("Two nodes need a third vote. A witness votes, and runs no VMs.");
    for (const std::string& name :
         items_of(session.ask({"witnesses", "Name of a witness to invite", "none"})))
        invite(session, name, Role::witness);
}

}  // namespace inquest::cli::setup
