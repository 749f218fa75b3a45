// inquest arm, disarm, maintenance: one word that all agree on.
#include "heartbeat/api/status.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/cli/client/agreed_config.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/becoming_member.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/commands/bmc_loss.hpp"
#include "heartbeat/cli/commands/fence_retry.hpp"
#include "heartbeat/cli/commands/life.hpp"
#include "heartbeat/cli/commands/one_switch.hpp"
#include "heartbeat/cli/commands/vm_drain.hpp"
#include "heartbeat/cli/remote/members.hpp"
#include "heartbeat/cli/text/fence_status_text.hpp"
#include "heartbeat/cli/text/forecast_text.hpp"
#include "heartbeat/cli/text/move_text.hpp"
#include "heartbeat/cli/text/status_text.hpp"
#include "heartbeat/config/files.hpp"
#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "vmguard/proxmox/config/survey.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <sstream>

namespace inquest::cli {
namespace {

std::string not_agreed(const std::string& state) { return "it is not agreed that " + state; }

/// `state` is what shall be so; `meaning` is said when it is.
wire::Exit report(const Command& command, const Or<Agreed>& agreed, const std::string& state,
                  const std::string& meaning = "") {
    if (!agreed) return refused(agreed.error());
    const bool news = agreed->news == Agreed::News::yes;
    print(command.json ? line({{"changed", news}}) + "\n"
                       : state + (news ? meaning + "\n" : ", as it was already\n"));
    return wire::Exit::healthy;
}

/// The cluster skips such a device, so the node is fenced as if it had none.
bool is_skipped(const ClusterState& state, const api::FenceProbe& readiness) {
    const AgreedMember* node = state.member(readiness.node);
    return node != nullptr && contradiction_of(*node, readiness.device);
}

/// The first device that is known to fail; nothing if there is none. A skipped device only causes a
/// warning. So does a slow one, in `fence_warnings`.
std::optional<std::string> unfenceable(const ClusterState& state, const api::Status& status) {
    for (const api::FenceProbe& one : status.fence) {
        if (one.ready != false || one.slow == true) continue;
        std::string why = one.device + " could not switch " + one.node + " off, asked from " +
                          one.from + ": " + one.why;
        if (!is_skipped(state, one)) return why;
        say("warning: " + why + "\n");
    }
    return std::nullopt;
}

/// Follows the arming, because only then do the other nodes open and report their watchdogs.
void warn_of_bmc_loss(const Command& command) {
    const auto host = config::read_folder(command.etc);
    if (!host || host->cluster.devices.empty()) return;
    Waiting patience("3s");
    auto status = ask<api::Status>(command);
    while (status && awaits_watchdogs(*host, *status) &&
           patience.goes_on("the nodes to open their watchdogs"))
        status = ask<api::Status>(command);
    if (!status) return;
    for (const api::Check& one : bmc_loss_warnings(*host, *status))
        say(paragraph("warning: ", one.what + ". " + one.remedy, screen_here().width));
}

/// A node that could run VMs opens its watchdog a moment after the arming, if it has one. The nodes
/// are taken to be set up like this one.
void print_forecast(const Command& command) {
    const auto host = config::read_folder(command.etc);
    const auto lacks_watchdog = [&](const api::Room& room) {
        return host && host->watchdog && room.ready && !room.enforces;
    };
    Waiting patience("3s");
    auto reply = ask<api::Vms>(command);
    while (reply && std::ranges::any_of(reply->rooms, lacks_watchdog) &&
           patience.goes_on("the nodes to open their watchdogs"))
        reply = ask<api::Vms>(command);
    if (reply) print(forecast_text(screen_here(), *reply));
}

/// The nodes that would still stop their VMs without a lease, by this node's state.
std::vector<std::string> enforcing_nodes(const Json& ledger_reply) {
    std::vector<std::string> names;
    for (const Json& member : list_of(ledger_reply, "members")) {
        const std::string enforcement = text_of(member, "enforcement");
        if (enforcement != "off" && enforcement != "none") names.push_back(text_of(member, "name"));
    }
    return names;
}

/// No command can recall an order that a fence device has got.
void warn_of_open_fences(const api::Status& status) {
    const auto warn = [](const std::string& node, const std::optional<api::CondemnedState>& one) {
        if (one && one->attempts > 0 && one->receipt.empty())
            say("warning: a fence order against " + node +
                " may still act; its VMs then stay down until `inquest arm`\n");
    };
    warn(status.node, status.condemned);
    for (const api::Peer& peer : status.peers) warn(peer.name, peer.condemned);
}

/// The command exits with 0 even if a node is unreachable, because the cluster is disarmed.
wire::Exit report_disarmed(const Command& command, const Agreed& agreed) {
    warn_of_open_fences(ask_or_empty<api::Status>(command));
    Waiting patience("5s");
    std::vector<std::string> enforcing;
    do {
        const Or<Json> here = ledger(command);
        enforcing = here ? enforcing_nodes(*here) : std::vector<std::string>{"unknown nodes"};
    } while (!enforcing.empty() && patience.goes_on("the nodes to stop enforcing their leases"));
    const bool news = agreed.news == Agreed::News::yes;
    print(command.json
              ? line({{"changed", news}, {"enforcing", enforcing}}) + "\n"
              : std::string(
                    "the cluster is not armed: it observes and records, but takes no action") +
                    (news ? "\n" : ", as it was already\n"));
    if (!enforcing.empty())
        say(
            fmt::format("warning: the lease is still enforced on {}, so VMs there stop when the "
                        "networks go away; run `inquest disarm` again when every node is reachable "
                        "and none is condemned\n",
                        fmt::join(enforcing, ", ")));
    else if (!command.json)
        print("No node enforces its lease: running VMs outlive a loss of all networks.\n");
    return wire::Exit::healthy;
}

/// False: the person at the terminal has said no.
bool may_lose_vote(const Command& command, const std::string& node) {
    const std::string warning = vote_warning(ledger(command).value_or(Json::object()), node);
    if (warning.empty()) return true;
    say("warning: " + warning + "\n");
    return may_go_on("Put " + node + " into maintenance mode anyway?");
}

/// inquestd only counts the unguarded guests, so this asks the platform. Empty: no answer.
std::vector<api::BriefVm> running_guests(const Command& command, const std::string& node) {
    const auto output = [](const remote::Host& host, remote::Words words) {
        const remote::Call call{.words = std::move(words), .timeout = std::chrono::seconds(10)};
        return remote::output_on(host, call, "").value_or("");
    };
    if (proxmox::is_installed()) {
        const std::string resources = output(
            remote::this_host(node),
            {"pvesh", "get", "/cluster/resources", "--type", "vm", "--output-format", "json"});
        return proxmox_guests_on(Json::parse(resources, nullptr, false), node);
    }
    const Or<remote::Host> host = remote::reach_member(command, node);
    if (!host) return {};
    std::vector<api::BriefVm> running;
    std::istringstream lines(output(*host, {"virsh", "-c", "qemu:///system", "list", "--name"}));
    for (std::string name; std::getline(lines, name);) {
        if (!name.empty()) running.push_back({.name = name});
    }
    return running;
}

/// The next step is usually the power button.
void warn_of_unguarded_guests(const Command& command, const std::string& node) {
    const auto reply = ask_or_empty<api::Vms>(command);
    const api::Room* room = find_room(reply, node);
    const std::int64_t count = room == nullptr ? 0 : room->unguarded_vms.value_or(0);
    if (count == 0) return;
    say("warning: " + unguarded_warning(reply, node, count, running_guests(command, node)) + "\n");
}

}  // namespace

wire::Exit run_armed(const Command& command) {
    const std::string state =
        command.verb == Verb::arm ? "the cluster is armed" : "the cluster is not armed";
    const std::string what = not_agreed(state);
    Waiting waiting(command.life.timeout);
    if (command.verb == Verb::arm) {
        if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
        const Or<ClusterState> cluster = agreed_state(command);
        if (!cluster) return refused(cluster.error());
        // The wizard has asked a person, or has stopped.
        const bool is_accepted =
            command.life.anyway || command.life.guided || cluster->armed == Armed::yes;
        if (!is_accepted && is_stopped_by_switch_reboot(*cluster))
            return refused("the cluster is not armed", switch_reboot_harm, switch_reboot_remedy);
        const auto status = status_after_retry(command, [&](const api::FenceProbe& probe) {
            return !command.life.anyway && probe.slow != true && !is_skipped(*cluster, probe);
        });
        waiting.renew();
        if (!status) return refused(status.error());
        const auto why = unfenceable(*cluster, *status);
        if (why && !command.life.anyway && cluster->armed == Armed::yes)
            return refused("the cluster is armed already, but a fence device fails", *why,
                           "fix that: see `inquest fence status`");
        if (why && !command.life.anyway)
            return refused("the cluster is not armed", *why,
                           "fix that, see `inquest fence status`, or run `inquest arm --force`");
        say(warnings_text(screen_here(), *status));
        for (const api::Warning& warning : status->fence_warnings)
            say(paragraph("warning: ", warning.what + "; " + warning.remedy, screen_here().width));
        for (const api::Check& one : false_power_offs(*status, cluster->devices))
            say(paragraph("warning: ", one.what + "; " + one.remedy, screen_here().width));
        if (status->fence.empty())
            say("Note: there is no fence device, so only a trusted watchdog or a person proves a "
                "lost node off.\n");
        const wire::Exit exit =
            report(command, agree(command, wire::ArmChange{Armed::yes}, what, waiting), state,
                   ": it fences a lost node, and starts its VMs elsewhere.\n"
                   "Each node opens its watchdog with its next lease; see `inquest doctor`.");
        if (exit == wire::Exit::healthy) warn_of_bmc_loss(command);
        if (exit == wire::Exit::healthy && !command.json) print_forecast(command);
        return exit;
    }
    const Or<Agreed> agreed = agree(command, wire::ArmChange{Armed::no}, what, waiting);
    return agreed ? report_disarmed(command, *agreed) : refused(agreed.error());
}

wire::Exit run_maintenance(const Command& command) {
    std::string node = command.life.name;
    if (node.empty()) {
        const Or<Json> here = ledger(command);
        if (!here) return refused(here.error());
        node = text_of(*here, "node");
    }
    const Maintenance wanted = command.life.on ? Maintenance::on : Maintenance::off;
    const std::string state =
        node + (command.life.on ? " is in maintenance" : " is not in maintenance");
    const bool keeps_vms = command.life.on && command.life.keep_vms;
    if (command.life.on && !may_lose_vote(command, node))
        return refused(not_agreed(state), "the cluster needs its vote",
                       "bring the other voters back first: see `inquest status`");
    Drain drain(command, node);
    const Drain::Way way = command.life.on ? Drain::Way::away : Drain::Way::back;
    if (!command.life.keep_vms) {
        if (const auto refusal = drain.confirm(way, not_agreed(state))) return refused(*refusal);
    }
    Waiting agreeing(command.life.timeout);
    const Or<Agreed> agreed =
        agree_about(command, node, wire::MaintenanceChange{node, wanted, keeps_vms},
                    not_agreed(state), agreeing);
    const wire::Exit exit = report(command, agreed, state);
    // The administrator has taken over from an unfinished `inquest upgrade`.
    if (exit == wire::Exit::healthy && node == traces(folders(command)).node)
        files::remove_own_file(command.state / "upgrading");
    if (exit == wire::Exit::healthy && command.life.on) warn_of_unguarded_guests(command, node);
    if (exit != wire::Exit::healthy || command.life.keep_vms) return exit;
    // A guest takes longer to shut down than the cluster to agree.
    Waiting waiting(command.vm.has_timeout ? command.life.timeout : command.vm.timeout);
    return drain.run(way, waiting);
}

}  // namespace inquest::cli
