#include "heartbeat/guests/service_watch.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/placement/going_down.hpp"
#include "heartbeat/placement/start_order.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::guests {
namespace {

using placement::Trouble;
using Troubles = std::vector<const Trouble*>;

/// The other nodes need a moment to report that they have the thing, or lack it too.
constexpr Duration gathering_time = std::chrono::seconds(5);

std::string_view kind_of_trouble(Trouble::Kind kind) {
    return kind == Trouble::Kind::storage ? "storage-lost" : "no-uplink";
}

bool is_storage_loss(const placement::Finding& finding) {
    return finding.kind == placement::Finding::Kind::storage_failed ||
           finding.kind == placement::Finding::Kind::storage_hung;
}

/// "n1 and n2 cannot read /srv/vms (reads hang)"
std::string lack_text(const Trouble& trouble, const std::vector<std::string>& nodes) {
    const char* const lacks = trouble.kind == Trouble::Kind::storage ? "cannot read"
                              : nodes.size() == 1                    ? "has no uplink for"
                                                                     : "have no uplink for";
    return fmt::format("{} {} {}", listing(nodes), lacks, trouble.text);
}

std::string alert_text(const ClusterState& state, const Troubles& all, const Trouble& example) {
    std::vector<std::string> nodes;
    for (const Trouble* trouble : all) {
        const std::string node = name_of(state, trouble->owner);
        if (std::ranges::count(nodes, node) == 0) nodes.push_back(node);
    }
    const std::string others =
        all.size() > 1 ? fmt::format(" and {} more", all.size() - 1) : std::string();
    const std::string& name = state.vms.vm(example.vm)->name;
    return fmt::format("{}. That affects {}{}; {}{}", lack_text(example, nodes), name, others,
                       others.empty() ? "" : "as for " + name + ", ",
                       placement::describe(state, example));
}

/// A host whose reports are late has not said that it has the thing again.
bool is_lacked_by_silent_host(const ClusterState& state, const placement::Hosts& hosts,
                              Trouble::Kind kind, std::string_view subject) {
    for (const placement::Host& host : hosts) {
        if (host.is_heard() || !host.findings) continue;
        const auto is_owned_there = [&](const VmUuid& uuid) {
            const GuardedVm* vm = state.vms.vm(uuid);
            return vm != nullptr && is_owned(state, *vm) && vm->owner->member == host.member;
        };
        for (const placement::Finding& finding : *host.findings) {
            const bool is_of_kind = kind == Trouble::Kind::storage
                                        ? is_storage_loss(finding)
                                        : finding.kind == placement::Finding::Kind::no_uplink;
            if (is_of_kind && finding.subject() == subject &&
                std::ranges::any_of(finding.vms, is_owned_there))
                return true;
        }
    }
    return false;
}

std::optional<VmFinding> of_early_start(const ClusterState& state,
                                        const placement::Scheduler& scheduler,
                                        const GuardedVm& vm) {
    if (!vm.is_started_early || !is_owned(state, vm)) return std::nullopt;
    const auto missing = placement::missing_dependencies(state, scheduler, vm);
    if (missing.empty()) return std::nullopt;
    return VmFinding{
        "started-early", name_of(state, vm.owner->member),
        fmt::format("it has started without {}, which is not up", missing.front()->name),
        "see `inquest explain " + shell_name(missing.front()->name) + "`"};
}

constexpr const char* going_down_remedy = "it starts again by itself once enough nodes are back";

std::string shutdown_event_text(const ClusterState& state, const placement::Hosts& hosts,
                                const placement::Host& host) {
    if (const std::string text = placement::announcement_of(state, host); !text.empty())
        return text + "; it waits for the guests that must shut down first";
    const placement::Finding* stage = finding_of(host, placement::Finding::Kind::shuts_down);
    if (stage != nullptr && stage->number == placement::shutdown_awaits_disks && host.is_heard())
        return fmt::format(
            "the reboot of {} would end the guests' leases; it waits for their storage, "
            "which may return with another node",
            name_of(state, host.member));
    const auto other = std::ranges::find_if(hosts, [&](const placement::Host& one) {
        const AgreedMember* member = state.member(one.member);
        const bool may_boot = member != nullptr && member->votes == Vote::yes && !one.is_leaving &&
                              one.age > placement::restart_silence_max &&
                              one.age < placement::boot_time_max;
        return &one != &host && (is_rebooting(one) || may_boot);
    });
    if (says_of_shutdown(host, placement::shutdown_is_postponed) && host.is_heard())
        return other == hosts.end()
                   ? ""
                   : fmt::format("the reboot of {} waits until {} is back",
                                 name_of(state, host.member), name_of(state, other->member));
    if (!placement::leaves_half(state, hosts, host)) return "";
    return fmt::format(
        "the shutdown of {} ends the cluster's quorum; the guests keep their leases, "
        "but none can start or fail over",
        name_of(state, host.member));
}

std::optional<VmFinding> of_going_down(const VmOverview& overview, const GuardedVm& vm) {
    const placement::Host* host = overview.scheduler.host(overview.scheduler.takes_down(vm));
    if (host == nullptr || vm.target_role != TargetRole::running) return std::nullopt;
    return VmFinding{"going-down", name_of(overview.state, host->member),
                     placement::announcement_of(overview.state, *host), going_down_remedy};
}

std::optional<VmFinding> of_party(const ClusterState& state, const GuardedVm& vm) {
    const std::string group = service_options(vm.settings).together;
    if (group.empty() || !is_owned(state, vm) || vm.destination != no_member_id)
        return std::nullopt;
    const auto mate = std::ranges::find_if(state.vms.list, [&](const GuardedVm& other) {
        return other.owner && other.owner->member != vm.owner->member &&
               other.destination == no_member_id && is_owned(state, other) &&
               service_options(other.settings).together == group;
    });
    if (mate == state.vms.list.end()) return std::nullopt;
    return VmFinding{"apart", name_of(state, vm.owner->member),
                     fmt::format("it should stay together with {}, which runs on {}", mate->name,
                                 name_of(state, mate->owner->member)),
                     state.armed == Armed::yes
                         ? "they migrate to one node as soon as one can take all"
                         : "they stay apart until `inquest arm`",
                     false};
}

}  // namespace

std::vector<VmFinding> service_findings(const VmOverview& overview, const GuardedVm& vm) {
    const ClusterState& state = overview.state;
    std::vector<VmFinding> findings;
    for (const Trouble& trouble : overview.troubles) {
        if (trouble.vm != vm.uuid) continue;
        const std::string node = name_of(state, trouble.owner);
        findings.push_back({kind_of_trouble(trouble.kind), node, lack_text(trouble, {node}),
                            placement::describe(state, trouble), true, trouble.subject});
    }
    if (auto early = of_early_start(state, overview.scheduler, vm)) findings.push_back(*early);
    if (auto down = of_going_down(overview, vm)) findings.push_back(*down);
    if (auto apart = of_party(state, vm)) findings.push_back(*apart);
    return findings;
}

std::vector<VmFinding> all_findings(const VmOverview& overview, const GuardedVm& vm) {
    std::vector<VmFinding> findings = service_findings(overview, vm);
    for (VmFinding& finding : findings_of(overview.state, overview.view, vm, overview.now))
        findings.push_back(std::move(finding));
    return findings;
}

bool has_lost_storage(const placement::Hosts& hosts, MemberId member) {
    const auto host = std::ranges::find(hosts, member, &placement::Host::member);
    return host != hosts.end() && host->findings &&
           std::ranges::any_of(*host->findings, is_storage_loss);
}

std::vector<std::string> lost_standby_storages(const VmOverview& overview, MemberId member) {
    const placement::Host* host = overview.scheduler.host(member);
    if (host == nullptr || !host->is_heard() || !host->findings) return {};
    const auto could_come = [&](const VmUuid& uuid) {
        const GuardedVm* vm = overview.state.vms.vm(uuid);
        return vm != nullptr && vm->owner && vm->owner->member != member &&
               is_allowed_on(*vm, member);
    };
    std::set<std::string> lost;
    for (const placement::Finding& finding : *host->findings) {
        if (finding.kind == placement::Finding::Kind::storage_unreadable &&
            std::ranges::any_of(finding.vms, could_come))
            lost.insert(finding.text);
    }
    return {lost.begin(), lost.end()};
}

/// An alert is repeated only when the cluster's answer changes to one that it has not named yet.
std::vector<ServiceWatch::Change> ServiceWatch::update_from(const ClusterState& state,
                                                            const placement::Hosts& hosts,
                                                            Instant now,
                                                            std::int64_t wall_seconds) {
    const placement::RecoveryPlan plan = placement::plan_recovery(state, hosts, wall_seconds);
    std::map<std::pair<Trouble::Kind, std::string>, Troubles> subjects;
    for (const Trouble& trouble : plan.troubles)
        subjects[{trouble.kind, trouble.subject}].push_back(&trouble);
    std::vector<Change> changes;
    std::erase_if(alerts_, [&](const auto& entry) {
        const auto& [key, alert] = entry;
        if (subjects.contains(key) || is_lacked_by_silent_host(state, hosts, key.first, key.second))
            return false;
        // A daemon that has just restarted reports no loss yet, so the text claims no repair.
        if (!alert.told.empty())
            changes.push_back({kind_of_trouble(key.first), key.second, alert.node, true,
                               key.second + " is no longer reported as lost for a guarded VM"});
        return true;
    });
    for (const auto& [key, all] : subjects) {
        Alert& alert = alerts_.try_emplace(key, Alert{now}).first->second;
        const Trouble& example = **std::ranges::max_element(all, {}, &Trouble::outlook);
        const bool is_early = example.outlook == Trouble::Outlook::no_better_node &&
                              now < after(alert.since, gathering_time);
        if (is_early || !alert.told.insert(example.outlook).second) continue;
        if (alert.node.empty()) alert.node = name_of(state, example.owner);
        changes.push_back({kind_of_trouble(key.first), key.second, alert.node, false,
                           alert_text(state, all, example)});
    }
    watch_order(state, hosts, changes);
    watch_shutdowns(state, hosts, changes);
    return changes;
}

void ServiceWatch::watch_shutdowns(const ClusterState& state, const placement::Hosts& hosts,
                                   std::vector<Change>& changes) {
    std::map<std::string, std::string> ended = std::exchange(announced_, {});
    for (const placement::Host& host : hosts) {
        const std::string text = shutdown_event_text(state, hosts, host);
        if (text.empty()) continue;
        const std::string node = name_of(state, host.member);
        announced_[node] = text;
        if (const auto before = ended.extract(node); !before || before.mapped() != text)
            changes.push_back({"going-down", node, node, false, text});
    }
    for (const auto& [node, text] : ended)
        changes.push_back({"going-down", node, node, true,
                           "no guest has to shut down for " + node + " any more"});
}

void ServiceWatch::watch_order(const ClusterState& state, const placement::Hosts& hosts,
                               std::vector<Change>& changes) {
    std::map<std::string, std::string> ended = std::exchange(early_, {});
    std::optional<placement::Scheduler> scheduler;
    for (const GuardedVm& vm : state.vms.list) {
        if (!vm.is_started_early) continue;
        if (!scheduler) scheduler.emplace(state, hosts);
        const auto finding = of_early_start(state, *scheduler, vm);
        if (!finding) continue;
        early_[vm.name] = finding->node;
        if (ended.erase(vm.name) == 0)
            changes.push_back({finding->kind, vm.name, finding->node, false,
                               fmt::format("{}: {}; {}", vm.name, finding->what, finding->remedy)});
    }
    for (const auto& [vm, node] : ended)
        changes.push_back({"started-early", vm, node, true,
                           vm + " no longer runs without the VMs of its --after"});
}

}  // namespace inquest::guests
