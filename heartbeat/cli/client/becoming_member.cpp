#include "heartbeat/cli/client/becoming_member.hpp"

#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/daemon_process.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/text/member_checks.hpp"
#include "heartbeat/cli/text/status_text.hpp"
#include "heartbeat/config/here.hpp"
#include "heartbeat/config/reader.hpp"
#include "heartbeat/core/cluster/cluster_terms.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

namespace inquest::cli {
namespace {

using Checks = std::vector<MemberCheck>;

constexpr const char* next =
    "fix the cause; inquestd continues automatically, and the same command shows its progress";

/// A refusal that no waiting mends: removed, another cluster.
std::optional<wire::ErrorMessage> hopeless(const Json& ledger, const std::string& uuid) {
    if (flag_of(ledger, "removed"))
        return wire::ErrorMessage{"this node was removed from the cluster", text_of(ledger, "word"),
                                  "run `inquest reset-node`, and invite it again"};
    if (text_of(ledger, "refused_by_cluster") == word(EntryRefusal::wrong_invitation))
        return wire::ErrorMessage{"this node does not join",
                                  "its token was replaced: the node was invited again since",
                                  "run `inquest join` with the newest token"};
    const std::string found = text_of(ledger, "uuid");
    const bool blank = found.find_first_not_of('0') == std::string::npos;
    if (blank || uuid.empty() || found == uuid) return std::nullopt;
    return wire::ErrorMessage{"this node belongs to another cluster of that name",
                              "its ledger says " + found + " instead of " + uuid,
                              "to start over, run `inquest reset-node` first"};
}

/// A newcomer that gets beats, and none with a key that it has fetched.
std::optional<wire::ErrorMessage> outdated_keys(const Command& command, const Json& ledger,
                                                const api::Status& status) {
    if (text_of(ledger, "standing") == "joined" || hears_anybody(status)) return std::nullopt;
    const Or<Json> doctor = ask(command.run, {.verb = wire::Verb::doctor});
    if (!doctor) return std::nullopt;
    const Json& refused = object_of(*doctor, "refused");
    if (number_of(refused, "key").value_or(0) + number_of(refused, "mac").value_or(0) == 0)
        return std::nullopt;
    return wire::ErrorMessage{"this node does not join",
                              "the cluster has changed its keys since the token was made, so the "
                              "token is no longer valid",
                              "run the same `inquest invite` again on a member, and `inquest join` "
                              "here with the new token"};
}

void show(const Command& command, const Checks& checks) {
    print(command.json ? line(checks_json(checks)) + "\n" : checks_text(screen_here(), checks));
}

wire::Exit verdict(const Checks& checks) {
    const bool worse = std::any_of(checks.begin(), checks.end(), [](const MemberCheck& check) {
        return check.state == MemberCheck::State::worse;
    });
    return worse ? wire::Exit::degraded : wire::Exit::healthy;
}

}  // namespace

Folders folders(const Command& command) { return {command.etc, command.state, command.run}; }

std::optional<Error> complaints_of(const NodeFiles& files) {
    const auto read = config::read({files.node, files.cluster});
    config::Complaints complaints = read ? config::Complaints{} : read.error();
    if (read) {
        if (const auto here = config::addresses_here())
            complaints = misplaced(*read, *here, config::Absent::refused);
    }
    std::string text;
    for (const config::Complaint& complaint : complaints) {
        if (complaint.severity != config::Severity::error) continue;
        // Other remedies speak of the files, which the person has not written.
        const bool is_of_name = complaint.remedy == name_rule;
        text += (text.empty() ? "" : "; ") + complaint.what +
                (is_of_name ? " (" + complaint.remedy + ")" : "");
    }
    if (text.empty()) return std::nullopt;
    return Error{text};
}

/// As dotted keys in front of the first table, so that lines appended later stay top-level keys.
void name_interfaces(NodeFiles& files) {
    const auto read = config::read({files.node, files.cluster});
    const auto here = config::addresses_here();
    if (!read || !here) return;
    std::string lines;
    for (const config::Endpoint& end : read->endpoints) {
        const auto local = std::find_if(
            here->begin(), here->end(),
            [&](const config::LocalAddress& one) { return one.address == end.address.text; });
        if (end.member == read->self && local != here->end())
            lines += fmt::format("interface.{} = '{}'\n", read->cluster.paths[end.path.value].name,
                                 local->interface);
    }
    std::string named = files.node;
    named.insert(std::min(named.find("\n["), named.size()), lines);
    if (config::read({named, files.cluster})) files.node = std::move(named);
}

wire::Exit become_member(const Command& command, const std::string& uuid) {
    if (command.life.no_start && command.life.guided) return wire::Exit::healthy;
    if (command.life.no_start) {
        say("the files are written; start inquestd, and `inquest status` shows its progress\n");
        return wire::Exit::healthy;
    }
    Waiting waiting(command.life.timeout);
    if (const auto started = start_daemon(folders(command), waiting); !started)
        return refused(started.error());
    // The paths are shown when the node is a member; those that need longer get a moment more.
    Checks checks;
    // A healthy join takes some seconds, in which nothing works yet.
    const Duration left_when_slow =
        std::max<Duration>(waiting.left() - std::chrono::seconds(15), waiting.left() / 2);
    Waiting dead_path("3s");
    std::string blocked;
    bool lacks_coordinator = false;
    do {
        lacks_coordinator = false;
        const Or<Json> ledger = ask(command.run, {.verb = wire::Verb::ledger});
        const auto status = api::ask<api::Status>(command.run);
        if (!ledger || !status) {
            const wire::ErrorMessage& error = (ledger ? status.error() : ledger.error()).error;
            blocked = "inquestd: " + error.what + ": " + error.why;
            continue;
        }
        if (const auto never = hopeless(*ledger, uuid))
            return refused({*never, wire::Exit::failed});
        if (const auto outdated = outdated_keys(command, *ledger, *status))
            return refused({*outdated, wire::Exit::failed});
        checks = member_checks(*ledger, *status, INQUEST_VERSION);
        const MemberCheck* missing = first_missing(checks);
        if (missing == nullptr && verdict(checks) == wire::Exit::healthy) break;
        if (missing != nullptr || !has_dead_path_or_peer(*status)) dead_path.renew();
        if (dead_path.left() <= Duration::zero()) break;
        blocked = (missing == nullptr ? "the paths that do not work yet" : missing->what) +
                  shortcomings(checks);
        if (waiting.left() > left_when_slow) blocked = "the cluster to connect";
        lacks_coordinator = missing != nullptr && missing->lacks_coordinator;
    } while (waiting.goes_on(blocked));
    show(command, checks);
    if (const auto status = api::ask<api::Status>(command.run))
        say(warnings_text(screen_here(), *status));
    if (is_settled(checks)) return verdict(checks);
    return refused(waiting.ended("this node is not a full member yet", next,
                                 lacks_coordinator ? wire::Exit::no_quorum : wire::Exit::failed));
}

}  // namespace inquest::cli
