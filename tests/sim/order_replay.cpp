// `inquest-sim replay`: an incident again, and what other timings had made of it.
#include "heartbeat/config/duration.hpp"
#include "heartbeat/config/suggestion.hpp"
#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/core/settings/event_facts.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "tests/sim/judges/run.hpp"
#include "tests/sim/orders.hpp"
#include "tests/sim/story/load.hpp"
#include "tests/sim/story/scenario_reader.hpp"
#include "tests/sim/story/timing_words.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <cstdio>
#include <map>
#include <optional>

namespace inquest::sim {
namespace {

/// What `inquest incident export` has written.
struct Exported {
    std::string headline;
    std::string cluster;
    std::string timeline;
    std::vector<std::string> nodes;  ///< some may have been removed before the export
    bool rests_on_vms = false;       ///< a condemnation had a cause that only owners of VMs meet
};

void complain(const std::string& file, const std::string& what, const std::string& remedy) {
    fmt::print(stderr, "inquest-sim: {}: {}: {}\n", file, what, remedy);
}

std::optional<Exported> read_exported(const std::string& file) {
    const config::Text text = read_text(file);
    if (!text) {
        fmt::print(stderr, "inquest-sim: {}\n", to_string(text.error()));
        return std::nullopt;
    }
    try {
        const auto json = nlohmann::json::parse(*text);
        if (json.at("inquest-incident") == 1)
            return Exported{
                json.at("incident").at("headline"), json.at("cluster.toml"), json.at("timeline"),
                json.at("incident").value("nodes", std::vector<std::string>()),
                text->find("its fence devices see it off") != std::string::npos ||
                    text->find("its fence devices report it off") != std::string::npos ||
                    text->find("was granted no lease") != std::string::npos};
    } catch (const nlohmann::json::exception&) {
    }
    complain(file, "is no incident of this version", "write one with `inquest incident export`");
    return std::nullopt;
}

std::optional<Scenario> scenario_of(const Exported& exported, const std::string& file) {
    auto scenario = read_scenario(exported.cluster, exported.timeline, exported.nodes);
    if (scenario) return std::move(*scenario);
    for (config::Complaint& complaint : scenario.error()) {
        if (complaint.severity != config::Severity::error) continue;
        complaint.file = file + ": " + complaint.file;
        fmt::print(stderr, "inquest-sim: {}\n", to_string(complaint));
    }
    return std::nullopt;
}

/// False: one of them is no timing, or they do not fit together; it has been said.
bool set_timings(ClusterConfig& cluster, const std::vector<std::string>& timings) {
    for (const std::string& written : timings) {
        const std::size_t equals = written.find('=');
        const std::string key = written.substr(0, equals);
        Duration* const timing = timing_of(cluster.timing, key);
        const auto length = config::parse_duration(
            equals == std::string::npos ? "" : std::string_view(written).substr(equals + 1));
        if (timing == nullptr) {
            complain("--set", "\"" + key + "\" is no timing",
                     config::suggestion(key, timing_words()));
            return false;
        }
        if (!length) {
            complain("--set", length.error(), "write it as in path_limit=1s");
            return false;
        }
        *timing = *length;
    }
    for (const Problem& problem : problems(cluster)) {
        if (problem.severity != Problem::Severity::error) continue;
        complain("--set", problem.what, problem.remedy);
        return false;
    }
    return true;
}

/// The first time that something was said of each node, counted from the first fault.
std::string fates(const Scenario& scenario, const Outcome& outcome) {
    const Moment fault = dawn + scenario.events.front().when;
    std::map<std::string, std::map<std::string, Duration>> first;
    const auto note = [&](const std::string& node, const std::string& what, Moment when) {
        first[node].try_emplace(what, when - fault);
    };
    for (const Told& told : outcome.told) {
        const Transition& transition = told.transition;
        if (told.when < fault) continue;
        if (transition.kind == Transition::Kind::verdict && transition.to == word(Verdict::lost))
            note(transition.peer, "lost", told.when);
        if (fact(transition.facts, "entry") == word(EntryFact::condemned))
            note(std::string(fact(transition.facts, "node")), "condemned", told.when);
    }
    if (first.empty()) return "  nobody was lost, and nobody condemned\n";
    std::string text;
    for (const auto& [node, said] : first) {
        std::map<Duration, std::string> in_order;
        for (const auto& [what, when] : said) in_order.emplace(when, what);
        std::string line;
        for (const auto& [when, what] : in_order)
            line +=
                fmt::format("{}{} after {}", line.empty() ? "" : ", ", what, format_duration(when));
        text += fmt::format("  {} was {}\n", node, line);
    }
    return text;
}

}  // namespace

int replay_incident(const ReplayOrder& order) {
    const auto exported = read_exported(order.file);
    if (!exported) return exit_usage;
    auto scenario = scenario_of(*exported, order.file);
    if (!scenario) return exit_usage;
    fmt::print("{}\n", exported->headline);
    if (exported->rests_on_vms)
        fmt::print(
            "A fence device or a missing lease decided then. The replay has no VMs, and judges "
            "silence alone.\n");
    fmt::print("\nplayed again, with the timings of then:\n");
    Outcome outcome = run(*scenario, Authentication::sampled);
    fmt::print("{}", fates(*scenario, outcome));
    if (!order.timings.empty()) {
        if (!set_timings(scenario->cluster, order.timings)) return exit_usage;
        fmt::print("\nwith {}:\n", fmt::join(order.timings, ", "));
        outcome = run(*scenario, Authentication::sampled);
        fmt::print("{}", fates(*scenario, outcome));
    }
    if (order.log) fmt::print("\n{}", outcome.log);
    return exit_held;
}

}  // namespace inquest::sim
