#include "heartbeat/cli/text/forecast_text.hpp"

#include "heartbeat/cli/text/table.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <utility>
#include <vector>

namespace inquest::cli {
namespace {

struct FaultTitle {
    api::ForecastFault fault;
    const char* title;
};
constexpr std::array fault_titles{
    FaultTitle{api::ForecastFault::power_off, "host off"},
    FaultTitle{api::ForecastFault::panic, "kernel panic"},
    FaultTitle{api::ForecastFault::hang, "hang"},
    FaultTitle{api::ForecastFault::power_and_bmc, "power and BMC gone"}};
constexpr std::array service_titles{
    FaultTitle{api::ForecastFault::storage_fails, "disk reads fail"},
    FaultTitle{api::ForecastFault::storage_hangs, "disk reads hang"},
    FaultTitle{api::ForecastFault::uplink_lost, "uplink lost"},
    FaultTitle{api::ForecastFault::guest_hangs, "guest hangs"},
    FaultTitle{api::ForecastFault::vm_crashes, "VM crashes"}};

constexpr std::size_t title_width = 20;

/// Null where the node's forecast lacks that fault.
const api::Outage* outage_after(const api::NodeForecast& node, api::ForecastFault fault) {
    for (const api::Outage& outage : node.faults) {
        if (outage.fault == fault) return &outage;
    }
    return nullptr;
}

/// Of many only the first.
std::string some_nodes(std::vector<std::string> names) {
    constexpr std::size_t named_max = 4;
    if (names.size() > named_max) {
        const std::size_t more = names.size() - (named_max - 1);
        names.resize(named_max - 1);
        names.push_back(std::to_string(more) + " more");
    }
    return listing(names);
}

std::string outage_table(const Screen& screen, const std::vector<api::NodeForecast>& nodes) {
    std::vector<Column> all{{"node", {}}, {"VMs", {}}};
    for (const api::NodeForecast& node : nodes) {
        all[0].cells.push_back(node.node);
        all[1].cells.push_back(std::to_string(node.vms));
    }
    for (const auto& [fault, title] : fault_titles) {
        Column& column = all.emplace_back(Column{title, {}});
        for (const api::NodeForecast& node : nodes) {
            const api::Outage* outage = outage_after(node, fault);
            const std::string length = node.down                ? "down"
                                       : outage == nullptr      ? "?"
                                       : outage->seconds == 0.0 ? "no VMs"
                                                                : outage_length(outage->seconds);
            column.cells.push_back(length == "never" ? paint(screen, Tone::bad, length) : length);
        }
    }
    return table(screen, all);
}

bool has_one_reason(const api::NodeForecast& node) {
    const std::vector<api::Outage>& outages = node.faults;
    return std::ranges::all_of(
        outages, [&](const api::Outage& outage) { return outage.why == outages.front().why; });
}

/// One line for each reason of the nodes that have, or have not, one reason for every fault. It
/// names its nodes, unless all have that reason.
std::string reasons_text(const Screen& screen, const std::vector<api::NodeForecast>& nodes,
                         const FaultTitle& row, bool is_for_every_fault) {
    using Group = std::pair<std::string, std::vector<std::string>>;
    std::vector<Group> groups;
    for (const api::NodeForecast& node : nodes) {
        const api::Outage* outage = outage_after(node, row.fault);
        if (outage == nullptr || has_one_reason(node) != is_for_every_fault) continue;
        const std::string& why = outage->why;
        auto group = std::ranges::find(groups, why, &Group::first);
        if (group == groups.end()) group = groups.insert(group, {why, {}});
        group->second.push_back(node.node);
    }
    std::string text;
    for (const auto& [why, names] : groups)
        text += paragraph(padded(text.empty() ? row.title : "", title_width),
                          names.size() == nodes.size() ? why : some_nodes(names) + ": " + why,
                          screen.width);
    return text;
}

std::string reasons_text(const Screen& screen, const std::vector<api::NodeForecast>& nodes) {
    std::string text = reasons_text(screen, nodes, {fault_titles[0].fault, "every fault"}, true);
    for (const FaultTitle& row : fault_titles) text += reasons_text(screen, nodes, row, false);
    return text;
}

/// One line for each different outage. Empty if no VM has an action for such a fault.
std::string service_outages_text(const Screen& screen,
                                 const std::vector<api::NodeForecast>& nodes) {
    std::string text;
    for (const FaultTitle& row : service_titles) {
        std::map<std::string, std::vector<std::string>> groups;
        for (const api::NodeForecast& node : nodes) {
            for (const api::Outage& outage : node.service_faults) {
                if (outage.fault == row.fault)
                    groups[outage_length(outage.seconds) + "; " + outage.why].push_back(node.node);
            }
        }
        for (const auto& [outage, names] : groups)
            text += paragraph(padded(row.title, title_width), some_nodes(names) + ": " + outage,
                              screen.width);
    }
    return text.empty() ? ""
                        : "\nIf a disk, an uplink or a guest fails on a running node:\n" + text;
}

std::string advice_text(const Screen& screen, const api::Vms& reply, std::size_t nodes_up) {
    constexpr std::size_t shown_max = 3;
    std::string text;
    std::size_t number = 0;
    for (const api::Advice& advice : reply.advice) {
        if (++number > shown_max) break;
        const std::vector<std::string>& nodes = advice.nodes;
        const bool is_for_all = nodes.size() == nodes_up;
        text += paragraph(std::to_string(number) + ". ", advice.what, screen.width);
        text += paragraph("   ",
                          title_of_fault(advice.fault) +
                              (is_for_all ? "" : " on " + some_nodes(nodes)) + ": " +
                              outage_length(advice.seconds_after) + " instead of " +
                              outage_length(advice.seconds_before),
                          screen.width);
    }
    return text.empty() ? "" : "\nWhat would help most:\n" + text;
}

}  // namespace

std::string title_of_fault(const api::Word<api::ForecastFault>& fault) {
    const auto found = std::ranges::find_if(
        fault_titles, [&](const FaultTitle& row) { return fault == row.fault; });
    return found == fault_titles.end() ? fault.text() : found->title;
}

std::string outage_length(std::optional<double> seconds) {
    if (!seconds) return "never";
    const long long tenths = std::llround(*seconds * 10);
    if (tenths >= 100) return std::to_string(std::llround(*seconds)) + " s";
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
}

bool never_fails_over(const api::Vms& reply, const std::string& node) {
    const auto ends = [](const api::Outage& outage) { return outage.seconds.has_value(); };
    return std::ranges::any_of(reply.forecast, [&](const api::NodeForecast& one) {
        return one.node == node && !one.down && std::ranges::none_of(one.faults, ends);
    });
}

std::string forecast_text(const Screen& screen, const api::Vms& reply) {
    const std::vector<api::NodeForecast>& nodes = reply.forecast;
    if (nodes.empty()) return "";
    std::vector<api::NodeForecast> up;
    for (const api::NodeForecast& node : nodes) {
        if (!node.down) up.push_back(node);
    }
    return "\n" +
           paragraph("", "If a node fails, its VMs begin to boot elsewhere after:", screen.width) +
           outage_table(screen, nodes) + "\n" + reasons_text(screen, up) +
           service_outages_text(screen, up) + advice_text(screen, reply, up.size());
}

}  // namespace inquest::cli
