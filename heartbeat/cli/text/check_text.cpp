#include "heartbeat/cli/text/check_text.hpp"

#include "heartbeat/cli/text/health_text.hpp"
#include "heartbeat/cli/text/status_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <map>

namespace inquest::cli {
namespace {

using CheckProblems = std::multimap<CheckState, std::string, std::greater<>>;

const char* check_word(CheckState state) {
    constexpr std::array words{"OK", "WARNING", "CRITICAL", "UNKNOWN"};
    return words.at(static_cast<std::size_t>(state));
}

void add_own_problems(const Json& status, CheckProblems& problems) {
    const auto add = [&](CheckState state, const char* what) {
        problems.emplace(state, text_of(status, "node") + " " + what);
    };
    const bool has_ledger = flag_of(status, "ledger");
    if (flag_of(status, "removed"))
        return add(CheckState::critical, "was removed from the cluster");
    if (flag_of(status, "isolated"))
        add(CheckState::critical, "is isolated");
    else if (!flag_of(status, "quorate"))
        add(CheckState::critical, "has no quorum");
    else if (!object_of(status, "condemned").empty())
        add(CheckState::critical, "is condemned");
    else if (has_ledger && number_of(status, "lease_remaining_ms").value_or(0) <= 0)
        add(CheckState::critical, "has no lease");
    else if (has_ledger && text_of(status, "coordinator").empty())
        add(CheckState::warning, "has no coordinator");

    const Json& watchdog = object_of(status, "watchdog");
    if ((flag_of(watchdog, "open") && !flag_of(watchdog, "fed")) ||
        !text_of(watchdog, "feed_error").empty())
        add(CheckState::critical, "does not feed its watchdog");
    if (!text_of(watchdog, "trouble").empty()) add(CheckState::warning, "has no watchdog");
    if (!text_of(watchdog, "holder_error").empty())
        add(CheckState::warning, "has no holder for its watchdog");
    if (!text_of(status, "cannot_testify").empty())
        add(CheckState::warning, "is too busy to monitor its peers");
    if (const std::string error = text_of(status, "trouble"); !error.empty())
        problems.emplace(CheckState::warning, error);
    for (const Json& fault : list_of(status, "machine_faults"))
        problems.emplace(CheckState::warning, text_of(fault, "what"));
}

bool stays_down(const Json& vm) {
    return age_of(vm, "down_ms") || text_of(vm, "state") == "failed";
}

void add_vm_problems(const Json& status, CheckProblems& problems) {
    for (const Json& vm : list_of(status, "vms")) {
        const std::string name = "VM " + text_of(vm, "name");
        if (stays_down(vm))
            problems.emplace(CheckState::critical, name + " is down");
        else if (!is_at_ease(vm))
            problems.emplace(CheckState::warning, name + " is " + text_of(vm, "state"));
    }
    if (!flag_of(status, "armed") && !list_of(status, "vms").empty())
        problems.emplace(CheckState::warning, "guarded VMs would not fail over");
}

void add_peer_problems(const Json& status, CheckProblems& problems) {
    for (const Json& peer : list_of(status, "peers")) {
        const std::string verdict = text_of(peer, "verdict");
        if (verdict == "alive" || verdict == "left" || is_invited(peer)) continue;
        if (verdict == "degraded" && own_reason(status, peer).empty()) continue;
        const bool is_unfenced = verdict == "lost" || verdict == "hung" || verdict == "held";
        problems.emplace(is_unfenced && !flag_of(peer, "maintenance") ? CheckState::critical
                                                                      : CheckState::warning,
                         text_of(peer, "name") + " is " + verdict);
    }
    for (const std::string& fault : network_faults(status))
        problems.emplace(CheckState::warning, fault);
    for (const Json& path : list_of(status, "path_warnings"))
        problems.emplace(CheckState::warning, text_of(path, "what"));
    for (const Json& node : list_of(status, "fenceable")) {
        const std::string state = text_of(node, "state"), name = text_of(node, "node");
        if (state == "unfenceable")
            problems.emplace(CheckState::warning, name + " cannot be fenced");
        if (state == "later-level")
            problems.emplace(CheckState::warning,
                             "the first fence level of " + name + " would fail");
    }
}

PerformanceValue count_of(const char* label, const Json& list, bool (*counts)(const Json&)) {
    return {label, static_cast<double>(std::count_if(list.begin(), list.end(), counts)),
            static_cast<double>(list.size())};
}

PerformanceValue count_nodes(const Json& status) {
    Json nodes = Json::array();
    nodes.push_back({{"verdict", "alive"}});
    for (const Json& peer : list_of(status, "peers")) {
        if (!is_invited(peer)) nodes.push_back(peer);
    }
    return count_of("nodes_up", nodes, is_up);
}

std::vector<std::string> worst_problems(const CheckProblems& problems) {
    constexpr std::size_t named_max = 3;
    std::vector<std::string> named;
    for (const auto& problem : problems) {
        if (named.size() < named_max) named.push_back(problem.second);
    }
    if (problems.size() > named_max)
        named.push_back(fmt::format("{} more", problems.size() - named_max));
    return named;
}

}  // namespace

CheckResult judge_status(const Json& status) {
    if (text_of(status, "node").empty())
        return {CheckState::unknown, "invalid reply from inquestd"};
    CheckProblems problems;
    add_own_problems(status, problems);
    add_vm_problems(status, problems);
    add_peer_problems(status, problems);
    if (problems.empty() && status_exit(status) != wire::Exit::healthy)
        problems.emplace(CheckState::warning, "the cluster is degraded");

    const Json& vms = list_of(status, "vms");
    const PerformanceValue nodes = count_nodes(status);
    const PerformanceValue running = count_of(
        "vms_running", vms, [](const Json& vm) { return text_of(vm, "state") == "running"; });
    std::vector<std::string> clauses = worst_problems(problems);
    clauses.push_back(fmt::format("{}/{} nodes up", nodes.value, nodes.maximum.value_or(0)));
    if (!vms.empty())
        clauses.push_back(fmt::format("{}/{} VMs running", running.value, vms.size()));
    clauses.emplace_back(flag_of(status, "armed") ? "armed" : "not armed");
    // Graphing tools need the same labels in the same order each time.
    return {problems.empty() ? CheckState::ok : problems.begin()->first,
            join(clauses, ", "),
            {nodes,
             {"votes", fraction_of(status, "votes_together").value_or(0),
              fraction_of(status, "voters")},
             running,
             count_of("vms_down", vms, stays_down),
             {"network_faults", static_cast<double>(network_faults(status).size())},
             count_of("unfenceable", list_of(status, "fenceable"),
                      [](const Json& node) { return text_of(node, "state") == "unfenceable"; }),
             {"lease", fraction_of(status, "lease_remaining_ms").value_or(0) / 1000, {}, "s"}}};
}

std::string check_line(const CheckResult& result) {
    std::string text =
        fmt::format("INQUEST {} - {}", check_word(result.state), clean(result.summary));
    // A bar in a VM's name would begin the performance data.
    std::ranges::replace(text, '|', '/');
    if (!result.performance.empty()) text += " |";
    for (const PerformanceValue& one : result.performance) {
        text += fmt::format(" {}={}{};;;0", one.label, one.value, one.unit);
        if (one.maximum) text += fmt::format(";{}", *one.maximum);
    }
    return text + "\n";
}

Json check_json(const CheckResult& result) {
    Json performance = Json::object();
    for (const PerformanceValue& one : result.performance) performance[one.label] = one.value;
    return {{"state", check_word(result.state)},
            {"code", static_cast<int>(result.state)},
            {"summary", result.summary},
            {"performance", performance}};
}

}  // namespace inquest::cli
