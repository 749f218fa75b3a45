#include "heartbeat/cli/setup/plan/plan.hpp"

#include "heartbeat/cli/setup/plan/plan_paths.hpp"
#include "heartbeat/cli/setup/steps/host_firewall.hpp"
#include "heartbeat/cli/setup/steps/lease_choice.hpp"
#include "heartbeat/cli/setup/steps/steps.hpp"
#include "heartbeat/cli/setup/steps/stored_bmc.hpp"
#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/token_rules.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::cli::setup {
namespace {

using Entry = PlannedNode::Entry;

Entry entry_of(const Plan& plan, const PlannedNode& node) {
    if (!plan.state.founded()) return plan.nodes.empty() ? Entry::founds : Entry::joins;
    const AgreedMember* member = plan.member(node);
    if (member == nullptr || member->join_state == AgreedMember::JoinState::invited)
        return Entry::joins;
    return node.facts.id == 0 ? Entry::replaces : Entry::stays;
}

void add_node(Plan& plan, const Facts& facts) {
    PlannedNode node{.facts = facts};
    node.entry = entry_of(plan, node);
    if (const AgreedMember* member = plan.member(node);
        member != nullptr && member->role == Role::witness) {
        node.role = Role::witness;
        node.facts.watchdogs.clear();
        std::erase_if(node.facts.features,
                      [](const auto& one) { return one.first != "announce_panics"; });
    }
    const bool is_unfinished = plan.is_unfinished(node);
    if (!is_unfinished && facts.watchdog.counts &&
        std::ranges::none_of(plan.member(node)->fence.levels, has_self_fencing)) {
        node.facts.watchdog.counts = false;
        node.facts.watchdog.needs_trust = true;
    }
    node.watchdog = node.facts.watchdog;
    if (is_unfinished && node.watchdog.name == "none" && !facts.watchdogs.empty())
        node.watchdog = facts.watchdogs.front();
    plan.nodes.push_back(std::move(node));
}

bool has_foreign_files(const Plan& plan, const PlannedNode& node) {
    const Facts& facts = node.facts;
    const AgreedMember* member = plan.member(node);
    return facts.id != 0 &&
           (member == nullptr || member->id.value != facts.id || facts.cluster != plan.cluster ||
            (facts.state && facts.state->uuid != plan.state.uuid));
}

std::string address_fault(const Plan& plan, const PlannedNode& node) {
    bool has_ip_path = false;
    std::set<std::string> taken;
    for (const PlannedPath& path : plan.paths) {
        if (!path.is_used) continue;
        const auto own = node.addresses.find(path.name);
        if (own == node.addresses.end()) {
            if (node.entry == Entry::founds)
                return node.name() + " needs an address on " + path.name + ": change line 2";
            continue;
        }
        if (is_ip(path.kind) && !taken.insert(own->second).second)
            return node.name() + " has " + own->second + " on two paths: change line 2";
        has_ip_path = has_ip_path || is_ip(path.kind);
        if (const std::string holder =
                other_holder(addresses_on(plan, path.name), node.name(), own->second);
            !holder.empty())
            return fmt::format(
                "{0} has the address of {1} on {2}: change line 2, or run `inquest remove {1}` if "
                "that node is gone",
                node.name(), holder, path.name);
    }
    return has_ip_path ? "" : node.name() + " shares no network with the others: change line 2";
}

}  // namespace

bool Plan::has_new_nodes() const {
    return !invited.empty() || std::ranges::any_of(nodes, &PlannedNode::is_new);
}

std::vector<const PlannedNode*> Plan::all_nodes() const {
    std::vector<const PlannedNode*> all;
    all.reserve(nodes.size() + invited.size());
    for (const PlannedNode& node : nodes) all.push_back(&node);
    for (const PlannedNode& node : invited) all.push_back(&node);
    return all;
}

bool Plan::is_first_setup() const { return !was_ever_armed(state); }

bool Plan::is_unfinished(const PlannedNode& node) const {
    return node.is_new() || is_first_setup() || member(node)->fence.levels.empty();
}

tl::expected<Plan, std::string> make_plan(const std::vector<Facts>& nodes) {
    const Facts& first = *std::ranges::max_element(
        nodes, {}, [](const Facts& one) { return one.state ? one.state->index + 1 : 0; });
    Plan plan{.cluster = is_valid_name(first.cluster) ? first.cluster : "prod",
              .state = first.state.value_or(ClusterState{}),
              .is_for_one_node = nodes.size() == 1};
    add_node(plan, first);
    for (const Facts& facts : nodes) {
        if (&facts != &first) add_node(plan, facts);
    }
    for (const PlannedNode& node : plan.nodes) {
        if (const std::string why = obstacle_of(plan, node); !why.empty())
            return tl::unexpected(why);
    }
    for (const AgreedMember& member : plan.state.members) {
        if (!plan.is_for_one_node && member.role != Role::witness &&
            std::ranges::count(nodes, member.name, &Facts::name) == 0)
            plan.absent.push_back(member.name);
    }
    plan.unreached.insert(plan.absent.begin(), plan.absent.end());
    plan_paths(plan);
    if (plan.is_first_setup() && plan.state.notify_targets.empty() && first.can_notify_proxmox)
        plan.messages["notify_proxmox"] = "yes";
    return plan;
}

std::string obstacle_of(const Plan& plan, const PlannedNode& node) {
    const std::string& name = node.name();
    if (!node.facts.obstacle.empty()) return name + ": " + node.facts.obstacle;
    if (!is_valid_name(name))
        return fmt::format("the host name {} does not fit: {}", name, name_rule);
    if (std::ranges::count(plan.nodes, name, &PlannedNode::name) > 1)
        return fmt::format("two machines are called {}: rename one, or switch the old one off",
                           name);
    if (has_foreign_files(plan, node))
        return name +
               " has the files of another cluster, or of a removed node: leave it out, or run "
               "`inquest reset-node` there";
    for (const PlannedNode& other : plan.nodes) {
        if (node.entry == Entry::replaces && other.facts.heard.contains(name))
            return fmt::format(
                "the old {} still runs, since {} hears it: switch it off before you replace it",
                name, other.name());
        if (plan.has_new_nodes() && !node.is_new() && other.facts.bad_disks.contains(name))
            return fmt::format(
                "the state disk of {} fails, so a change of members could stop its VMs: see "
                "`inquest health`",
                name);
    }
    return "";
}

Names drop_expired_invitations(Plan& plan, std::int64_t wall_seconds) {
    Names expired;
    for (const AgreedMember& member : plan.state.members) {
        if (has_expired_invitation(member, wall_seconds) && plan.unreached.contains(member.name))
            expired.push_back(member.name);
    }
    for (const std::string& name : expired) {
        std::erase(plan.absent, name);
        plan.unreached.erase(name);
        std::erase_if(plan.state.members,
                      [&](const AgreedMember& member) { return member.name == name; });
    }
    return expired;
}

std::string fault_of(const Plan& plan) {
    for (const PlannedNode* node : plan.all_nodes()) {
        std::string fault = node->is_new() ? address_fault(plan, *node) : "";
        if (!fault.empty()) return fault;
    }
    return "";
}

const FenceDevice* power_device(const Plan& plan, const PlannedNode& node) {
    const AgreedMember* member = plan.member(node);
    if (member == nullptr || node.is_new() || may_be_inherited(plan.state, *member)) return nullptr;
    if (member->fence.levels.empty()) return plan.state.device(bmc_name(*member));
    for (const FenceDevice& device : plan.state.devices) {
        if (device.proves == FenceProof::power && config::names_device(member->fence, device.name))
            return &device;
    }
    return nullptr;
}

bool will_have_power_device(const Plan& plan, const PlannedNode& node) {
    return node.bmc.empty() ? power_device(plan, node) != nullptr : node.gets_bmc();
}

Names fencing_witnesses(const Plan& plan, const PlannedNode& node) {
    const FenceDevice* device = power_device(plan, node);
    // A successor's device keeps its runners. A new device leaves the witnesses out.
    if (device == nullptr) device = plan.state.device("bmc-" + node.name());
    Names names;
    if (device == nullptr) return names;
    for (const AgreedMember& member : plan.state.members) {
        if (member.role == Role::witness && member.join_state == AgreedMember::JoinState::joined &&
            may_run_device(*device, member.id))
            names.push_back(member.name);
    }
    return names;
}

Names firewalls(const Plan& plan) {
    std::set<std::string> all;
    for (const PlannedNode* node : plan.all_nodes()) all.insert(node->facts.firewall);
    all.erase("");
    all.erase(plain_nftables);
    return {all.begin(), all.end()};
}

}  // namespace inquest::cli::setup
