#include "heartbeat/health/network_parts.hpp"

#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/code.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <set>
#include <string>

namespace inquest::health {
namespace {

std::vector<std::string> ports_below(const api::LocalEnd& local) {
    std::vector<std::string> ports;
    if (local.bond) {
        for (const api::BondLeg& leg : local.bond->legs) ports.push_back(leg.name);
    } else if (local.hca) {
        ports.push_back(fmt::format("{}/{}", local.hca->device, local.hca->port));
    } else {
        for (const api::Link& link : local.links) {
            if (link.kind == "card") ports.push_back(link.name);
        }
    }
    if (ports.empty() && !local.interface.empty()) ports.push_back(local.interface);
    return ports;
}

/// The subject may list several paths. Their fault lies in the ports that they share.
std::set<std::string> suspect_ports(const Finding& finding, const std::vector<api::PathEnd>& ends) {
    if (has_code(finding, "leg-down")) return {finding.subject};
    const std::string paths = "," + finding.subject + ",";
    std::set<std::string> ports;
    for (const api::PathEnd& end : ends) {
        if (paths.find("," + end.path + ",") == std::string::npos) continue;
        if (ports.empty()) ports.insert(end.ports.begin(), end.ports.end());
        std::erase_if(ports, [&](const std::string& port) {
            return std::ranges::count(end.ports, port) == 0;
        });
    }
    return ports;
}

/// Empty if the VM's node blames none of its ports for the lost link.
std::set<std::string> ports_of_lost_uplink(const Replies& replies, const Finding& finding) {
    const auto vm = std::ranges::find(replies.vms.vms, finding.subject, &api::Vm::name);
    if (vm == replies.vms.vms.end()) return {};
    const std::vector<api::HostReport>& peers = replies.findings.peers;
    const auto peer = std::ranges::find(peers, finding.node, &api::HostReport::node);
    if (peer == peers.end() && finding.node != replies.status.node) return {};
    for (const api::LostUplink& lost :
         peer == peers.end() ? replies.findings.lost_uplinks : peer->lost_uplinks) {
        const auto names_it = [&](const api::VmFinding& one) {
            return one.kind == "no-uplink" && one.subject == lost.link;
        };
        if (std::ranges::any_of(vm->findings, names_it))
            return {lost.ports.begin(), lost.ports.end()};
    }
    return {};
}

/// "port eth0 of n2", or only the node if it has not reported its ports.
std::string ports_phrase(const std::string& node, const NetworkPart& place) {
    const auto ports = place.ports.find(node);
    if (ports == place.ports.end()) return node;
    const std::vector<std::string> names(ports->second.begin(), ports->second.end());
    return fmt::format("port{} {} of {}", names.size() == 1 ? "" : "s", listing(names), node);
}

/// These ports are the legs of a bond, and each has a path of its own without a finding.
bool are_sound_legs(const std::set<std::string>& ports, const std::vector<api::PathEnd>& ends,
                    const std::vector<Dated>& all) {
    std::set<std::string> sound;
    for (const api::PathEnd& end : ends) {
        const auto is_about_it = [&](const Dated& one) { return one.finding.subject == end.path; };
        if (end.ports.size() == 1 && std::ranges::none_of(all, is_about_it))
            sound.insert(end.ports.front());
    }
    return ports.size() > 1 && std::ranges::includes(sound, ports);
}

/// The two running nodes between which the path is cut, if it is cut nowhere else. Where no
/// others hear each other, that may be a dead switch, unless the path is a mesh.
std::set<std::string> ends_of_only_cut(const api::Status& status, const api::Path& path) {
    const std::vector<std::string>& paths = status.matrix.paths;
    const auto index =
        static_cast<std::size_t>(std::ranges::find(paths, path.name) - paths.begin());
    std::set<std::string> ends;
    bool is_one_link = path.local.routed;
    for (const api::MatrixView& view : status.matrix.views) {
        for (const api::MatrixRow& row : view.rows) {
            const api::Peer* peer = find_peer(status, row.peer);
            if (!view.current || index >= row.cells.size() || (peer != nullptr && !is_up(*peer)))
                continue;
            if (row.cells[index] == PathState::silent) ends.insert({view.observer, row.peer});
            is_one_link = is_one_link || row.cells[index] == PathState::fresh;
        }
    }
    return is_one_link && ends.size() == 2 ? ends : std::set<std::string>();
}

void word_part(Finding& finding, const NetworkPart& place, bool is_mesh) {
    const bool is_down = has_code(finding, "path-down");
    std::string suspects;
    if (place.has_sound_legs) {
        if (!finding.node.empty()) finding.what += " for " + finding.node;
        suspects = "the trunk between the switches, and the VLAN and firewalls of " +
                   finding.subject + " (the bond's legs work)";
    } else if (place.suspects.size() == 2) {
        const std::string& one = *place.suspects.begin();
        const std::string& other = *place.suspects.rbegin();
        finding.what += fmt::format(" between {} and {}", one, other);
        suspects = fmt::format("{} and {}, their cables, and any switch between them",
                               ports_phrase(one, place), ports_phrase(other, place));
        if (is_mesh)
            suspects = fmt::format("the cable between {} and {}, and its ports", one, other);
    } else if (finding.node.empty()) {
        const std::string fate = place.fate.empty() ? "" : " (" + place.fate + ")";
        // The cause of a path that is down for all names its failure domain already.
        if (!is_down) finding.what += fate;
        suspects = fmt::format("the switch of {}{} and its cables", finding.subject, fate);
        if (is_mesh) suspects = "the cables of " + finding.subject;
    } else {
        const std::string ports = ports_phrase(finding.node, place);
        finding.what += (is_down ? " for " : " at ") + ports;
        suspects = place.ports.empty() ? "the cable, card and switch port of " + ports
                                       : ports + ", its cable and its switch port";
    }
    finding.remedy = "Check " + suspects;
    if (has_code(finding, "path-mtu"))
        finding.remedy +=
            ": the switch must pass the MTU of the nodes. Until then storage and "
            "migrations can hang on this path.";
    else if (has_code(finding, "path-flapping"))
        finding.remedy += ". The item ends when the link has been steady for a while.";
    else
        finding.remedy += is_down ? "; `inquest status --matrix` shows who hears whom." : ".";
}

std::string part_name(const Finding& finding, const NetworkPart& place, bool is_mesh) {
    const std::string& path = finding.subject;
    if (has_code(finding, "path-mtu")) return "";
    if (has_code(finding, "leg-down"))
        return "the bond leg " + path + " of " +
               (finding.node.empty() ? "several nodes" : finding.node);
    if (place.has_sound_legs) return path + " between the switches";
    if (place.suspects.size() == 2)
        return path + " between " + listing({place.suspects.begin(), place.suspects.end()});
    if (path == finding.node || (is_mesh && finding.node.empty())) return path;
    if (!finding.node.empty()) return path + " at " + ports_phrase(finding.node, place);
    return "the switch of " + path + (place.fate.empty() ? "" : " (" + place.fate + ")");
}

void mention_detour(Finding& finding, const std::vector<Dated>& all) {
    if (!has_code(finding, "path-down")) return;
    for (const Dated& one : all) {
        if (has_code(one.finding, "path-detoured") && one.finding.subject == finding.subject)
            finding.what += ", and " + one.finding.what;
    }
}

bool is_of_network_part(const Finding& finding) {
    return has_code(finding, "path-down") || has_code(finding, "path-unreliable") ||
           has_code(finding, "path-flapping") || has_code(finding, "path-mtu") ||
           has_code(finding, "leg-down");
}

}  // namespace

std::vector<api::PathEnd> path_ends(const api::Paths& paths) {
    std::vector<api::PathEnd> ends;
    for (const api::Path& path : paths.paths) {
        if (!path.off && path.kind != PathKind::disk && !path.local.address.empty())
            ends.push_back({path.name, ports_below(path.local)});
    }
    return ends;
}

void name_network_parts(const Replies& replies, std::vector<Dated>& all) {
    const std::vector<api::PathEnd> own = path_ends(replies.paths);
    std::map<std::string, const std::vector<api::PathEnd>*> by_node{{replies.status.node, &own}};
    for (const api::HostReport& report : replies.findings.peers)
        by_node[report.node] = &report.ends;
    for (Dated& one : all) {
        Finding& finding = one.finding;
        if (has_code(finding, "vm-no-uplink") && by_node.contains(finding.node))
            one.place.ports[finding.node] = ports_of_lost_uplink(replies, finding);
        if (!is_of_network_part(finding)) continue;
        const api::Path* path = find_path(replies.paths, finding.subject);
        if (has_code(finding, "path-down") && path != nullptr && finding.node.empty())
            one.place.suspects = ends_of_only_cut(replies.status, *path);
        for (const auto& [node, ends] : by_node) {
            if (!finding.node.empty() && finding.node != node) continue;
            if (!one.place.suspects.empty() && !one.place.suspects.contains(node)) continue;
            auto ports = suspect_ports(finding, *ends);
            if (are_sound_legs(ports, *ends, all)) one.place.has_sound_legs = true;
            if (!ports.empty()) one.place.ports[node] = std::move(ports);
        }
        if (path != nullptr && finding.node.empty() && one.place.suspects.empty())
            one.place.fate = path->fate;
        const bool is_mesh = path != nullptr && path->local.routed;
        if (finding.remedy.empty()) word_part(finding, one.place, is_mesh);
        one.place.name = part_name(finding, one.place, is_mesh);
        mention_detour(finding, all);
        if (has_code(finding, "path-down") && is_mesh)
            finding.remedy += " Also check `ip route` and the routing daemon.";
    }
}

void drop_gaps_of_lossy_paths(std::vector<Dated>& all, Wall now) {
    constexpr std::chrono::seconds gap_max{5};
    std::set<std::string> unreliable;
    for (const Dated& one : all) {
        if (has_code(one.finding, "path-unreliable")) unreliable.insert(one.finding.subject);
    }
    std::erase_if(all, [&](const Dated& one) {
        return has_code(one.finding, "path-down") && unreliable.contains(one.finding.subject) &&
               now - one.since < gap_max;
    });
}

}  // namespace inquest::health
