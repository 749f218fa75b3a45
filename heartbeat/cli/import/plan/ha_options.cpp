#include "heartbeat/cli/import/plan/ha_options.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/core/cluster/service_options.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/vm_options/values.hpp"
#include "vmguard/proxmox/config/startup.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <set>

namespace inquest::cli::importing {
namespace {

constexpr std::uint64_t default_restarts = RestartLimit{}.most;

void add_option(Item& item, const std::string& name, const std::string& value) {
    item.options.insert(item.options.end(), {vm_options::option_named(name).flag(), value});
}

/// ha-manager counts only failed starts. Inquest counts crashes too, so it never gets a lower
/// limit than its own default.
void map_restarts(const Section& resource, Item& item) {
    const auto tries = [&](const char* key) {
        const auto retries =
            parse_number<std::uint64_t>(proxmox::value_of(resource.keys, key)).value_or(1);
        return std::min<std::uint64_t>(retries, 1000) + 1;
    };
    const std::uint64_t retries = tries("max_restart") * tries("max_relocate") - 1;
    const auto restarts =
        std::clamp<std::uint64_t>(retries, default_restarts, vm_options::restarts_max);
    if (restarts != default_restarts)
        add_option(item, "max_restarts", fmt::format("{}/1h", restarts));
    if (restarts != retries)
        item.notes.push_back(fmt::format(
            "max_restart and max_relocate allow {} retries of a start; Inquest allows {} failures "
            "an hour, crashes included",
            retries, restarts));
}

/// A group's setting overrides that of its resources.
bool fails_back(const HaCluster& ha, const Section& resource) {
    const auto group = std::ranges::find(ha.groups.sections,
                                         proxmox::value_of(resource.keys, "group"), &Section::name);
    if (group != ha.groups.sections.end()) return !proxmox::is_on(group->keys, "nofailback");
    return proxmox::value_of(resource.keys, "failback") != "0";
}

using Tiers = std::map<std::uint64_t, Words, std::greater<>>;

/// The VM's own node leads its tier, so that the import moves nothing. Returns the nodes to
/// which the VM would fail back.
Words map_preference(Tiers tiers, bool has_failback, Item& item) {
    Words preferred;
    bool has_ties = false;
    for (auto& [priority, nodes] : tiers) {
        std::stable_partition(nodes.begin(), nodes.end(), [&](const std::string& node) {
            return node == lower_case(item.node);
        });
        has_ties = has_ties || nodes.size() > 1;
        preferred.insert(preferred.end(), nodes.begin(), nodes.end());
    }
    if (preferred.empty()) return {};
    if (preferred.size() > preferred_nodes_max) {
        item.notes.push_back(fmt::format("only {} nodes can be preferred", preferred_nodes_max));
        preferred.resize(preferred_nodes_max);
    }
    add_option(item, "prefer", join(preferred, ","));
    if (has_failback) add_option(item, "failback", "on");
    if (has_ties && has_failback)
        item.notes.emplace_back(
            "equal priorities have no counterpart: it also fails back among those nodes");
    if (!has_failback) return {};
    return {preferred.begin(), std::ranges::find(preferred, lower_case(item.node))};
}

/// Inquest does not know ha-manager's maintenance mode, and would move the VM to the drained node.
std::string failback_obstacle(const HaCluster& ha, const InquestView& inquest,
                              const Words& targets) {
    for (const auto& [node, state] : ha.status.nodes) {
        const std::string host = lower_case(node);
        if (state != "maintenance" || std::ranges::count(targets, host) == 0 ||
            is_maintenance(inquest.hosts.at(host)))
            continue;
        return fmt::format(
            "it would fail back to {}, which is in ha-manager's maintenance mode; end that, or run "
            "`inquest maintenance on {}`",
            node, host);
    }
    return "";
}

}  // namespace

OptionMapper::OptionMapper(const HaCluster& ha, const InquestView& inquest, Words& warnings)
    : ha_(ha),
      inquest_(inquest),
      rules_(effective_rules(ha, warnings)),
      unknown_(unknown_rules(ha)),
      first_inferred_(rules_.size()) {
    for (Rule& pair : inferred_apart_rules(rules_)) rules_.push_back(std::move(pair));
    // A VM has one group of each kind, and a rule needs the same kind in all of its VMs.
    std::map<std::string, std::set<std::string>> taken;
    for (const Rule& rule : rules_) {
        std::string& flag =
            flags_.emplace_back(rule.kind == Rule::Kind::together ? "together" : "");
        if (rule.kind != Rule::Kind::apart) continue;
        for (const char* candidate : {"group", "spread"}) {
            std::set<std::string>& members = taken[candidate];
            const auto is_taken = [&](const std::string& one) { return members.contains(one); };
            if (std::ranges::any_of(rule.resources, is_taken)) continue;
            flag = candidate;
            members.insert(rule.resources.begin(), rule.resources.end());
            break;
        }
    }
}

std::string OptionMapper::map(const Section& resource, Item& item) const {
    std::string obstacle;
    for (std::size_t index = 0; index < rules_.size(); ++index) {
        if (!rules_[index].resources.contains(item.resource)) continue;
        if (rules_[index].kind == Rule::Kind::nodes)
            obstacle = map_nodes(rules_[index], resource, item);
        else
            map_affinity(index, item);
    }
    for (const Rule& rule : unknown_) {
        if (rule.resources.contains(item.resource))
            obstacle = fmt::format(
                "Inquest does not understand {} in {}; remove that key, or take the VM out of it",
                listing(rule.unknown_keys), rule.title());
    }
    const std::string group = proxmox::value_of(resource.keys, "group");
    if (!group.empty() && std::ranges::count(ha_.groups.sections, group, &Section::name) == 0)
        item.notes.push_back("its group " + group + " does not exist");
    map_restarts(resource, item);
    // The guard follows `startup` by itself. An option would override its later edits.
    if (!proxmox::parse_startup(proxmox::value_of(ha_.survey.guest(item.vm).settings, "startup")))
        item.notes.emplace_back("its `startup` is invalid, and is left out");
    if (!resource.unknown_keys.empty())
        item.notes.push_back("no counterpart for " + listing(resource.unknown_keys));
    return obstacle;
}

std::string OptionMapper::map_nodes(const Rule& rule, const Section& resource, Item& item) const {
    Tiers tiers;
    Words allowed;
    for (const auto& [node, priority] : rule.nodes) {
        if (!inquest_.hosts.contains(node)) {
            item.notes.push_back(node + " of " + rule.title() +
                                 " is left out: it is no host of Inquest");
            continue;
        }
        tiers[priority].push_back(node);
        allowed.push_back(node);
    }
    if (rule.is_strict && !allowed.empty()) add_option(item, "nodes", join(allowed, ","));
    if (rule.is_negative)
        item.notes.push_back(rule.title() +
                             " becomes a list of the other nodes; add each new node to it");
    // Where no other node is possible, the lowest tier needs no mention.
    if (!tiers.empty() && (rule.is_strict || allowed.size() == inquest_.hosts.size()))
        tiers.erase(std::prev(tiers.end()));
    const Words targets = map_preference(std::move(tiers), fails_back(ha_, resource), item);
    if (!rule.is_strict || rule.nodes.contains(lower_case(item.node)))
        return failback_obstacle(ha_, inquest_, targets);
    return rule.title() + " does not allow it on " + item.node + "; migrate it first";
}

void OptionMapper::map_affinity(std::size_t index, Item& item) const {
    const Rule& rule = rules_[index];
    const std::string& flag = flags_[index];
    const bool is_inferred = index >= first_inferred_;
    const std::string title =
        is_inferred
            ? fmt::format("the separation of {} that follows from {}",
                          listing({rule.resources.begin(), rule.resources.end()}), rule.title())
            : rule.title();
    if (flag.empty())
        return item.notes.push_back(title +
                                    " has no counterpart: a VM has one --group and one --spread");
    // The prefix keeps a rule named `none` from clearing the option.
    const std::string name = "ha-" + rule.name;
    const bool is_named = !is_inferred && name.size() <= name_bytes_max;
    add_option(item, flag, is_named ? name : fmt::format("ha.{}", index));
    if (flag != "group")
        item.notes.push_back(title + " becomes a wish, which never keeps the VM down");
    Words left;
    for (const std::string& other : rule.resources) {
        if (ha_.original_state(other.substr(other.find(':') + 1)) == "ignored")
            left.push_back(other);
    }
    if (!left.empty()) item.notes.push_back(title + " no longer ties it to " + listing(left));
}

}  // namespace inquest::cli::importing
