#include "heartbeat/cli/drill/sample.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <iterator>

namespace inquest::cli::drill {
namespace {

template <typename Enum>
api::Word<Enum> word_at(const std::vector<api::Word<Enum>>& list, std::size_t index) {
    return index < list.size() ? list[index] : api::Word<Enum>();
}

/// The interfaces at which a cable ends. An IPoIB child has the kind of its parent, so the path's
/// own interface and the `legs` of its bond count only if no other IPoIB interface is below them.
NameSet physical_ports(const std::vector<api::Link>& links, const NameSet& legs) {
    NameSet ports, upper_ipoib, lower_ipoib;
    for (const api::Link& link : links) {
        const std::string& name = link.name;
        const std::string& kind = link.kind;
        if (!link.carrier || name == "lo") continue;
        if (kind == "card" || kind == "veth") ports.insert(name);
        const bool is_upper = &link == &links.front() || legs.contains(name);
        if (kind == "ipoib") (is_upper ? upper_ipoib : lower_ipoib).insert(name);
    }
    ports.merge(lower_ipoib.empty() ? upper_ipoib : lower_ipoib);
    return ports;
}

/// True if the route to a peer leaves by an interface that is not among the path's links.
bool is_routed_elsewhere(const api::Path& path) {
    NameSet known{""};
    for (const api::Link& link : path.local.links) known.insert(link.name);
    for (const api::PathPeer& peer : path.peers) {
        if (peer.way && !known.contains(peer.way->by)) return true;
    }
    return false;
}

void add_path(Sample& sample, const api::Path& path) {
    const api::LocalEnd& local = path.local;
    const api::Bond bond = local.bond.value_or(api::Bond{});
    PathWiring wiring{path.name, path.kind, path.fate};
    NameSet legs;
    for (const api::BondLeg& leg : bond.legs) legs.insert(leg.name);
    wiring.ports = physical_ports(local.links, legs);
    for (const api::BondLeg& leg : bond.legs) {
        const std::string& name = leg.name;
        if (leg.in_use) wiring.active_legs.insert(name);
        if (leg.good) continue;
        wiring.ports.erase(name);
        sample.defects.insert(name + " is broken (" + leg.reason + ")");
    }
    // The legs of a broadcast bond often lead to different peers.
    wiring.is_bonded = wiring.ports.size() > 1 && std::ranges::includes(legs, wiring.ports) &&
                       bond.mode != "broadcast";
    wiring.fails_over = bond.miimon > Duration::zero();
    wiring.is_routed = local.routed;
    wiring.is_opaque =
        wiring.kind != PathKind::disk && (wiring.ports.empty() || is_routed_elsewhere(path));
    sample.ports.insert(wiring.ports.begin(), wiring.ports.end());
    sample.paths.push_back(wiring);
}

void add_peer(Sample& sample, const api::Peer& peer) {
    const std::string& name = peer.name;
    sample.peers.insert(name);
    if (peer.votes) sample.voters.insert(name);
    sample.fenced_by[name] = peer.condemned ? peer.condemned->switched_by : "";
    if (peer.verdict == Verdict::degraded) sample.defects.insert(name + " is degraded");
    if (!is_heard(peer)) sample.missing.insert(name);
    if (peer.config_differs) sample.defects.insert(name + " has another configuration");
    for (const api::PeerPath& path : peer.paths) {
        if (path.age) sample.beat_ages[{path.name, sample.self, name}] = *path.age;
    }
}

FlowState flow_state(const api::Word<PathState>& cell, const api::Word<BlindReason>& reason) {
    if (cell == PathState::fresh) return FlowState::up;
    if (cell == PathState::silent || cell == PathState::frozen) return FlowState::silent;
    return reason == BlindReason::link_down ? FlowState::no_link : FlowState::unsure;
}

void add_view(Sample& sample, const api::MatrixView& view,
              const std::vector<std::string>& path_names) {
    for (const api::MatrixRow& row : view.rows) {
        const std::string& sender = row.peer;
        if (sender != sample.self && !sample.peers.contains(sender)) continue;
        for (std::size_t i = 0; i < path_names.size(); ++i) {
            const auto reason = word_at(row.reasons, i);
            if (reason == BlindReason::off) continue;
            sample.flows[{path_names[i], view.observer, sender}] =
                flow_state(word_at(row.cells, i), reason);
        }
    }
}

void add_matrix(Sample& sample, const api::PathMatrix& matrix) {
    NameSet without_view = sample.peers;
    for (const api::MatrixView& view : matrix.views) {
        if (!view.current) continue;
        without_view.erase(view.observer);
        add_view(sample, view, matrix.paths);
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

Sample read_sample(const api::Status& status, const api::Paths& paths) {
    Sample sample{status.cluster, status.node};
    sample.armed = status.armed;
    sample.maintenance = status.maintenance;
    sample.spare_votes = status.votes_together - status.votes_needed;
    for (const api::BriefVm& vm : status.vms) {
        if (vm.state != api::VmState::stopped) sample.vms.insert(vm.name);
    }
    for (const api::Peer& peer : status.peers) {
        if (peer.standing != api::Standing::invited) add_peer(sample, peer);
    }
    if (status.voters != std::ssize(sample.voters)) sample.voters.insert(sample.self);
    for (const api::Path& path : paths.paths) {
        if (!path.off) add_path(sample, path);
    }
    add_matrix(sample, status.matrix);
    for (const std::string& peer : sample.missing)
        sample.emergencies.insert(peer + " is out of contact");
    if (!status.quorate) sample.emergencies.insert("this node has no quorum");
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
