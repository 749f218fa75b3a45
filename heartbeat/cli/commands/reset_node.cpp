// inquest reset-node: this host forgets that it ever was a node.
//
// Steps, after each of which the command may be killed and given again:
//   1. the manifest is shown, and the node's name asked for
//   2. libvirt's managed TLS is turned off; inquestd is stopped, and stays off at the next boot;
//      the routes of detours go
//   3. the files go, one by one in the order of the manifest; it begins with cluster.toml, without
//      which inquestd does not start, and ends with node.toml, which has the name
//   4. the folders are looked at again
#include "heartbeat/api/status.hpp"
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/daemon_process.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/commands/migration_host.hpp"
#include "heartbeat/cli/commands/notes_link.hpp"
#include "heartbeat/config/ceph_device.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/config/migration_reader.hpp"
#include "heartbeat/config/proxmox_page.hpp"
#include "heartbeat/wire/local/guard_line.hpp"
#include "netmon/host_routes.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

namespace inquest::cli {
namespace {

namespace fs = std::filesystem;

std::string listed(const std::vector<fs::path>& files) {
    std::string text;
    for (const fs::path& file : files) {
        const bool keys = file.parent_path().filename() == "keys";
        text += "  " + clean(file.string()) + (keys ? "   (the cluster's keys)" : "") + "\n";
    }
    return text;
}

/// The word that has to be typed: where a reset was cut off, or the files cannot be read, the
/// node's name is not known any more.
std::string word_to_type(const Traces& found) { return found.node.empty() ? "reset" : found.node; }

/// Where its daemon says that it is one, the others will miss it, and its vote.
std::string membership(const Command& command) {
    const Or<Json> here = ask(command.run, {.verb = wire::Verb::ledger});
    const bool joined = here && text_of(*here, "standing") == "joined";
    if (!joined)
        return "\n"
               "The cluster is not notified: if this node is still a member, run `inquest leave` "
               "first.";
    return "\n"
           "This node IS A MEMBER of its cluster now, and the cluster is not notified: the others "
           "will miss it, and its vote, until you remove it there. `inquest leave` does that "
           "first.";
}

/// To the others a reset looks like a stop of inquestd.
void note_membership(const Command& command) {
    const Json here = ask(command.run, {.verb = wire::Verb::ledger}).value_or(Json::object());
    if (text_of(here, "standing") == "joined" && list_of(here, "members").size() > 1)
        say("note: the cluster still counts this node; run `inquest remove " +
            text_of(here, "node") + "` on another member\n");
}

bool is_meant(const Command& command, const std::string& word) {
    return is_typed(membership(command) + "\nType \"" + word + "\" to remove all of this: ", word);
}

/// The holder's socket exists while the watchdog is open. Without a daemon, only the guard's idle
/// mark lets the holder disarm it.
bool is_watchdog_left_armed(const fs::path& run) {
    std::error_code error;
    const bool may_be_open = fs::exists(run / "watchdog.sock", error) || error;
    return may_be_open && !fs::exists(run / wire::guard_idle_file, error);
}

std::optional<wire::ErrorMessage> watchdog_objection(const Command& command) {
    constexpr const char* what = "this node is not reset";
    const auto status = api::ask<api::Status>(command.run);
    if (!status && is_watchdog_left_armed(command.run))
        return wire::ErrorMessage{
            what, "inquestd does not answer, and guarded VMs may run here under an armed watchdog",
            "start or restart inquestd, then run the command again"};
    if (status && status->watchdog.open && status->guests != RunningVms::none)
        return wire::ErrorMessage{
            what, "guarded VMs may run here, so the watchdog would reset the machine",
            "move, stop or unguard them first; inquest-guardd and libvirtd must run"};
    return std::nullopt;
}

/// They stay, because a node that joins again needs them, and the cluster has no copy.
void name_fence_secrets(const Folders& where) {
    const fs::path folder = where.etc / "fence";
    std::error_code error;
    if (fs::is_empty(folder, error) || error) return;
    say("note: " + clean(folder.string()) +
        " still holds the passwords and keys of fence devices; delete it unless this node joins "
        "again\n");
}

/// The link in Proxmox's Notes goes with the cluster's last node.
void unlink_page_of_last_node(const fs::path& etc) {
    if (!config::proxmox_page(etc).is_set) return;
    const auto host = config::read_folder(etc);
    if (host && host->cluster.members.size() == 1 && !remove_notes_link())
        say("note: the datacenter's Notes cannot be written; delete Inquest's link there\n");
}

/// Nothing else names these once the cluster's last configuration is gone.
std::string leftovers_of_last_node(const fs::path& etc) {
    const auto host = config::read_folder(etc);
    if (!host || host->cluster.members.size() != 1) return "";
    std::string commands;
    for (const FenceDevice& device : host->cluster.devices) {
        if (device.agent != config::ceph_agent) continue;
        const auto name = std::ranges::find(device.options, "username", &FenceOption::name);
        std::string user = name == device.options.end() ? "inquest" : name->value;
        if (!user.starts_with("client.")) user.insert(0, "client.");
        // Any other user is the administrator's own.
        if (user == "client.inquest" || user.starts_with("client.inquest-"))
            commands += "  ceph auth rm " + shell_word(user) + "\n";
        commands += "  ceph config-key ls | grep -o " + shell_word("inquest/" + user + "/[^\"]*") +
                    " | xargs -rn1 ceph config-key rm\n";
    }
    if (std::error_code error; fs::exists("/etc/pve/inquest", error))
        commands += "  rm -r /etc/pve/inquest\n";
    if (commands.empty()) return "";
    return "This is the cluster's last node. To remove what is left of Inquest, run:\n" + commands;
}

void remove_detours() {
    if (const auto left = netmon::set_own_routes({}); left && !left->present.empty())
        say("note: the routes of detours remain; run `ip route flush proto " +
            std::to_string(netmon::own_route_protocol) + "`, also with `-6`\n");
}

wire::Exit remove_files(const Folders& where, const std::vector<fs::path>& files) {
    for (const fs::path& file : files) {
        std::error_code error;
        fs::remove(file, error);
        if (error)
            return refused("this node is not reset", file.string() + ": " + error.message(),
                           "correct that, and run the same command again");
    }
    const std::vector<fs::path> left = manifest(where);
    if (left.empty()) {
        say("this is a bare node now\n");
        name_fence_secrets(where);
        return wire::Exit::healthy;
    }
    return refused("this node is not reset", left.front().string() + " is there again",
                   "find the process that writes it (is an inquestd running?), and run the same "
                   "command again");
}

}  // namespace

wire::Exit run_reset_node(const Command& command) {
    const Folders where = folders(command);
    const std::vector<fs::path> files = manifest(where);
    if (files.empty()) {
        say("this is a bare node already\n");
        return wire::Exit::healthy;
    }
    if (const auto why = watchdog_objection(command)) return refused({*why, wire::Exit::failed});
    print("These files will be deleted:\n" + listed(files));
    print("The cluster's VMs may still be defined here. Do not start them on this node.\n");
    const bool has_tls = config::has_managed_tls(command.etc);
    if (has_tls)
        print("libvirtd will restart without its TLS port and certificates. VMs keep running.\n");
    if (!command.life.yes) {
        if (!is_meant(command, word_to_type(traces(where))))
            return refused("nothing was removed", "another word was typed", "");
        // A VM may have started while the prompt was open.
        if (const auto why = watchdog_objection(command))
            return refused({*why, wire::Exit::failed});
    }
    if (has_tls && !switch_managed_tls(command, "off"))
        return refused("this node is not reset", "`inquest-migration off` has failed",
                       "correct that, and run the same command again");
    note_membership(command);
    Waiting waiting(command.life.timeout);
    if (const auto stopped = stop_daemon(where, waiting); !stopped) return refused(stopped.error());
    remove_detours();
    unlink_page_of_last_node(command.etc);
    print(leftovers_of_last_node(command.etc));
    // What the daemon wrote while it ended is part of it.
    return remove_files(where, manifest(where));
}

}  // namespace inquest::cli
