#include "heartbeat/cli/drill/sample.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <iterator>

namespace inquest::cli::drill {
namespace {

std::string word_at(const Json& list, std::size_t index) {
    return index < list.size() && list[index].is_string() ? clean(list[index].get<std::string>())
                                                          : "";
}

/// The interfaces at which a cable ends. An IPoIB child has the kind of its parent, so the path's
/// own interface and the `legs` of its bond count only if no other IPoIB interface is below them.
NameSet physical_ports(const Json& links, const NameSet& legs) {
    NameSet ports, upper_ipoib, lower_ipoib;
    for (const Json& link : links) {
        const std::string name = text_of(link, "name");
        const std::string kind = text_of(link, "kind");
        if (!flag_of(link, "carrier") || name == "lo") continue;
        if (kind == "card" || kind == "veth") ports.insert(name);
        const bool is_upper = &link == &links.front() || legs.contains(name);
        if (kind == "ipoib") (is_upper ? upper_ipoib : lower_ipoib).insert(name);
    }
    ports.merge(lower_ipoib.empty() ? upper_ipoib : lower_ipoib);
    return ports;
}

/// True if the route to a peer leaves by an interface that is not among the path's links.
bool is_routed_elsewhere(const Json& path) {
    NameSet known{""};
    for (const Json& link : list_of(object_of(path, "local"), "links"))
        known.insert(text_of(link, "name"));
    for (const Json& peer : list_of(path, "peers")) {
        if (!known.contains(text_of(object_of(peer, "way"), "by"))) return true;
    }
    return false;
}

void add_path(Sample& sample, const Json& path) {
    const Json& local = object_of(path, "local");
    const Json& bond = object_of(local, "bond");
    PathWiring wiring{text_of(path, "name"), text_of(path, "kind"), text_of(path, "fate")};
    NameSet legs;
    for (const Json& leg : list_of(bond, "legs")) legs.insert(text_of(leg, "name"));
    wiring.ports = physical_ports(list_of(local, "links"), legs);
    for (const Json& leg : list_of(bond, "legs")) {
        const std::string name = text_of(leg, "name");
        if (flag_of(leg, "in_use")) wiring.active_legs.insert(name);
        if (flag_of(leg, "good")) continue;
        wiring.ports.erase(name);
        sample.defects.insert(name + " is broken (" + text_of(leg, "reason") + ")");
    }
    // The legs of a broadcast bond often lead to different peers.
    wiring.is_bonded = wiring.ports.size() > 1 && std::ranges::includes(legs, wiring.ports) &&
                       text_of(bond, "mode") != "broadcast";
    wiring.fails_over = number_of(bond, "miimon_ms").value_or(0) > 0;
    wiring.is_routed = flag_of(local, "routed");
    wiring.is_opaque = wiring.kind != "disk" && (wiring.ports.empty() || is_routed_elsewhere(path));
    sample.ports.insert(wiring.ports.begin(), wiring.ports.end());
    sample.paths.push_back(wiring);
}

void add_peer(Sample& sample, const Json& peer) {
    const std::string name = text_of(peer, "name");
    const std::string verdict = text_of(peer, "verdict");
    sample.peers.insert(name);
    if (flag_of(peer, "votes")) sample.voters.insert(name);
    sample.fenced_by[name] = text_of(object_of(peer, "condemned"), "switched_by");
    if (verdict == "degraded")
        sample.defects.insert(name + " is degraded");
    else if (verdict != "alive")
        sample.missing.insert(name);
    if (flag_of(peer, "config_differs")) sample.defects.insert(name + " has another configuration");
    for (const Json& path : list_of(peer, "paths")) {
        if (const auto age = age_of(path, "age_ms"))
            sample.beat_ages[{text_of(path, "name"), sample.self, name}] = *age;
    }
}

FlowState flow_state(const std::string& cell, const std::string& reason) {
    if (cell == "fresh") return FlowState::up;
    if (cell == "silent" || cell == "frozen") return FlowState::silent;
    return reason == "link-down" ? FlowState::no_link : FlowState::unsure;
}

void add_view(Sample& sample, const Json& view, const Json& path_names) {
    for (const Json& row : list_of(view, "rows")) {
        const std::string sender = text_of(row, "peer");
        if (sender != sample.self && !sample.peers.contains(sender)) continue;
        for (std::size_t i = 0; i < path_names.size(); ++i) {
            const std::string reason = word_at(list_of(row, "reasons"), i);
            if (reason == "off") continue;
            sample.flows[{word_at(path_names, i), text_of(view, "observer"), sender}] =
                flow_state(word_at(list_of(row, "cells"), i), reason);
        }
    }
}

void add_matrix(Sample& sample, const Json& matrix) {
    NameSet without_view = sample.peers;
    for (const Json& view : list_of(matrix, "views")) {
        if (!flag_of(view, "current")) continue;
        without_view.erase(text_of(view, "observer"));
        add_view(sample, view, list_of(matrix, "paths"));
    }
    sample.missing.merge(without_view);
}

std::string location_of(const std::vector<Flow>& flows) {
    NameSet nodes;
    for (const Flow& flow : flows) nodes.insert({flow.receiver, flow.sender});
    if (nodes.size() == 2) return "between " + name_list(nodes);
    for (const std::string& node : nodes) {
        if (std::ranges::all_of(flows, [&](const Flow& flow) { return flow.touches(node); }))
            return "at " + node;
    }
    return "among " + name_list(nodes);
}

}  // namespace

std::string Sample::flaw() const {
    if (!emergencies.empty()) return name_list(emergencies);
    std::set<Flow> not_up;
    for (const auto& [flow, state] : flows) {
        if (state != FlowState::up) not_up.insert(flow);
    }
    if (!not_up.empty()) return "heartbeats are missing on " + flow_list(not_up);
    return defects.empty() ? "" : name_list(defects);
}

Sample read_sample(const Json& status, const Json& paths) {
    Sample sample{text_of(status, "cluster"), text_of(status, "node")};
    sample.armed = flag_of(status, "armed");
    sample.maintenance = flag_of(status, "maintenance");
    sample.spare_votes = number_of(status, "votes_together").value_or(0) -
                         number_of(status, "votes_needed").value_or(0);
    for (const Json& vm : list_of(status, "vms")) {
        if (text_of(vm, "state") != "stopped") sample.vms.insert(text_of(vm, "name"));
    }
    for (const Json& peer : list_of(status, "peers")) {
        if (text_of(peer, "standing") != "invited") add_peer(sample, peer);
    }
    if (number_of(status, "voters") != std::ssize(sample.voters)) sample.voters.insert(sample.self);
    for (const Json& path : list_of(paths, "paths")) {
        if (!flag_of(path, "off")) add_path(sample, path);
    }
    add_matrix(sample, object_of(status, "matrix"));
    for (const std::string& peer : sample.missing)
        sample.emergencies.insert(peer + " is out of contact");
    if (!flag_of(status, "quorate")) sample.emergencies.insert("this node has no quorum");
    return sample;
}

std::string name_list(const NameSet& names) { return listing({names.begin(), names.end()}); }

std::string flow_list(const std::set<Flow>& flows) {
    std::map<std::string, std::vector<Flow>> by_path;
    for (const Flow& flow : flows) by_path[flow.path].push_back(flow);
    NameSet parts;
    for (const auto& [path, of_path] : by_path) parts.insert(path + " " + location_of(of_path));
    return name_list(parts);
}

}  // namespace inquest::cli::drill
