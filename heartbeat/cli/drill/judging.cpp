#include "heartbeat/cli/drill/judging.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace inquest::cli::drill {
namespace {

NameSet paths_into(const std::string& node, const std::set<Flow>& flows) {
    NameSet names;
    for (const Flow& flow : flows) {
        if (flow.receiver == node) names.insert(flow.path);
    }
    return names;
}

std::string port_list(const Sample& healthy, const NameSet& ports) {
    NameSet labels;
    for (const std::string& port : ports) labels.insert(port_label(healthy, port));
    return name_list(labels);
}

/// A silence shows only that one of two ends is hit. A lost carrier shows which.
std::vector<Miswiring> find_miswirings(const PlannedFault& fault, const OutageLog& log) {
    const Sample& healthy = log.healthy();
    std::vector<Miswiring> found;
    const NameSet lost = log.damage().ports;
    NameSet misplaced = damage_beyond(log.damage(), {}, fault.ports).ports;
    // No switch is configured for a leg without a path, so any switch may be its own.
    if (fault.equipment == Equipment::network_switch)
        std::erase_if(misplaced, [&](const std::string& port) {
            return plan_cable(healthy, port).must_fail.empty();
        });
    if (!misplaced.empty())
        found.push_back({healthy.self, port_list(healthy, fault.ports), port_list(healthy, lost)});
    if (fault.equipment == Equipment::cable) return found;
    for (const std::string& peer : healthy.peers) {
        const NameSet down = log.paths_without_link(peer);
        const NameSet due = paths_into(peer, fault.must_fail);
        if (!std::ranges::includes(paths_into(peer, fault.may_fail), down))
            found.push_back({peer, due.empty() ? "no path" : name_list(due), name_list(down)});
    }
    return found;
}

/// The nodes that should have lost a carrier and have not. Their cable may end elsewhere.
NameSet nodes_with_carrier(const PlannedFault& fault, const OutageLog& log) {
    NameSet nodes;
    if (!std::ranges::includes(log.damage().ports, fault.ports)) nodes.insert(log.healthy().self);
    if (fault.equipment == Equipment::cable) return nodes;
    for (const std::string& peer : log.healthy().peers) {
        if (!std::ranges::includes(log.paths_without_link(peer), paths_into(peer, fault.must_fail)))
            nodes.insert(peer);
    }
    return nodes;
}

/// The plan does not rely on an opaque path, but its `fate` still promises that it survives.
std::set<Flow> excused_flows(const PlannedFault& fault, const Sample& healthy) {
    std::set<Flow> flows = fault.may_fail;
    if (fault.equipment == Equipment::cable) return flows;
    for (const PathWiring& path : healthy.paths) {
        if ((path.is_opaque || path.is_routed) && path.fate != fault.fate)
            std::erase_if(flows, [&](const Flow& flow) { return flow.path == path.name; });
    }
    return flows;
}

std::vector<std::string> deviations(const PlannedFault& fault, const OutageLog& log) {
    const Damage down = log.damage();
    const std::set<Flow> extra = damage_beyond(down, excused_flows(fault, log.healthy()), {}).flows;
    const std::set<Flow> spared = damage_beyond({fault.must_fail}, down.flows, {}).flows;
    std::vector<std::string> found;
    if (!extra.empty()) found.push_back(flow_list(extra) + " failed, and should not depend on it");
    if (!spared.empty()) found.push_back(flow_list(spared) + " did not fail");
    const NameSet due = paths_into(log.healthy().self, fault.must_fail);
    NameSet fates;
    for (const PathWiring& path : log.healthy().paths) {
        if (due.contains(path.name)) fates.insert(path.fate);
    }
    if (fates.size() > 1) found.push_back(name_list(due) + " share a cable, but not a `fate`");
    return found;
}

Assessment assess_expected(const PlannedFault& fault, const OutageLog& log) {
    const Damage down = log.damage();
    Assessment result{Grade::proven, "", log.detection_time(down.flows)};
    std::vector<std::string> facts;
    if (!down.ports.empty()) facts.push_back(name_list(down.ports) + " went down");
    facts.push_back(down.flows.empty() ? "no path stayed down" : "lost " + flow_list(down.flows));
    if (result.detection)
        facts.push_back("noticed at all ends within " + format_duration(*result.detection));
    if (!log.interrupted().empty())
        facts.push_back(name_list(log.interrupted()) + " had an interruption");
    if (const NameSet kept = nodes_with_carrier(fault, log); !kept.empty()) {
        result.grade = Grade::partial;
        facts.push_back(name_list(kept) + " kept the carrier, so the cabling there is not proven");
    }
    result.detail = join(facts, "; ");
    return result;
}

}  // namespace

Damage damage_beyond(Damage damage, const std::set<Flow>& flows, const NameSet& ports) {
    for (const Flow& flow : flows) damage.flows.erase(flow);
    for (const std::string& port : ports) damage.ports.erase(port);
    return damage;
}

Damage unasked_damage(const PlannedFault& fault, const OutageLog& log, Duration settling) {
    const Damage down = log.damage();
    Damage lasting = log.damage(settling);
    const bool has_happened =
        !down.ports.empty() ||
        (!fault.must_fail.empty() && std::ranges::includes(down.flows, fault.must_fail));
    if (!has_happened || !lasting.emergencies.empty()) return lasting;
    if (fault.equipment == Equipment::network_switch) return {};
    Damage extra = damage_beyond(lasting, fault.may_fail, fault.ports);
    if (lasting.ports.size() > 1) return extra;
    // One cable of this node, right or wrong, explains one port and this node's flows.
    std::erase_if(extra.flows, [&](const Flow& flow) { return flow.touches(log.healthy().self); });
    return {extra.flows};
}

Assessment assess_fault(const PlannedFault& fault, const OutageLog& log) {
    if (log.damage().empty())
        return {Grade::failed, "no port or path stayed down; " +
                                   port_list(log.healthy(), fault.ports) + " should have"};
    const std::vector<Miswiring> miswirings = find_miswirings(fault, log);
    std::vector<std::string> wrong =
        miswirings.empty() ? deviations(fault, log) : std::vector<std::string>();
    for (const Miswiring& one : miswirings)
        wrong.push_back(
            fmt::format("on {} it carries {} instead of {}", one.node, one.found, one.expected));
    if (wrong.empty()) return assess_expected(fault, log);
    return {Grade::failed, join(wrong, "; "), std::nullopt, miswirings};
}

Assessment assess_power_off(const std::string& node, const std::string& devices,
                            const Sample& later) {
    std::vector<std::string> wrong;
    std::set<FlowState> states;
    for (const auto& [flow, state] : later.flows) {
        if (flow.sender == node && state != FlowState::unsure) states.insert(state);
    }
    if (states.contains(FlowState::up)) wrong.push_back(node + " still sends heartbeats");
    if (states.empty()) wrong.emplace_back("no node confirms its silence");
    for (const std::string& peer : later.missing) {
        if (peer != node) wrong.push_back(peer + " fell silent");
    }
    if (wrong.empty())
        return {Grade::proven,
                fmt::format("{} powered {} off, and only its heartbeats ended", devices, node)};
    const std::string answer = devices.empty()
                                   ? "the power-off does not count:"
                                   : fmt::format("{} reported {} off, but", devices, node);
    return {Grade::failed,
            fmt::format("{} {}; check the address and the plug", answer, listing(wrong))};
}

}  // namespace inquest::cli::drill
