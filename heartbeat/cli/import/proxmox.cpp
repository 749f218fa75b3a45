// inquest import proxmox: plans for the whole cluster, and has each node switch its own VMs. Only a
// VM's node can guard it, and only there can the LRM's workers be seen.
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/commands/proxmox_host.hpp"
#include "heartbeat/cli/import/ha_host.hpp"
#include "heartbeat/cli/import/ha_switch.hpp"
#include "heartbeat/cli/import/import.hpp"
#include "heartbeat/cli/import/inquest_side.hpp"
#include "heartbeat/cli/import/plan/ha_plan.hpp"
#include "heartbeat/cli/import/report.hpp"
#include "heartbeat/cli/remote/remote.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <set>
#include <unistd.h>

namespace inquest::cli::importing {
namespace {

constexpr const char* not_imported = "nothing is switched";

/// The JSON in the last line of its output. Its errors and its progress go to this terminal.
Json report_from(const std::string& node, const Words& words) {
    std::string last;
    // Each step of the command has a timeout of its own.
    const auto ended =
        remote::run(remote::host_named(node),
                    {.words = words,
                     .timeout = std::chrono::hours(24),
                     .on_output = [&](std::string_view text) { last = text; },
                     .on_errors = [](std::string_view text) { say(std::string(text) + "\n"); }});
    if (!ended) refused(ended.error().refusal);
    return parse_reply(last).value_or(Json());
}

enum class Purpose : std::uint8_t { check, switch_over };

/// Runs this command with `--local` on the node, and takes its results.
void run_on(const Command& command, const std::string& node, Purpose purpose, Plan& plan) {
    Words typed{"import", "proxmox", "--local"};
    if (command.importing.undo) typed.emplace_back("--undo");
    Words words = own_program(command);
    words.insert(words.end(), typed.begin(), typed.end());
    words.insert(words.end(), {"--json", "--timeout", command.life.timeout});
    if (purpose == Purpose::switch_over) words.emplace_back("--for-real");
    const std::size_t without_names = words.size();
    for (const Item& item : plan.items) {
        if (item.has_work() && item.node == node) words.push_back(item.vm);
    }
    // An earlier node may have blocked them all, and no name would mean every VM.
    if (words.size() == without_names) return;
    const Json report = report_from(node, words);
    for (Item* item : merge_report(report, node, plan)) {
        item->action = Action::blocked;
        item->why = node + " gave no result over ssh; run `inquest " + join(typed, " ") + "` there";
        if (purpose == Purpose::switch_over) item->manager = Manager::unknown;
    }
}

/// This node first.
Words nodes_with_work(const Plan& plan, const std::string& self) {
    std::set<std::string> nodes;
    for (const Item& item : plan.items) {
        if (item.has_work()) nodes.insert(item.node);
    }
    Words ordered(nodes.begin(), nodes.end());
    std::stable_partition(ordered.begin(), ordered.end(),
                          [&](const std::string& node) { return node == self; });
    return ordered;
}

/// Returns a name that the plan lacks; empty: it has all.
std::string select_items(const Command& command, const std::string& self, Plan& plan) {
    std::set<std::string> ids;
    for (const std::string& name : command.importing.vms) {
        const bool is_resource = name.starts_with("vm:") || name.starts_with("ct:");
        const std::string id = is_resource ? name.substr(3) : proxmox_id(name);
        if (std::ranges::count(plan.items, id, &Item::vm) == 0) return shell_word(name);
        ids.insert(id);
    }
    for (Item& item : plan.items)
        item.is_selected = (ids.empty() || ids.contains(item.vm)) &&
                           (!command.importing.local || item.node == self);
    return "";
}

/// After a node's report was lost, or its requests had no answer.
void update_managers(const Command& command, Plan& plan) {
    const auto now = read_situation(command);
    for (Item& item : plan.items) {
        if (now && item.action == Action::blocked)
            item.manager = manager_of(now->ha, now->inquest, item.vm);
    }
}

/// It stops after a node that has left a VM without a manager, since the next may do the same.
void switch_nodes(const Command& command, const std::string& self, Plan& plan) {
    const Words nodes = nodes_with_work(plan, self);
    if (!nodes.empty() && !command.importing.local)
        say("If this is interrupted, the guests run on. Run it again to finish.\n");
    std::string failed;
    for (const std::string& node : nodes) {
        std::vector<Item*> items;
        for (Item& item : plan.items) {
            if (item.has_work() && item.node == node) items.push_back(&item);
        }
        const auto is_unmanaged = [](const Item* item) {
            return item->manager == Manager::nobody || item->manager == Manager::unknown;
        };
        if (!failed.empty() && std::ranges::none_of(items, is_unmanaged)) {
            for (Item* item : items) {
                item->action = Action::blocked;
                item->why = "it was not tried, since the switch on " + failed + " has failed";
            }
            continue;
        }
        if (node == self)
            switch_here(command, self, plan);
        else
            run_on(command, node, Purpose::switch_over, plan);
        if (std::ranges::any_of(items, is_unmanaged)) failed = node;
    }
    if (!nodes.empty()) update_managers(command, plan);
}

/// The ID of a VM that is gone may be given to another one.
void remove_stale_records(const Situation& now) {
    for (const Item& item : now.plan.items) {
        if (!item.is_selected || item.action != Action::stays || !now.ha.records.contains(item.vm))
            continue;
        if (const Done removed = remove_record(item.vm); !removed)
            say("warning: " + removed.error() + "\n");
    }
}

}  // namespace

wire::Exit run_proxmox(const Command& command) {
    if (!proxmox::is_installed())
        return refused(not_imported, "this host is no node of Proxmox VE", "run it on one");
    if (::geteuid() != 0)
        return refused(not_imported, "only root may read /etc/pve", "run it as root",
                       wire::Exit::not_permitted);
    auto now = read_situation(command);
    if (!now) return refused(not_imported, now.error(), "then run it again");
    const std::string& self = now->ha.survey.self;
    Plan& plan = now->plan;
    if (const std::string unknown = select_items(command, self, plan); !unknown.empty())
        return refused(not_imported,
                       unknown + (command.importing.undo ? " was not imported"
                                                         : " is no resource of ha-manager"),
                       "leave the name out to see all");
    if (plan.obstacles.empty()) {
        check_here(command, *now);
        for (const std::string& node : nodes_with_work(plan, self)) {
            if (node != self) run_on(command, node, Purpose::check, plan);
        }
    }
    if (command.life.for_real && plan.obstacles.empty()) {
        if (command.importing.undo) remove_stale_records(*now);
        switch_nodes(command, self, plan);
    }
    if (!command.importing.undo) {
        if (const std::string warning = watchdog_warning(plan); !warning.empty())
            plan.warnings.push_back(warning);
        for (const std::string& warning : fencing_warnings(command))
            plan.warnings.push_back(warning);
    }
    const Report report{"proxmox", "ha-manager", command.importing.undo, command.life.for_real,
                        plan};
    print(command.json ? line(report_json(report)) + "\n" : report_text(screen_here(), report));
    return report_exit(report);
}

void add_unfinished_check(const Command& command, api::Checks& checks) {
    if (!proxmox::is_installed()) return;
    const auto ha = read_ha_cluster();
    // Without an unfinished record, inquestd need not be asked.
    if (!ha || unfinished_switches(*ha, {}).empty()) return;
    const Words ids = unfinished_switches(*ha, read_inquest(command).view);
    if (!ids.empty())
        checks.push_back(
            api::Check{"import", api::Check::warning,
                       "a switch is not finished, so nobody restarts " + listing(ids),
                       "run `inquest import proxmox --for-real`, with --undo for the way back",
                       "check-failed"});
}

}  // namespace inquest::cli::importing
