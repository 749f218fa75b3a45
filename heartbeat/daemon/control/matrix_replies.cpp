#include "heartbeat/daemon/control/matrix_replies.hpp"

#include "heartbeat/daemon/host/json_text.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

namespace inquest::daemon {
namespace {

using nlohmann::ordered_json;

std::string row(const RowReport& report) {
    JsonText cells = JsonText::array();
    JsonText reasons = JsonText::array();
    for (const PathStatus& cell : report.cells) {
        cells.push(fmt::format("\"{}\"", word(cell.state)));
        reasons.push(
            fmt::format("\"{}\"", cell.reason == BlindReason::none ? "" : word(cell.reason)));
    }
    return JsonText::object()
        .add("peer", report.peer)
        .add("age_ms", ms(report.age))
        .add("relayed", report.relayed)
        .add_text("cells", cells.text())
        .add_text("reasons", reasons.text())
        .text();
}

std::string view(const ViewReport& report) {
    JsonText rows = JsonText::array();
    for (const RowReport& one : report.rows) rows.push(row(one));
    return JsonText::object()
        .add("observer", report.observer)
        .add("current", report.current)
        .add("stalled", report.stalled)
        .add("relayed", !report.via.empty())
        .add("via", report.via)
        .add("age_ms", ms(report.age))
        .add_text("rows", rows.text())
        .text();
}

}  // namespace

std::string matrix_of_status(const NodeReport& report, const ClusterConfig& cluster) {
    ordered_json members = ordered_json::array();
    ordered_json paths = ordered_json::array();
    JsonText views = JsonText::array();
    for (const MemberConfig& member : cluster.members) members.push_back(member.name);
    for (const PathConfig& path : cluster.paths) paths.push_back(path.name);
    for (const ViewReport& entry : report.views) views.push(view(entry));
    return JsonText::object()
        .add("members", members)
        .add("paths", paths)
        .add("faults", report.faults)
        .add_text("views", views.text())
        .text();
}

}  // namespace inquest::daemon
