#include "heartbeat/cli/text/versions.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <map>

namespace inquest::cli {

std::string versions_sentence(const Json& status, const std::string& installed) {
    const std::string running = text_of(status, "version");
    if (running.empty()) return "";
    std::map<std::string, std::vector<std::string>> nodes{{running, {text_of(status, "node")}}};
    for (const Json& peer : list_of(status, "peers"))
        nodes[text_of(peer, "version")].push_back(text_of(peer, "name"));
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

std::vector<std::string> other_versions(const Json& status) {
    std::vector<std::string> names;
    for (const Json& peer : list_of(status, "peers")) {
        const std::string version = text_of(peer, "version");
        if (!version.empty() && version != text_of(status, "version"))
            names.push_back(text_of(peer, "name"));
    }
    return names;
}

std::vector<std::string> unknown_versions(const Json& status) {
    std::vector<std::string> names;
    for (const Json& peer : list_of(status, "peers")) {
        if (text_of(peer, "version").empty() && text_of(peer, "standing") != "invited")
            names.push_back(text_of(peer, "name"));
    }
    return names;
}

std::optional<Error> upgrade_obstacle(const Json& status) {
    if (!flag_of(status, "quorate") || text_of(status, "coordinator").empty())
        return Error{"the cluster has no quorum"};
    std::int64_t other_votes = 0;
    for (const Json& peer : list_of(status, "peers")) {
        const std::string name = text_of(peer, "name");
        const std::string verdict = text_of(peer, "verdict");
        if (text_of(peer, "standing") == "invited") continue;
        if (flag_of(peer, "maintenance")) return Error{name + " is in maintenance mode"};
        if (verdict != "alive" && verdict != "degraded")
            return Error{name + " has the verdict " + verdict};
        other_votes += flag_of(peer, "votes") ? 1 : 0;
    }
    const bool is_needed =
        other_votes > 0 && other_votes < number_of(status, "votes_needed").value_or(0);
    if (!is_needed) return std::nullopt;
    return Error{"the other nodes have no quorum without this one"};
}

std::optional<std::string> lacking_after_restart(const Json& before, const Json& status,
                                                 const Json& vms) {
    if (text_of(status, "coordinator").empty()) return "a coordinator";
    if (number_of(status, "lease_remaining_ms").value_or(0) <= 0) return "a lease";
    for (const Json& peer : list_of(status, "peers")) {
        for (const Json& earlier : list_of(before, "peers")) {
            if (text_of(earlier, "name") != text_of(peer, "name") ||
                text_of(earlier, "verdict") != "alive")
                continue;
            if (text_of(peer, "verdict") != "alive")
                return "heartbeats from " + text_of(peer, "name") + " on every path";
            if (text_of(peer, "version").empty()) return "the version of " + text_of(peer, "name");
        }
    }
    if (!flag_of(object_of(before, "watchdog"), "open")) return std::nullopt;
    if (!flag_of(object_of(status, "watchdog"), "fed")) return "the watchdog";
    for (const Json& room : list_of(vms, "rooms")) {
        if (text_of(room, "node") != text_of(status, "node") ||
            text_of(room, "role") == "witness" || list_of(vms, "vms").empty())
            continue;
        if (!flag_of(room, "ready")) return "inquest-guardd: " + text_of(room, "trouble");
        if (!flag_of(room, "enforces")) return "the cluster to accept the watchdog";
    }
    return std::nullopt;
}

}  // namespace inquest::cli
