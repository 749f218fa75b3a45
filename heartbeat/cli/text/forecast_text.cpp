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
    std::string_view fault;
    const char* title;
};
constexpr std::array fault_titles{FaultTitle{"power-off", "host off"},
                                  FaultTitle{"panic", "kernel panic"}, FaultTitle{"hang", "hang"},
                                  FaultTitle{"power-and-bmc", "power and BMC gone"}};
constexpr std::array service_titles{
    FaultTitle{"storage-fails", "disk reads fail"}, FaultTitle{"storage-hangs", "disk reads hang"},
    FaultTitle{"uplink-lost", "uplink lost"}, FaultTitle{"guest-hangs", "guest hangs"}};

constexpr std::size_t title_width = 20;

std::string title_of_fault(const std::string& fault) {
    const auto found = std::ranges::find(fault_titles, fault, &FaultTitle::fault);
    return found == fault_titles.end() ? fault : found->title;
}

/// Null where the node's forecast lacks that fault.
const Json* outage_after(const Json& node, std::string_view fault) {
    for (const Json& outage : list_of(node, "faults")) {
        if (text_of(outage, "fault") == fault) return &outage;
    }
    return nullptr;
}

std::string outage_length(const Json& object, const char* field) {
    const std::optional<double> seconds = fraction_of(object, field);
    if (!seconds) return "never";
    const long long tenths = std::llround(*seconds * 10);
    if (tenths >= 100) return std::to_string(std::llround(*seconds)) + " s";
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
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

std::string outage_table(const Screen& screen, const Json& nodes) {
    std::vector<Column> all{{"node", {}}, {"VMs", {}}};
    for (const Json& node : nodes) {
        all[0].cells.push_back(text_of(node, "node"));
        all[1].cells.push_back(text_of(node, "vms"));
    }
    for (const auto& [fault, title] : fault_titles) {
        Column& column = all.emplace_back(Column{title, {}});
        for (const Json& node : nodes) {
            const Json* outage = outage_after(node, fault);
            const std::string length = flag_of(node, "down") ? "down"
                                       : outage == nullptr   ? "?"
                                                             : outage_length(*outage, "seconds");
            column.cells.push_back(length == "never" ? paint(screen, Tone::bad, length) : length);
        }
    }
    return table(screen, all);
}

bool has_one_reason(const Json& node) {
    const Json& outages = list_of(node, "faults");
    return std::ranges::all_of(outages, [&](const Json& outage) {
        return text_of(outage, "why") == text_of(outages.front(), "why");
    });
}

/// One line for each reason of the nodes that have, or have not, one reason for every fault. It
/// names its nodes, unless all have that reason.
std::string reasons_text(const Screen& screen, const Json& nodes, const FaultTitle& row,
                         bool is_for_every_fault) {
    using Group = std::pair<std::string, std::vector<std::string>>;
    std::vector<Group> groups;
    for (const Json& node : nodes) {
        const Json* outage = outage_after(node, row.fault);
        if (outage == nullptr || has_one_reason(node) != is_for_every_fault) continue;
        const std::string why = text_of(*outage, "why");
        auto group = std::ranges::find(groups, why, &Group::first);
        if (group == groups.end()) group = groups.insert(group, {why, {}});
        group->second.push_back(text_of(node, "node"));
    }
    std::string text;
    for (const auto& [why, names] : groups)
        text += paragraph(padded(text.empty() ? row.title : "", title_width),
                          names.size() == nodes.size() ? why : some_nodes(names) + ": " + why,
                          screen.width);
    return text;
}

std::string reasons_text(const Screen& screen, const Json& nodes) {
    std::string text = reasons_text(screen, nodes, {fault_titles[0].fault, "every fault"}, true);
    for (const FaultTitle& row : fault_titles) text += reasons_text(screen, nodes, row, false);
    return text;
}

/// One line for each different outage. Empty if no VM has an action for such a fault.
std::string service_outages_text(const Screen& screen, const Json& nodes) {
    std::string text;
    for (const FaultTitle& row : service_titles) {
        std::map<std::string, std::vector<std::string>> groups;
        for (const Json& node : nodes) {
            for (const Json& outage : list_of(node, "service_faults")) {
                if (text_of(outage, "fault") == row.fault)
                    groups[outage_length(outage, "seconds") + "; " + text_of(outage, "why")]
                        .push_back(text_of(node, "node"));
            }
        }
        for (const auto& [outage, names] : groups)
            text += paragraph(padded(row.title, title_width), some_nodes(names) + ": " + outage,
                              screen.width);
    }
    return text.empty() ? "" : "\nIf a node lives, and its VMs serve nobody:\n" + text;
}

std::string advice_text(const Screen& screen, const Json& reply, std::size_t nodes_up) {
    constexpr std::size_t shown_max = 3;
    std::string text;
    std::size_t number = 0;
    for (const Json& advice : list_of(reply, "advice")) {
        if (++number > shown_max) break;
        std::vector<std::string> nodes;
        for (const Json& node : list_of(advice, "nodes"))
            nodes.push_back(node.is_string() ? clean(node.get<std::string>()) : "?");
        const bool is_for_all = nodes.size() == nodes_up;
        text += paragraph(std::to_string(number) + ". ", text_of(advice, "what"), screen.width);
        text += paragraph("   ",
                          title_of_fault(text_of(advice, "fault")) +
                              (is_for_all ? "" : " on " + some_nodes(nodes)) + ": " +
                              outage_length(advice, "seconds_after") + " instead of " +
                              outage_length(advice, "seconds_before"),
                          screen.width);
    }
    return text.empty() ? "" : "\nWhat would help most:\n" + text;
}

}  // namespace

bool never_fails_over(const Json& reply, const std::string& node) {
    const auto ends = [](const Json& outage) { return fraction_of(outage, "seconds").has_value(); };
    return std::ranges::any_of(list_of(reply, "forecast"), [&](const Json& one) {
        return text_of(one, "node") == node && !flag_of(one, "down") &&
               std::ranges::none_of(list_of(one, "faults"), ends);
    });
}

std::string forecast_text(const Screen& screen, const Json& reply) {
    const Json& nodes = list_of(reply, "forecast");
    if (nodes.empty()) return "";
    Json up = Json::array();
    for (const Json& node : nodes) {
        if (!flag_of(node, "down")) up.push_back(node);
    }
    return "\n" +
           paragraph("", "If a node fails, its VMs are started elsewhere after:", screen.width) +
           outage_table(screen, nodes) + "\n" + reasons_text(screen, up) +
           service_outages_text(screen, up) + advice_text(screen, reply, up.size());
}

}  // namespace inquest::cli
