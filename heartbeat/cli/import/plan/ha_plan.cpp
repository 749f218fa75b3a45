#include "heartbeat/cli/import/plan/ha_plan.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/cli/import/plan/ha_options.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "vmguard/proxmox/config/assessment.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace inquest::cli::importing {
namespace {

/// The CRM writes its status every 10 s, by the clock of its own node.
constexpr std::int64_t crm_silence_seconds = 60;

constexpr const char* unknown_manager = "inquestd does not say whether it is guarded";

Item new_item(const HaCluster& ha, const InquestView& inquest, const std::string& type,
              const std::string& id) {
    const proxmox::Guest& guest = ha.survey.guest(id);
    return {.resource = type + ":" + id,
            .vm = id,
            .name = guest.name(),
            .node = guest.node,
            .manager = manager_of(ha, inquest, id)};
}

std::string resource_type(const HaCluster& ha, const std::string& id) {
    const proxmox::Guest& guest = ha.survey.guest(id);
    const Section* resource = ha.resource(id);
    return guest.node.empty() && resource != nullptr ? resource->type : guest.kind().ha_type;
}

Item decided(Item item, Action action, std::string why = "") {
    item.action = action;
    item.why = std::move(why);
    return item;
}

std::string damaged_record(const std::string& id) {
    return "its record is damaged; repair /etc/pve/inquest/import/" + id +
           ", or move it elsewhere and keep it, since it holds the former HA settings";
}

/// ha-manager would take a node without a watchdog for fenced, so only a person may hand it a VM
/// of a node that is offline.
std::string offline_obstacle(const HaCluster& ha, const Item& item) {
    if (ha.survey.online.contains(item.node)) return "";
    if (item.manager != Manager::nobody) return item.node + " is offline; wait until it is back";
    return fmt::format(
        "{} is offline; if you know that it is off, `ha-manager set {} --state {}` recovers the VM",
        item.node, item.resource, ha.original_state(item.vm));
}

/// Why the CRM would not notice a change of a resource.
std::string crm_obstacle(const HaCluster& ha) {
    if (ha.status.is_disarmed) return "ha-manager is disarmed; run `ha-manager crm-command arm-ha`";
    // Without resources the CRM is idle, and writes nothing.
    if (!ha.resources.sections.empty() &&
        ha.wall_seconds - ha.status.timestamp > crm_silence_seconds)
        return "ha-manager's master has been silent for over a minute; see `ha-manager status`";
    return "";
}

std::string host_obstacle(const InquestView& inquest, const std::string& node) {
    const auto host = inquest.hosts.find(lower_case(node));
    if (host == inquest.hosts.end())
        return node + " is no host of Inquest; run `inquest setup` there";
    return host->second.empty() ? "" : node + " is not ready: " + host->second;
}

std::string lock_obstacle(const HaCluster& ha, const std::string& id) {
    const std::string lock = proxmox::value_of(ha.survey.guest(id).settings, "lock");
    if (lock == "suspended") return "it is hibernated; resume it first";
    return lock.empty() ? "" : "it is locked (" + lock + "); wait for that task";
}

std::string first_obstacle(std::initializer_list<std::string> obstacles) {
    for (const std::string& obstacle : obstacles) {
        if (!obstacle.empty()) return obstacle;
    }
    return "";
}

/// What the guard would say of the VM once ha-manager has released it.
std::string unfit_obstacle(const HaCluster& ha, Item& item) {
    proxmox::Assessment assessment = proxmox::assess(ha.survey, item.vm);
    std::erase(assessment.problems, proxmox::ha_conflict(ha.survey, item.vm));
    for (const domain::Defect& note : assessment.notes) item.notes.push_back(note.line());
    return join(domain::defect_lines(assessment.problems), "; ");
}

Item plan_guarded(const HaCluster& ha, Item item) {
    const Record* record = ha.record(item.vm);
    const Record::Step step = record == nullptr ? Record::Step::imported : record->step;
    if (step == Record::Step::importing)
        return decided(item, Action::guard, "it is guarded; this finishes its import");
    item.options.clear();
    item.notes.clear();
    return decided(item, Action::done, "it is guarded");
}

Item plan_resource(const HaCluster& ha, const InquestView& inquest, const OptionMapper& mapper,
                   const Section& resource) {
    const std::string& id = resource.name;
    Item item = new_item(ha, inquest, resource.type, id);
    const Record* record = ha.record(id);
    if (item.node.empty()) return decided(item, Action::stays, "no such guest exists");
    if (resource.type != ha.survey.guest(id).kind().ha_type)
        return decided(item, Action::stays, "a guest of the other kind has its ID");
    if (ha.has_damaged_record(id)) return decided(item, Action::blocked, damaged_record(id));
    if (item.manager == Manager::both)
        return decided(
            item, Action::blocked,
            "both manage it; run `ha-manager set " + item.resource + " --state ignored`");
    if (item.manager == Manager::unknown) return decided(item, Action::blocked, unknown_manager);
    if (item.manager == Manager::nobody && (record == nullptr || !record->is_unfinished()))
        return decided(item, Action::stays, "ha-manager ignores it, so it is not imported");
    const std::string rule_obstacle = mapper.map(resource, item);
    if (item.manager == Manager::inquest) return plan_guarded(ha, item);
    if (ha.original_state(id) != "started") item.notes.emplace_back("it stays stopped");
    if (const std::string why = offline_obstacle(ha, item); !why.empty())
        return decided(item, Action::blocked, why);
    const std::string why = first_obstacle(
        {unfit_obstacle(ha, item), item.manager == Manager::other ? service_obstacle(ha, item) : "",
         rule_obstacle, host_obstacle(inquest, item.node), lock_obstacle(ha, id)});
    if (item.manager == Manager::other)
        return decided(item, why.empty() ? Action::guard : Action::blocked, why);
    return why.empty() ? decided(item, Action::guard, "this continues an interrupted switch")
                       : decided(item, Action::give_back, why);
}

std::string guarded_obstacle(const InquestView& inquest, const Item& item) {
    const InquestView::Vm& vm = *inquest.vm(item.vm);
    if (vm.is_moving) return "it is moving; wait";
    const bool is_settled =
        vm.is_wanted ? (vm.state == api::VmState::running || vm.state == api::VmState::paused) &&
                           vm.owner == lower_case(item.node)
                     : vm.state == api::VmState::stopped;
    if (!is_settled)
        return "its state is " + vm.state.text() + "; see `inquest explain " + shell_name(item.vm) +
               "`";
    return host_obstacle(inquest, item.node);
}

Item plan_return(const HaCluster& ha, const InquestView& inquest, const std::string& id) {
    Item item = new_item(ha, inquest, resource_type(ha, id), id);
    const Record* record = ha.record(id);
    const bool is_guarded = inquest.vm(id) != nullptr;
    if (ha.is_replaced(id))
        return decided(item, Action::stays, "a new guest has taken the ID of the imported VM");
    if (record == nullptr) return decided(item, Action::blocked, damaged_record(id));
    if (item.node.empty() && is_guarded)
        return decided(item, Action::blocked,
                       "no such guest exists; run `inquest vm unguard " + id + "`");
    if (item.manager == Manager::unknown) return decided(item, Action::blocked, unknown_manager);
    const bool is_forgotten = ha.resource(id) == nullptr && !record->is_unfinished();
    if (!is_guarded && (item.node.empty() || is_forgotten))
        return decided(item, Action::stays, "it has left both managers since its import");
    if (ha.resource(id) == nullptr)
        item.notes.emplace_back(
            "its resource was removed; it is added again, without its settings and rules");
    const std::string why = first_obstacle(
        {offline_obstacle(ha, item),
         is_guarded ? guarded_obstacle(inquest, item) : return_obstacle(ha, inquest, item),
         is_guarded ? lock_obstacle(ha, id) : "", is_guarded ? crm_obstacle(ha) : ""});
    return decided(item, why.empty() ? Action::give_back : Action::blocked, why);
}

Plan checked_cluster(const HaCluster& ha) {
    Plan plan;
    if (!ha.survey.is_quorate)
        plan.obstacles.emplace_back("corosync has no quorum; see `pvecm status`");
    for (const std::string& problem : ha.resources.problems)
        plan.obstacles.push_back(problem + "; correct that, or its next change deletes the line");
    return plan;
}

void warn_of_cluster_settings(const HaCluster& ha, Words& warnings) {
    for (const SectionFile* file : {&ha.groups, &ha.rules})
        warnings.insert(warnings.end(), file->problems.begin(), file->problems.end());
    for (const char* key : {"ha", "crs"}) {
        if (ha.datacenter.contains(key))
            warnings.push_back(
                fmt::format("`{}: {}` in datacenter.cfg does not apply to guarded VMs", key,
                            ha.datacenter.at(key)));
    }
    for (const auto& [node, state] : ha.status.nodes) {
        if (state == "maintenance")
            warnings.push_back(
                fmt::format("{} is in ha-manager's maintenance mode, so its guard runs `inquest "
                            "maintenance on {}`",
                            node, lower_case(node)));
    }
}

/// Each guard removes its own node's refusals, and the way back waits only for the VM's node.
void warn_of_refusals(const InquestView& inquest, Words& warnings) {
    for (const auto& [node, obstacle] : inquest.hosts) {
        if (obstacle.empty()) continue;
        warnings.push_back(fmt::format(
            "{} is not ready: {}. ha-manager cannot start these VMs there until its inquestd and "
            "inquest-guardd run and have the quorum",
            node, obstacle));
    }
}

void sort_items(Plan& plan) {
    std::ranges::stable_sort(plan.items, {},
                             [](const Item& item) { return parse_number<std::uint64_t>(item.vm); });
}

}  // namespace

Plan plan_import(const HaCluster& ha, const InquestView& inquest) {
    Plan plan = checked_cluster(ha);
    warn_of_cluster_settings(ha, plan.warnings);
    const OptionMapper mapper(ha, inquest, plan.warnings);
    for (const Section& resource : ha.resources.sections)
        plan.items.push_back(plan_resource(ha, inquest, mapper, resource));
    sort_items(plan);
    return plan;
}

Plan plan_undo(const HaCluster& ha, const InquestView& inquest) {
    Plan plan = checked_cluster(ha);
    for (const auto& [id, record] : ha.records) plan.items.push_back(plan_return(ha, inquest, id));
    for (const auto& [id, vm] : inquest.vms) {
        if (!ha.records.contains(id))
            plan.items.push_back(decided(new_item(ha, inquest, resource_type(ha, id), id),
                                         Action::stays, "it was not imported"));
    }
    if (std::ranges::any_of(plan.items, &Item::has_work)) warn_of_refusals(inquest, plan.warnings);
    sort_items(plan);
    return plan;
}

std::string service_obstacle(const HaCluster& ha, const Item& item) {
    if (const std::string why = crm_obstacle(ha); !why.empty()) return why;
    const auto found = ha.status.services.find(item.resource);
    if (found == ha.status.services.end()) return "ha-manager has not taken it up yet; wait";
    const ManagerStatus::Service& service = found->second;
    if (service.state == "error")
        return "it is in ha-manager's error state; repair it after `ha-manager set " +
               item.resource + " --state disabled`";
    const bool is_wanted = ha.requested_state(item.vm) == "started";
    const bool is_settled =
        is_wanted ? service.state == "started" && service.has_started : service.state == "stopped";
    const char* activity = service.state == "migrate" || service.state == "relocate" ? "moving"
                           : service.state == "fence" || service.state == "recovery" ? "recovering"
                           : service.state == "freeze"                               ? "holding"
                           : is_wanted                                               ? "starting"
                                                                                     : "stopping";
    if (!is_settled)
        return fmt::format("ha-manager is {} it (state {}); wait", activity, service.state);
    if (service.has_command || std::ranges::count(split_list(ha.commands), item.resource) > 0)
        return "ha-manager has a request for it queued; wait";
    if (service.node != item.node) return "ha-manager expects it on " + service.node + "; wait";
    return "";
}

std::string return_obstacle(const HaCluster& ha, const InquestView& inquest, const Item& item) {
    const std::string& node = ha.survey.guest(item.vm).node;
    if (!inquest.is_known) return unknown_manager;
    if (inquest.vm(item.vm) != nullptr) return "it is guarded";
    if (ha.manages(item.vm)) return "";
    const Record* record = ha.record(item.vm);
    if (node.empty() || record == nullptr) return "it was removed meanwhile";
    if (!ha.survey.online.contains(node)) return "its node is offline";
    const std::string lock = proxmox::value_of(ha.survey.guest(item.vm).settings, "lock");
    // The CRM would look for it on the node that it is leaving, and end in its error state.
    if (lock == "migrate") return "it is migrating";
    if (state_for_return(*record, nullptr, false) == "started") return "";
    // Its state now depends on whether it runs. Only its own node sees that, and a backup starts a
    // QEMU for a stopped VM too.
    if (node != item.node) return "it has moved to " + node + " meanwhile";
    return lock == "backup" ? "it is being backed up; wait for that task" : "";
}

bool needs_start(const Record& record, const InquestView::Vm& guarded) {
    return record.step == Record::Step::importing && record.state == "started" &&
           !guarded.is_wanted;
}

Words unfinished_switches(const HaCluster& ha, const InquestView& inquest) {
    Words ids;
    for (const auto& [id, stored] : ha.records) {
        const Record* record = ha.record(id);
        if (record == nullptr || !record->is_unfinished() || ha.manages(id) ||
            ha.survey.guest(id).node.empty())
            continue;
        const InquestView::Vm* guarded = inquest.vm(id);
        if (guarded == nullptr || needs_start(*record, *guarded)) ids.push_back(id);
    }
    return ids;
}

Manager manager_of(const HaCluster& ha, const InquestView& inquest, const std::string& id) {
    if (inquest.vm(id) != nullptr) return ha.manages(id) ? Manager::both : Manager::inquest;
    if (ha.manages(id)) return Manager::other;
    return inquest.is_known ? Manager::nobody : Manager::unknown;
}

std::string watchdog_warning(const Plan& plan) {
    std::set<std::string> nodes;
    for (const Item& item : plan.items) {
        const bool is_managed = item.manager == Manager::other || item.manager == Manager::both;
        const bool is_kept = item.has_work() ? item.action == Action::give_back : is_managed;
        if (is_kept && !item.node.empty()) nodes.insert(item.node);
    }
    if (nodes.empty()) return "";
    return "ha-manager keeps resources on " + listing({nodes.begin(), nodes.end()}) +
           ". After 60 s without corosync's quorum it resets such a node, with its guarded VMs";
}

std::string state_for_return(const Record& record, const InquestView::Vm* guarded, bool runs) {
    if (guarded != nullptr ? guarded->is_wanted : runs) return "started";
    // A guest may have crashed while nobody managed it.
    const bool is_current = record.step == Record::Step::importing ||
                            (guarded == nullptr && record.step == Record::Step::returning);
    return is_current || record.state == "disabled" ? record.state : "stopped";
}

}  // namespace inquest::cli::importing
