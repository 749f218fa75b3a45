// inquest invite: the cluster agrees on a new member, and a token for it is printed.
//
// Steps: 1. the invitation is agreed on; 2. the token is made and printed. A command that is killed
// between the two has lost the secret; given again it invites the same member anew, with another
// secret, as it does for whoever lost a token, or has one from before a change of keys.
#include "heartbeat/api/paths.hpp"
#include "heartbeat/base/error.hpp"
#include "heartbeat/cli/arguments/placed_address.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/node_files.hpp"
#include "heartbeat/cli/commands/bad_disks.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/config/duration.hpp"
#include "heartbeat/config/here.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"

#include <chrono>
#include <filesystem>
#include <optional>

namespace inquest::cli {
namespace {

std::int64_t now_seconds() {
    return std::chrono::duration_cast<std::chrono::seconds>(
               std::chrono::system_clock::now().time_since_epoch())
        .count();
}

/// The token as inquestd makes it, with the time until which it is to be used.
Or<std::string> token(const Command& command, const Json& invitation) {
    wire::Request request{.verb = wire::Verb::token, .node = command.life.name};
    request.secret = wire::from_hex<wire::Secret>(text_of(invitation, "secret"));
    const Or<Json> reply = ask(command, request);
    if (!reply) return tl::unexpected(reply.error());
    // A token is longer than the texts that text_of() shows.
    const auto found = reply->find("token");
    auto made = wire::decode_token(
        found != reply->end() && found->is_string() ? found->get<std::string>() : "");
    if (!made)
        return tl::unexpected(wire::ErrorReply{
            {"there is no token",
             "invalid reply from inquestd (" + std::string(wire::word(made.error())) + ")",
             "run the same command again"},
            wire::Exit::failed});
    const Duration life = *config::parse_duration(command.life.expires);
    made->expires_seconds =
        now_seconds() + std::chrono::duration_cast<std::chrono::seconds>(life).count();
    return wire::encode(*made);
}

void tell_of_earlier_token(const std::string& node, const Json& invitation) {
    if (flag_of(invitation, "anew"))
        say(node +
            " was invited before and has not joined; its earlier token is no longer valid.\n");
    if (flag_of(invitation, "was_used"))
        say("warning: a machine has fetched the cluster's keys with that token. If you distrust "
            "it, run `inquest remove " +
            node + "` and `inquest rekey`.\n");
}

wire::Exit hand_out(const Command& command, const std::string& token) {
    const LifeOptions& typed = command.life;
    if (!typed.output) {
        print(token + "\n");
    } else if (const auto written = write_file({*typed.output, token + "\n", Readers::owner});
               !written) {
        return refused("the token is not written", written.error().why,
                       "fix that, and run the same command again");
    }
    if (typed.guided) return wire::Exit::healthy;
    say("\n" + typed.name + " is invited. Copy the token" +
        (typed.output ? " (" + typed.output->string() + ")" : "") +
        " to it securely, since it admits the first machine that uses it; then run there:\n"
        "  inquest setup --this-node    (asks for it)\n"
        "  inquest join TOKEN-FILE      (or: inquest join -   and paste it)\n"
        "It can be used once, within " +
        typed.expires + ".\n");
    return wire::Exit::healthy;
}

/// Why no token can be written there, found before anybody is invited.
std::optional<std::string> output_trouble(const LifeOptions& typed) {
    if (!typed.output) return std::nullopt;
    std::error_code error;
    const auto folder = typed.output->parent_path();
    if (std::filesystem::exists(*typed.output, error))
        return "--output: " + typed.output->string() + " is there already, and may hold a token";
    if (!folder.empty() && !std::filesystem::is_directory(folder, error))
        return "--output: " + folder.string() + " is not a directory";
    return std::nullopt;
}

/// The subnet or interface that two paths share though their fates differ; empty: none.
std::string shared_by(const api::Path& one, const api::Path& other,
                      const wire::InviteChange& change) {
    const auto first = change.addresses.find(one.name);
    const auto second = change.addresses.find(other.name);
    if (first == change.addresses.end() || second == change.addresses.end()) return "";
    if (one.fate == other.fate) return "";
    for (const config::LocalAddress& local :
         config::addresses_here().value_or(std::vector<config::LocalAddress>{})) {
        if (local.interface != "lo" && is_in_subnet(local, first->second) &&
            is_in_subnet(local, second->second))
            return "are in one subnet, so Linux sends both over one card";
    }
    const std::string& interface = one.local.interface;
    const bool are_udp = one.kind == PathKind::udp && other.kind == PathKind::udp;
    const bool is_shared =
        !interface.empty() && interface != "lo" && interface == other.local.interface;
    return are_udp && is_shared ? "both go over " + interface + " on this node" : "";
}

/// Two paths that look redundant, and fail together.
std::optional<std::string> false_redundancy(const Command& command,
                                            const wire::InviteChange& change) {
    const auto reply = ask<api::Paths>(command);
    if (!reply) return std::nullopt;
    const auto& paths = reply->paths;
    for (std::size_t second = 0; second < paths.size(); ++second) {
        for (std::size_t first = 0; first < second; ++first) {
            if (const std::string why = shared_by(paths[first], paths[second], change);
                !why.empty())
                return paths[first].name + " and " + paths[second].name + " " + why;
        }
    }
    return std::nullopt;
}

/// Beats that a node cannot hear on a path are no fault of anybody, but seldom meant.
void warn_of_paths_left_out(const Command& command, const wire::InviteChange& change) {
    const Or<Json> known = ledger(command);
    if (!known) return;
    for (const Json& path : list_of(*known, "paths")) {
        const std::string name = text_of(path, "name");
        if (flag_of(path, "off") || change.addresses.contains(name)) continue;
        say("warning: " + change.name + " has no address on " + name +
            ", so it will not be heard there: --address " + name + "=...\n");
    }
}

}  // namespace

wire::Exit run_invite(const Command& command) {
    const LifeOptions& typed = command.life;
    if (!is_valid_name(typed.name))
        return refused("no node is invited", "\"" + clean(typed.name) + "\" is not a name",
                       name_rule);
    const auto addresses = parse_addresses(typed.addresses);
    std::optional<Error> wrong;
    if (!addresses) wrong = Error{addresses.error()};
    wire::InviteChange change{.name = typed.name,
                              .role = from_word<Role>(typed.role).value(),
                              .vote = typed.no_vote ? Vote::no : Vote::yes,
                              .addresses = {}};
    for (const PlacedAddress& placed : addresses.value_or(std::vector<PlacedAddress>{})) {
        if (!placed.fate.empty())
            wrong = Error{"the path " + placed.path + " already has a failure domain"};
        change.addresses[placed.path] = placed.address;
    }
    if (wrong)
        return refused("no node is invited", "--address: " + wrong->message,
                       "see `inquest invite --help`", wire::Exit::usage);
    if (const auto why = output_trouble(typed))
        return refused("no node is invited", *why, "give another FILE", wire::Exit::usage);
    const std::string what = typed.name + " is not invited";
    Waiting waiting(typed.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    if (const auto why = typed.anyway ? std::nullopt : false_redundancy(command, change))
        say("warning: " + *why +
            ". They fail together; give each path its own subnet and card "
            "with `inquest readdress`.\n");
    warn_of_paths_left_out(command, change);
    if (const auto declined = ask_about_bad_disks(command, typed.name, what))
        return refused(*declined);
    change.token_life = *config::parse_duration(typed.expires);
    const Or<Agreed> agreed = agree(command, change, what, waiting);
    if (!agreed) return refused(agreed.error());
    tell_of_earlier_token(typed.name, agreed->answer);
    const Or<std::string> made = token(command, agreed->answer);
    if (!made) return refused(made.error());
    const wire::Exit exit = hand_out(command, *made);
    if (exit == wire::Exit::healthy && change.role == Role::witness)
        say("A witness needs only the package inquest. Or boot the appliance on any small\n"
            "machine outside this cluster (`./dev image` builds it), press Enter at its\n"
            "console, and paste the token.\n");
    return exit;
}

}  // namespace inquest::cli
