#include "heartbeat/cli/text/versions.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <map>

namespace inquest::cli {

std::string versions_sentence(const api::Status& status, const std::string& installed) {
    const std::string& running = status.version;
    if (running.empty()) return "";
    std::map<std::string, std::vector<std::string>> nodes{{running, {status.node}}};
    for (const api::Peer& peer : status.peers) nodes[peer.version].push_back(peer.name);
    std::vector<std::string> parts;
    for (auto& [version, names] : nodes) {
        std::sort(names.begin(), names.end());
        if (!version.empty())
            parts.push_back(listing(names) + (names.size() == 1 ? " runs " : " run ") + version);
    }
    std::string text = nodes.size() == 1 ? "Version: " + running + " on all nodes."
                                         : "Versions: " + join(parts, "; ") + ".";
    if (running != installed)
        text += " Here " + running + " runs, " + installed +
                " is installed: run `inquest upgrade --no-install`.";
    return text;
}

std::vector<std::string> other_versions(const api::Status& status) {
    std::vector<std::string> names;
    for (const api::Peer& peer : status.peers) {
        const std::string& version = peer.version;
        if (!version.empty() && version != status.version) names.push_back(peer.name);
    }
    return names;
}

std::vector<std::string> unknown_versions(const api::Status& status) {
    std::vector<std::string> names;
    for (const api::Peer& peer : status.peers) {
        if (peer.version.empty() && peer.standing != api::Standing::invited)
            names.push_back(peer.name);
    }
    return names;
}

std::optional<Error> upgrade_obstacle(const api::Status& status) {
    if (!status.quorate || !status.coordinator) return Error{"the cluster has no quorum"};
    std::int64_t other_votes = 0;
    for (const api::Peer& peer : status.peers) {
        const std::string& name = peer.name;
        if (peer.standing == api::Standing::invited) continue;
        if (peer.maintenance) return Error{name + " is in maintenance mode"};
        if (!is_heard(peer)) return Error{name + " has the verdict " + peer.verdict.text()};
        other_votes += peer.votes ? 1 : 0;
    }
    const bool is_needed = other_votes > 0 && other_votes < status.votes_needed;
    if (!is_needed) return std::nullopt;
    return Error{"the other nodes have no quorum without this one"};
}

std::optional<std::string> lacking_after_restart(const api::Status& before,
                                                 const api::Status& status, const api::Vms& vms) {
    if (!status.coordinator) return "a coordinator";
    if (status.lease_remaining.value_or(Duration::zero()) <= Duration::zero()) return "a lease";
    for (const api::Peer& peer : status.peers) {
        for (const api::Peer& earlier : before.peers) {
            if (earlier.name != peer.name || earlier.verdict != Verdict::alive) continue;
            if (peer.verdict != Verdict::alive)
                return "heartbeats from " + peer.name + " on every path";
            if (peer.version.empty()) return "the version of " + peer.name;
        }
    }
    if (!before.watchdog.open) return std::nullopt;
    if (!status.watchdog.fed) return "the watchdog";
    for (const api::Room& room : vms.rooms) {
        if (room.node != status.node || room.role == Role::witness || vms.vms.empty()) continue;
        if (!room.ready) return "inquest-guardd: " + room.trouble;
        if (!room.enforces) return "the cluster to accept the watchdog";
    }
    return std::nullopt;
}

}  // namespace inquest::cli
