// What people are to be told of, read from inquestd's replies and events.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/incidents/event.hpp"

#include <nlohmann/json.hpp>

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace inquest::notify {

struct Problem {
    std::string key;   ///< the same on each node that sees it: "node:n3"
    std::string node;  ///< while this node is absent, nobody knows whether the problem has ended
    std::string vm;
    bool is_failure = false;    ///< false: a warning
    bool is_notable = false;    ///< worth a message even if it is over before one is sent
    bool is_under_way = false;  ///< Inquest is still acting on it, so a message waits
    Duration grace{};           ///< it is told once it has lasted this long
    std::string what;           ///< for a subject: "n3 failed and is fenced"
    std::string why;
    std::string remedy;
    std::string over;        ///< for a subject: "n3 is back"
    std::string afterwards;  ///< what is left to do then
};

struct Observation {
    std::string cluster;
    std::string node;
    bool has_quorum = false;  ///< false: this node knows of no problem but its own
    std::vector<Problem> problems;
    std::map<std::string, std::string> owners;  ///< by running VM
    std::set<std::string> present;              ///< the nodes that are up, with this one
    std::set<std::string> absent;
    std::set<std::string> in_maintenance;
};

inline std::string node_key(const std::string& node) { return "node:" + node; }

/// The arguments are inquestd's replies of those names. `had_quorum`: at any time in this boot.
/// Throws nlohmann::json::exception where a reply lacks a field.
Observation observe(const nlohmann::json& status, const nlohmann::json& vms,
                    const nlohmann::json& paths, bool had_quorum);

/// A failure that may be over before the next status shows it.
std::optional<Problem> problem_in(const incidents::Event& event);

/// Problems of this node itself.
Problem silent_daemon(const std::string& node);
Problem unclean_boot(const std::string& node);

}  // namespace inquest::notify
