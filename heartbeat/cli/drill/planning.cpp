#include "heartbeat/cli/drill/planning.hpp"

#include <algorithm>
#include <map>

namespace inquest::cli::drill {
namespace {

enum class Impact : std::uint8_t { none, fails_over, unknown, fails };

/// The paths that use this port and no other.
std::vector<PathWiring> paths_only_on(const Sample& sample, const std::string& port) {
    std::vector<PathWiring> found;
    for (const PathWiring& path : sample.paths) {
        if (!path.is_opaque && !path.is_routed && path.ports == NameSet{port})
            found.push_back(path);
    }
    return found;
}

NameSet fates_of_port(const Sample& sample, const std::string& port) {
    NameSet fates;
    for (const PathWiring& path : paths_only_on(sample, port)) fates.insert(path.fate);
    return fates;
}

bool has_leg_paths(const Sample& sample, const PathWiring& path) {
    return path.is_bonded && std::ranges::any_of(path.ports, [&](const std::string& port) {
               return !paths_only_on(sample, port).empty();
           });
}

/// What the loss of `ports` does to this node's end of the path.
Impact local_impact(const PathWiring& path, const NameSet& ports) {
    if (path.is_opaque) return Impact::unknown;
    if (std::ranges::none_of(ports, [&](const auto& port) { return path.ports.contains(port); }))
        return Impact::none;
    if (std::ranges::includes(ports, path.ports))
        return path.is_routed ? Impact::unknown : Impact::fails;
    return path.is_bonded ? Impact::fails_over : Impact::unknown;
}

Impact impact_on(const Flow& flow, const PathWiring& path, const PlannedFault& fault,
                 const NameSet& fates, const std::string& self) {
    const Impact here = local_impact(path, fault.ports);
    const bool shares_fate = fates.contains(path.fate);
    if (fault.equipment == Equipment::network_switch) {
        if (shares_fate) return here == Impact::fails ? Impact::fails : Impact::unknown;
        return here == Impact::fails && !flow.touches(self) ? Impact::unknown : here;
    }
    // A mesh may route the flows of other nodes through this one.
    if (!flow.touches(self)) return here == Impact::unknown ? here : Impact::none;
    return path.kind == PathKind::disk && shares_fate ? Impact::unknown : here;
}

/// A carrier does not show that a standby leg leads anywhere; only traffic on it does.
bool has_working_leg(const Sample& sample, const PathWiring& bond, const PlannedFault& fault,
                     const Flow& flow) {
    if (!bond.fails_over) return false;
    for (const std::string& leg : bond.ports) {
        if (fault.ports.contains(leg)) continue;
        if (fault.equipment == Equipment::cable && bond.active_legs == NameSet{leg}) return true;
        if (fault.equipment == Equipment::cable && bond.active_legs == bond.ports) return true;
        for (const PathWiring& path : paths_only_on(sample, leg)) {
            if (sample.flows.contains({path.name, flow.receiver, flow.sender})) return true;
        }
    }
    return false;
}

/// Fills in the flows, and objects unless every two nodes keep an IP path.
void predict(const Sample& sample, const NameSet& fates, PlannedFault& fault) {
    std::map<NameSet, bool> stays_connected;
    for (const PathWiring& path : sample.paths) {
        for (const auto& [flow, state] : sample.flows) {
            if (flow.path != path.name) continue;
            const Impact impact = impact_on(flow, path, fault, fates, sample.self);
            if (impact == Impact::fails) fault.must_fail.insert(flow);
            if (impact == Impact::fails || impact == Impact::unknown) fault.may_fail.insert(flow);
            const bool survives =
                impact == Impact::none ||
                (impact == Impact::fails_over && has_working_leg(sample, path, fault, flow));
            stays_connected[{flow.receiver, flow.sender}] |= survives && path.carries_ledger();
        }
    }
    fault.objection = sample.flaw();
    for (const auto& [pair, stays] : stays_connected) {
        if (!stays && fault.objection.empty())
            fault.objection = name_list(pair) + " have no IP path that is known to work without it";
    }
}

std::string objection_to_absence(const Sample& sample, const std::string& node) {
    const bool is_needed = sample.voters.contains(node) && sample.spare_votes < 1;
    return is_needed ? "the cluster would lose its quorum without " + node : "";
}

}  // namespace

NameSet switch_names(const Sample& healthy) {
    NameSet fates;
    for (const PathWiring& path : healthy.paths) {
        if (path.kind != PathKind::disk && !has_leg_paths(healthy, path)) fates.insert(path.fate);
    }
    return fates;
}

PlannedFault plan_cable(const Sample& healthy, const std::string& port) {
    const NameSet fates = fates_of_port(healthy, port);
    // Naming the far end lets the drill see a cable that is in the wrong port of this node.
    const bool is_named_by_switch =
        fates.size() == 1 && std::ranges::count_if(healthy.ports, [&](const std::string& other) {
                                 return fates_of_port(healthy, other) == fates;
                             }) == 1;
    PlannedFault fault{Equipment::cable,
                       is_named_by_switch
                           ? "the cable between " + healthy.self + " and " + *fates.begin()
                           : "the cable in " + port + " of " + healthy.self,
                       {port}};
    predict(healthy, fates, fault);
    return fault;
}

PlannedFault plan_switch(const Sample& healthy, const std::string& fate) {
    PlannedFault fault{Equipment::network_switch, "switch " + fate};
    fault.fate = fate;
    std::string on_bond;
    for (const PathWiring& path : healthy.paths) {
        if (path.fate != fate) continue;
        if (path.is_bonded && !has_leg_paths(healthy, path)) on_bond = path.name;
        if (!path.is_opaque && !path.is_routed && path.ports.size() == 1)
            fault.ports.insert(path.ports.begin(), path.ports.end());
    }
    predict(healthy, {fate}, fault);
    if (fault.ports.empty())
        fault.objection = "no port of " + healthy.self + " is known to lead to such a switch";
    if (!on_bond.empty())
        fault.objection = "the bond of " + on_bond +
                          " has no leg paths, so it may span switches that other paths need";
    return fault;
}

std::string port_label(const Sample& healthy, const std::string& port) {
    NameSet names;
    for (const PathWiring& path : paths_only_on(healthy, port)) names.insert(path.name);
    return names.empty() ? port : port + " (" + name_list(names) + ")";
}

std::string objection_to_faults(const Sample& sample) {
    if (!sample.armed || sample.vms.empty()) return "";
    return "the cluster is armed and guards VMs, so a wrong cable could get a node fenced; run "
           "`inquest disarm` first";
}

std::string objection_to_power_off(const Sample& sample, const std::string& node) {
    if (!sample.vms.empty()) return "guarded VMs run, and a wrong device could hit their node";
    return objection_to_absence(sample, node);
}

std::string objection_to_reset(const Sample& sample,
                               const std::optional<wire::ErrorMessage>& obstacle) {
    if (sample.armed && !sample.maintenance)
        return "the cluster is armed; run `inquest maintenance on " + sample.self + "` first";
    if (obstacle) return obstacle->why + "; " + obstacle->remedy;
    return sample.peers.empty() ? "" : objection_to_absence(sample, sample.self);
}

}  // namespace inquest::cli::drill
