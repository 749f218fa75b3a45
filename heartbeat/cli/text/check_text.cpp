#include "heartbeat/cli/text/check_text.hpp"

#include "heartbeat/cli/text/health_text.hpp"
#include "heartbeat/cli/text/nodes_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>

namespace inquest::cli {
namespace {

const char* check_word(CheckState state) {
    constexpr std::array words{"OK", "WARNING", "CRITICAL", "UNKNOWN"};
    return words.at(static_cast<std::size_t>(state));
}

CheckState check_state(api::Severity severity) {
    if (severity == api::Severity::critical) return CheckState::critical;
    return severity == api::Severity::warning ? CheckState::warning : CheckState::ok;
}

bool stays_down(const api::BriefVm& vm) { return vm.down || vm.state == api::VmState::failed; }

template <typename List, typename Counts>
PerformanceValue count_of(const char* label, const List& list, Counts counts) {
    return {label, static_cast<double>(std::ranges::count_if(list, counts)),
            static_cast<double>(list.size())};
}

PerformanceValue count_unfenceable(const api::Status& status, const api::Health& list) {
    const std::vector<api::Item> items = flat_items(list, {"node-unfenceable"});
    return count_of("unfenceable", status.fenceable, [&](const api::Fenceable& one) {
        return one.state == FenceReadiness::unfenceable ||
               std::ranges::count(items, one.node, &api::Item::subject) > 0;
    });
}

std::vector<std::string> worst_problems(const api::Health& list) {
    constexpr std::size_t named_max = 3;
    std::vector<std::string> named;
    for (const api::Item& item : list.findings) {
        if (named.size() < named_max) named.push_back(health::summary_of(item));
    }
    if (list.findings.size() > named_max)
        named.push_back(fmt::format("{} more", list.findings.size() - named_max));
    if (!list.muted.empty()) named.push_back(fmt::format("{} muted", list.muted.size()));
    return named;
}

}  // namespace

CheckResult check_result(const api::Status& status, const health::Assessment& assessment) {
    if (status.node.empty()) return {CheckState::unknown, "invalid reply from inquestd"};
    const NodeCount nodes = count_nodes(status);
    const PerformanceValue running =
        count_of("vms_running", status.vms,
                 [](const api::BriefVm& vm) { return vm.state == api::VmState::running; });
    std::vector<std::string> clauses = worst_problems(assessment.list);
    clauses.push_back(fmt::format("{}/{} nodes up", nodes.up, nodes.all));
    if (!status.vms.empty())
        clauses.push_back(fmt::format("{}/{} VMs running", running.value, status.vms.size()));
    clauses.emplace_back(status.armed ? "armed" : "not armed");
    const std::chrono::duration<double> lease = status.lease_remaining.value_or(Duration::zero());
    // Graphing tools need the same labels in the same order each time.
    return {
        check_state(assessment.check),
        join(clauses, ", "),
        {{"nodes_up", static_cast<double>(nodes.up), static_cast<double>(nodes.all)},
         {"votes", static_cast<double>(status.votes_together), static_cast<double>(status.voters)},
         running,
         count_of("vms_down", status.vms, stays_down),
         {"network_faults", static_cast<double>(status.matrix.faults.size())},
         count_unfenceable(status, assessment.list),
         {"lease", lease.count(), {}, "s"}}};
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
