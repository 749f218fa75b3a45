// inquest ledger restore: a new generation begins with this node alone, from a backup.
//
// A backup is older than what its node has acknowledged and voted since. So it never goes on in the
// old generation: what it says is what the new one begins with, and all other members are removed.
//
// Steps, after each of which the command may be killed and given again:
//   1. the plan is shown; without --for-real that is all
//   2. the cluster's name is typed, or given with --confirm
//   3. inquestd, where one runs without its ledger, is stopped
//   4. STATE/restore is written: the backup; then STATE/begin: "restore", when, and who; then
//      cluster.keys (one that is there is kept), cluster.toml, node.toml
//   5. inquestd starts, makes ledger.db, and removes STATE/begin and STATE/restore
//   6. the checks are shown, as after `init`
#include "heartbeat/api/status.hpp"
#include "heartbeat/base/files/kept_copy.hpp"
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/daemon_process.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/text/recovery_plan.hpp"
#include "heartbeat/config/agreed.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/cluster/cluster_rules.hpp"
#include "heartbeat/wire/bus/agreed_keys.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"

#include <chrono>
#include <fstream>
#include <optional>

namespace inquest::cli {
namespace {

constexpr const char* not_restored = "nothing is restored";

using OrWhy = tl::expected<void, wire::ErrorMessage>;

tl::unexpected<wire::ErrorMessage> restore_refusal(std::string why, std::string remedy) {
    return tl::unexpected(wire::ErrorMessage{not_restored, std::move(why), std::move(remedy)});
}

std::string refusal(wire::BackupRefusal reason) {
    switch (reason) {
        case wire::BackupRefusal::no_backup: return "that is not a file of `inquest ledger backup`";
        case wire::BackupRefusal::version: return "the backup is from another version of Inquest";
        case wire::BackupRefusal::damaged:
            return "the backup was truncated or changed since it was written";
        case wire::BackupRefusal::malformed: return "the backup is intact but invalid";
    }
    return "?";
}

tl::expected<wire::LedgerBackup, wire::ErrorMessage> read_backup(const std::string& file) {
    std::ifstream in(file, std::ios::binary);
    if (!in)
        return restore_refusal(file + " cannot be read",
                               "give the file of an `inquest ledger backup`");
    std::string text(wire::backup_text_max + 1, '\0');
    in.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<std::size_t>(in.gcount()));
    auto backup = wire::decode_backup(text);
    if (!backup)
        return restore_refusal(refusal(backup.error()),
                               backup.error() == wire::BackupRefusal::version
                                   ? "install the release that wrote it"
                                   : "remove any text around it, or use another copy; an older "
                                     "backup lacks the later changes");
    return std::move(*backup);
}

std::string member_names(const ClusterState& state) {
    std::string list;
    for (const AgreedMember& member : state.members)
        list += (list.empty() ? "" : ", ") + clean(member.name);
    return list;
}

// ---- May this host go on with it? ---------------------------------------------------------------

OrWhy check_host(const Traces& found, const ClusterState& backed_up, const std::string& survivor) {
    if (found.ledger)
        return restore_refusal("this node has a ledger.db, which is never replaced by a backup",
                               "where inquestd refuses it as damaged, move it aside with its "
                               "ledger.db-wal; where it is sound and the "
                               "majority is lost, run `inquest recover-quorum`");
    const bool other_cluster = !found.cluster.empty() && found.cluster != backed_up.name;
    if (other_cluster)
        return restore_refusal(
            "this node belongs to the cluster " + found.cluster + ", the backup to " +
                clean(backed_up.name),
            "run `inquest reset-node` first, if this node shall leave that cluster");
    if (!found.node.empty() && found.node != survivor)
        return restore_refusal("this node is " + found.node + ", not " + survivor,
                               "leave --node out, or run `inquest reset-node` first");
    Traces without_loss = found;
    without_loss.member = false;
    without_loss.configured = false;
    if (auto why = occupied(without_loss, Traces::Begun::restoring))
        return restore_refusal(why->why, why->remedy);
    return {};
}

/// The state that the new generation begins with, as the rules make it; its key is not the one that
/// inquestd will draw.
tl::expected<ClusterState, wire::ErrorMessage> state_after(const wire::LedgerBackup& backup,
                                                           const std::string& survivor) {
    const AgreedMember* member = backup.state.member(survivor);
    if (member == nullptr)
        return restore_refusal("the backup knows no node " + survivor,
                               "use --node to select one of: " + member_names(backup.state));
    ClusterEntry entry{.asked_by = member->id};
    entry.body = Recovered{.generation = backup.state.generation + 1,
                           .survivor = member->id,
                           .key = wire::draw_key({}),
                           .user = user()};
    ClusterState state = backup.state;
    const EntryRefusal refusal = apply(state, state.index + 1, entry, {});
    if (refusal == EntryRefusal::none) return state;
    return restore_refusal(survivor + " had not joined by then, or does not vote",
                           "restore it on a node that voted");
}

/// The members heard by an inquestd that runs here without its ledger. A daemon that runs and does
/// not answer may hear some, so that is an error, unless a confirmed restore is being resumed.
Or<std::string> heard(const Command& command, const Traces& found) {
    std::string names;
    Waiting waiting(command.life.timeout);
    auto status = api::ask<api::Status>(command.run);
    while (!status) {
        if (found.begun == Traces::Begun::restoring || daemon_pid(folders(command)) == 0)
            return names;
        if (!waiting.goes_on("inquestd to report whether it hears other members"))
            return tl::unexpected(waiting.ended(
                not_restored, "restart inquestd, then run the command again", wire::Exit::failed));
        status = api::ask<api::Status>(command.run);
    }
    for (const api::Peer& peer : status->peers) {
        if (is_up(peer)) names += (names.empty() ? "" : ", ") + peer.name;
    }
    return names;
}

/// An earlier command has come as far as step 5.
bool is_restored(const Command& command, const wire::LedgerBackup& backup) {
    const Or<Json> known = ask(command.run, {.verb = wire::Verb::ledger});
    return known && text_of(*known, "uuid") == wire::hex(backup.state.uuid) &&
           number_of(*known, "generation") == std::int64_t{backup.state.generation} + 1;
}

// ---- Writing ------------------------------------------------------------------------------------

std::string keys_of(const Command& command, const std::string& cluster) {
    const config::Text text = config::read_keys(command.etc);
    if (text && wire::parse_keys(*text, wire::cluster_tag(cluster))) return *text;
    return wire::keys_text({wire::draw_key({})});
}

/// What the host's own file says beside its name (interfaces) stays.
/// The old cluster.toml may be lost with the ledger, so the file is also tried with the new one.
std::string node_of(const Command& command, const Traces& found, const ClusterState& after,
                    const std::string& survivor) {
    const config::Text text = config::read_texts(command.etc).node;
    const bool fits = found.node == survivor || config::read({text, config::render(after)});
    return fits && text ? *text : node_toml(survivor);
}

/// Keeps what the restore is about to replace.
OrWhy keep_old_files(const Folders& where, const NodeFiles& fresh) {
    const config::Texts old = config::read_texts(where.etc);
    for (const auto& [name, differs] :
         {std::pair{"node.toml", old.node != fresh.node},
          {"cluster.toml", old.cluster != fresh.cluster},
          {"keys/cluster.keys", config::read_keys(where.etc) != fresh.keys}}) {
        if (!differs) continue;
        const auto copy = files::keep_copy(where.etc / name);
        if (!copy) return restore_refusal(copy.error().message, "then run the command again");
        if (!copy->empty()) say("the old file is kept as " + clean(copy->string()) + "\n");
    }
    return {};
}

NodeFiles files_of(const Command& command, const Traces& found, const ClusterState& after,
                   const std::string& survivor) {
    const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
    return {
        .begin = "restore " + std::to_string(now.time_since_epoch().count()) + " " + user() + "\n",
        .keys = keys_of(command, after.name),
        .cluster = config::render(after),
        .node = node_of(command, found, after, survivor)};
}

OrWhy write_all(const Folders& where, const wire::LedgerBackup& backup, NodeFiles files) {
    auto written = make_state_folder(where).and_then([&] {
        return write_file({where.state / "restore", encode(backup), Readers::owner});
    });
    if (written) written = keep_old_files(where, files);
    if (written) written = write_node_files(where, files);
    wire::wipe(files.keys);
    return written;
}

wire::Exit restore(const Command& command, const wire::LedgerBackup& backup, const Traces& found,
                   const ClusterState& after, const std::string& survivor) {
    const NodeFiles files = files_of(command, found, after, survivor);
    if (const auto error = complaints_of(files))
        return refused(not_restored, error->message,
                       "give this host the addresses that " + survivor + " had");
    Waiting waiting(command.life.timeout);
    if (const auto stopped = stop_daemon(folders(command), waiting); !stopped)
        return refused(stopped.error());
    if (const auto written = write_all(folders(command), backup, files); !written)
        return refused({written.error(), wire::Exit::failed});
    const wire::Exit exit = become_member(command, wire::hex(backup.state.uuid));
    if (exit == wire::Exit::healthy)
        say("generation " + std::to_string(after.generation) + " has begun with " + survivor +
            " alone. Next: boot each old node that you keep, one at a time, and run `inquest "
            "reset-node` on it. Then run `inquest setup` here. If this is a new machine, enter its "
            "BMC there too.\n");
    return exit;
}

}  // namespace

wire::Exit run_ledger_restore(const Command& command) {
    const LifeOptions& typed = command.life;
    const auto backup = read_backup(typed.file);
    if (!backup) return refused({backup.error(), wire::Exit::failed});
    const Traces found = traces(folders(command));
    const std::string survivor = typed.name.empty() ? found.node : typed.name;
    if (survivor.empty())
        return refused(not_restored, "this host has no name in a cluster",
                       "use --node to select one of: " + member_names(backup->state),
                       wire::Exit::usage);
    if (found.ledger && typed.for_real && is_restored(command, *backup)) {
        say("this backup was restored here already:\n");
        return become_member(command, wire::hex(backup->state.uuid));
    }
    if (const auto fits = check_host(found, backup->state, survivor); !fits)
        return refused({fits.error(), wire::Exit::failed});
    const auto after = state_after(*backup, survivor);
    if (!after) return refused({after.error(), wire::Exit::failed});
    const RecoveryPlan plan = restore_plan(*backup, survivor);
    print(command.json ? line(plan_json(plan)) + "\n" : plan_text(screen_here(), plan));
    const Or<std::string> names = heard(command, found);
    if (!names) return refused(names.error());
    if (!names->empty())
        return refused(
            not_restored, "this node hears " + *names + ", so the cluster is still running",
            "run `inquest remove " + survivor + "` there, reset this node, and invite it again");
    if (!typed.for_real) {
        say("Nothing was changed. To do it: inquest ledger restore " +
            shell_word(clean(typed.file)) +
            (typed.name.empty() ? "" : " --node " + clean(typed.name)) + " --for-real\n");
        return wire::Exit::healthy;
    }
    if (!is_confirmed(command, backup->state.name)) return not_confirmed();
    return restore(command, *backup, found, *after, survivor);
}

}  // namespace inquest::cli
