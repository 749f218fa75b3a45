#include "heartbeat/cli/import/pacemaker/fence_levels.hpp"

#include "heartbeat/cli/import/pacemaker/fence_devices.hpp"
#include "heartbeat/cli/import/pacemaker/unknown_keys.hpp"
#include "heartbeat/config/fence_objections.hpp"
#include "heartbeat/core/settings/fence_problems.hpp"
#include "heartbeat/core/settings/fence_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>

namespace inquest::cli::importing::pacemaker {
namespace {

struct CibLevel {
    std::string id;
    Words resources;
    bool is_understood = true;
};
/// By index.
using CibLevels = std::map<int, CibLevel>;

/// Pacemaker uses the levels of one target: the node's name if there are any, else a pattern or an
/// attribute.
CibLevels topology_of(const Cib& cib, const ClusterNode& node, Notes& notes) {
    CibLevels named, matched;
    std::optional<Attributes> chosen;
    for (const pugi::xml_node element : cib.section("fencing-topology").children("fencing-level")) {
        Attributes target = attributes_of(element);
        const auto index = target.take("index", parse_score);
        if (!index) cib.fail(element, "has no valid index", "write a number from 1 to 9");
        const Words resources = split_list(target.take("devices"), ", ");
        const std::string pattern = target.get("target-pattern"),
                          attribute = target.get("target-attribute");
        const bool is_named = cib.node(target.get("target")) == &node;
        const bool matches =
            pattern.empty()
                ? !attribute.empty() && node.attributes.get(attribute) == target.get("target-value")
                : matching(pattern, {node.uname}) == Words{node.uname};
        if (matches && !chosen) chosen = target;
        if (!is_named && !(chosen && chosen->values == target.values)) continue;
        CibLevel& level = (is_named ? named : matched)[*index];
        level.id = id_of(element);
        if (!is_understood(cib, element, notes)) level.is_understood = false;
        level.resources.insert(level.resources.end(), resources.begin(), resources.end());
    }
    return named.empty() ? matched : named;
}

class FencingImport {
 public:
    FencingImport(Cib& cib, Conversion& result)
        : cib_(cib), result_(result), notes_(result.notes) {}

    void run(const Locations& locations) {
        read_topology();
        read_resources(locations);
        drop_refused_resources();
        read_properties();
        for (AgreedMember& member : result_.cluster.members) {
            if (topology_.contains(member.name)) set_levels(member);
        }
        for (const auto& [id, stonith] : resources_) add_devices(id, stonith);
        std::ranges::sort(result_.cluster.devices, {}, &FenceDevice::name);
        if (result_.cluster.devices.size() > fence_devices_max)
            cib_.fail(cib_.section("resources"),
                      fmt::format("Inquest supports {} fence devices", fence_devices_max),
                      "merge the resources of each power switch with pcmk_host_map");
    }

 private:
    /// Pacemaker 3 says `fencing-` for `stonith-`.
    std::string take_property(const std::string& name) {
        const std::string old_value = cib_.properties.take("stonith-" + name);
        const std::string value = cib_.properties.take("fencing-" + name);
        return value.empty() ? old_value : value;
    }

    void read_properties() {
        if (parse_boolean(take_property("enabled")) == false)
            notes_.task("crm_config",
                        "Pacemaker's fencing is disabled. Inquest fails over only after fencing, "
                        "so test each device.");
        if (!is_one_of(take_property("action"), {"off", "poweroff"}))
            notes_.differs(
                "crm_config",
                "Fencing powers a node off. `power_on` in [recovery] switches it on again.");
        const std::string timeout = take_property("watchdog-timeout");
        const bool relies_on_watchdog = !timeout.empty() && parse_time(timeout) != Duration::zero();
        if (cib_.properties.take("have-watchdog", parse_boolean) == true || relies_on_watchdog)
            notes_.task("crm_config",
                        "sbd holds the watchdog that Inquest needs. Follow "
                        "\"With sbd\" in docs/reference/import.md.");
        if (!relies_on_watchdog || cib_.primitives.contains("watchdog")) return;
        ids_.emplace_back("watchdog");
        for (const ClusterNode& node : cib_.nodes)
            resources_["watchdog"].methods[node.member] = {
                {.kind = FenceMethod::Kind::self_fencing}};
    }

    void read_topology() {
        std::set<std::string> used;
        for (const ClusterNode& node : cib_.nodes) {
            topology_[node.member] = topology_of(cib_, node, notes_);
            for (const auto& [index, level] : topology_[node.member]) {
                used.insert(level.id);
                for (const std::string& id : level.resources) users_[id].push_back(node.member);
            }
        }
        for (const pugi::xml_node level :
             cib_.section("fencing-topology").children("fencing-level")) {
            if (!used.contains(id_of(level)))
                notes_.omit(id_of(level), "fencing level that no member uses");
        }
    }

    void leave_out(const std::string& id, const std::string& why) {
        notes_.task(id, "The fence device is left out, because " + why +
                            ". See docs/reference/fencing.md.");
        resources_.erase(id);
    }

    void read_resources(const Locations& locations) {
        StonithContext context{
            cib_, result_.cluster, locations,
            parse_time(take_property("timeout")).value_or(fence_timeout_default)};
        for (const std::string& id : cib_.primitive_ids) {
            if (cib_.primitives.at(id).standard != "stonith") continue;
            if (ids_.size() == 4 * fence_devices_max)
                cib_.fail(cib_.section("resources"),
                          fmt::format("an import reads {} stonith resources", ids_.size()),
                          "remove unused ones from a copy of the CIB");
            ids_.push_back(id);
            if (const auto stonith = read_stonith(id, users_[id], context, notes_))
                resources_[id] = *stonith;
            else
                leave_out(id, stonith.error());
        }
    }

    /// A cluster in which each of these resources is a level of all its targets.
    ClusterConfig trial(const std::map<std::string, Stonith>& resources) const {
        ClusterConfig cluster;
        for (const AgreedMember& member : result_.cluster.members)
            cluster.members.push_back({.id = member.id, .name = member.name});
        for (const auto& [id, stonith] : resources) {
            cluster.devices.insert(cluster.devices.end(), stonith.devices.begin(),
                                   stonith.devices.end());
            for (MemberConfig& member : cluster.members) {
                if (stonith.methods.contains(member.name))
                    member.fence.levels.push_back(stonith.methods.at(member.name));
            }
        }
        return cluster;
    }

    std::string refusal_of(const Stonith& stonith, const ClusterConfig& all) const {
        for (const Problem& problem : fence_problems(trial({{"", stonith}}))) {
            if (problem.severity == Problem::Severity::error)
                return fmt::format("Inquest refuses its `{}` ({})",
                                   split_list(problem.where, ".").back(), problem.what);
        }
        for (const FenceDevice& device : stonith.devices) {
            for (const MemberConfig& member : all.members) {
                if (!config::names_device(member.fence, device.name)) continue;
                if (const auto error = config::config_error_of(device, member.id, all))
                    return error->why;
            }
        }
        return "";
    }

    void drop_refused_resources() {
        const ClusterConfig all = trial(resources_);
        for (const std::string& id : ids_) {
            if (!resources_.contains(id)) continue;
            if (const std::string why = refusal_of(resources_.at(id), all); !why.empty())
                leave_out(id, why);
        }
    }

    bool fences(const std::string& id, const std::string& member) const {
        return resources_.contains(id) && resources_.at(id).methods.contains(member);
    }

    /// Without a topology, any one device suffices.
    std::vector<CibLevel> levels_of(const std::string& member) const {
        std::vector<CibLevel> levels;
        for (const auto& [index, level] : topology_.at(member)) levels.push_back(level);
        if (!levels.empty()) return levels;
        for (const std::string& id : ids_) {
            if (fences(id, member)) levels.push_back({id, {id}});
        }
        return levels;
    }

    /// Empty unless the level is whole: one of two power feeds fences nothing.
    FenceLevel methods_of(const CibLevel& level, const std::string& member) const {
        FenceLevel methods;
        for (const std::string& id : level.resources) {
            if (!fences(id, member)) return {};
            for (const FenceMethod& method : resources_.at(id).methods.at(member)) {
                if (method.kind == FenceMethod::Kind::operator_confirmed) return {method};
                if (std::ranges::count(methods, method) == 0) methods.push_back(method);
            }
        }
        return methods;
    }

    void set_delay(const CibLevel& level, AgreedMember& member, bool is_first) {
        for (const std::string& id : level.resources) {
            const Duration delay =
                fences(id, member.name) ? resources_.at(id).delays[member.name] : 0s;
            if (delay == Duration::zero()) continue;
            if (!is_first) {
                notes_.omit(id, "the delay of a later fencing level");
                continue;
            }
            member.fence.delay = std::clamp(delay, member.fence.delay, fence_delay_max);
            notes_.differs(
                id,
                "Its delay becomes the node's `fence.delay`, of 5m at most. Remove it if it only "
                "prevented a fence race, which Inquest does not have.");
        }
    }

    void set_levels(AgreedMember& member) {
        std::vector<FenceLevel> levels;
        for (const CibLevel& level : levels_of(member.name)) {
            const FenceLevel methods = methods_of(level, member.name);
            if (!level.is_understood || std::ranges::count(levels, methods) > 0) continue;
            if (methods.empty()) {
                notes_.task(level.id,
                            "The whole fencing level is left out, because one of its devices is, "
                            "or does not fence the node.");
            } else if (methods.size() > fence_parts_max || levels.size() == fence_levels_max) {
                notes_.task(level.id, fmt::format("The fencing level is left out. A node has at "
                                                  "most {} levels of {} devices.",
                                                  fence_levels_max, fence_parts_max));
            } else {
                set_delay(level, member, levels.empty());
                levels.push_back(methods);
            }
        }
        if (levels.empty() && member.fence.levels.empty())
            notes_.task(member.name,
                        "The node has no fencing level. Give it a BMC or a trusted watchdog with "
                        "`inquest setup`.");
        if (levels.empty()) return;
        if (!member.fence.levels.empty() && member.fence.levels != levels)
            notes_.task(member.name, "Pacemaker's levels replace its present ones (" +
                                         describe(member.fence) +
                                         "). Add those that you want to keep to cluster.toml.");
        member.fence.levels = levels;
    }

    void add_devices(const std::string& id, const Stonith& stonith) {
        ClusterState& cluster = result_.cluster;
        for (const FenceDevice& device : stonith.devices) {
            const auto uses_it = [&](const AgreedMember& member) {
                return config::names_device(member.fence, device.name);
            };
            if (std::ranges::none_of(cluster.members, uses_it)) {
                notes_.omit(id, "fence device that is in no level");
                continue;
            }
            if (const FenceDevice* present = cluster.device(device.name);
                present != nullptr && *present != device)
                notes_.differs(id, "It replaces Inquest's device of the same name.");
            std::erase_if(cluster.devices,
                          [&](const FenceDevice& one) { return one.name == device.name; });
            cluster.devices.push_back(device);
            if (!device.secrets.empty()) result_.secrets[device.secrets] = stonith.secrets;
        }
    }

    Cib& cib_;
    Conversion& result_;
    Notes& notes_;
    std::map<std::string, CibLevels> topology_;  ///< by member
    std::map<std::string, Words> users_;         ///< the members whose levels name a resource
    Words ids_;                                  ///< of all stonith resources, in the CIB's order
    std::map<std::string, Stonith> resources_;   ///< those that are imported
};

}  // namespace

void import_fencing(Cib& cib, const Locations& locations, Conversion& result) {
    FencingImport(cib, result).run(locations);
}

}  // namespace inquest::cli::importing::pacemaker
