// What people are to be told of, made of the list of findings and of inquestd's events.
#pragma once

#include "heartbeat/api/findings.hpp"
#include "heartbeat/api/status.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/incidents/event.hpp"

#include <cstdint>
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
    bool is_urgent = false;     ///< VMs stay down for long, so its message waits for nothing
    Duration grace{};           ///< it is told once it has lasted this long
    std::string what;           ///< for a subject: "n3 failed and is fenced"
    std::string why;
    std::string remedy;
    std::string over;           ///< for a subject: "n3 is back"
    std::string afterwards;     ///< what is left to do then
    std::string impact{};       ///< sentences on its VMs
    bool is_listed = true;      ///< false: it is muted, mere advice, or the effect of another one
    bool needs_arming = false;  ///< a disarmed cluster cannot tell whether it has ended
    bool awaits_order = false;  ///< its VM waits for its turn to start
};

struct Observation {
    std::string cluster;
    std::string node;
    bool has_quorum = false;  ///< false: this node knows of no problem but its own
    std::vector<Problem> problems;
    std::map<std::string, std::string> owners;  ///< by running VM
    std::set<std::string> present;              ///< the nodes that are up, with this one
    std::set<std::string> absent;
    std::map<std::string, std::string> labels;  ///< "101 (web)", by VM
    bool is_armed = true;
};

inline constexpr const char* power_cut_key = "power-cut:";
/// This node has halted its VMs. The end of its lack of a quorum tells the end of that too.
inline constexpr const char* halt_key = "halt:";

inline std::string node_key(const std::string& node) { return "node:" + node; }

/// `had_quorum`: at any time in this boot.
Observation observe(const api::Status& status, const api::Health& list, bool had_quorum);

/// The VM as people know it.
std::string label_in(const Observation& seen, const std::string& vm);

/// A failure that may be over before the next status shows it.
std::optional<Problem> problem_in(const incidents::Event& event, const Observation& seen);

/// Problems of this node itself.
Problem silent_daemon(const std::string& node);
Problem unclean_boot(const std::string& node);
/// It has booted without a shutdown, and no other host has kept running.
Problem power_cut(const std::string& node);

/// The incarnations of the other hosts that this node hears, by name.
using Boots = std::map<std::string, std::uint64_t>;
Boots boots_of(const api::Status& status);
bool have_all_rebooted(const Boots& before, const Boots& now);

}  // namespace inquest::notify
