#include "heartbeat/daemon/control/matrix_replies.hpp"

namespace inquest::daemon {
namespace {

api::MatrixRow row(const RowReport& report) {
    api::MatrixRow made{.peer = report.peer, .age = report.age, .relayed = report.relayed};
    for (const PathStatus& cell : report.cells) {
        made.cells.emplace_back(cell.state);
        made.reasons.push_back(cell.reason == BlindReason::none ? api::Word<BlindReason>()
                                                                : cell.reason);
    }
    return made;
}

api::MatrixView view(const ViewReport& report) {
    api::MatrixView made{.observer = report.observer,
                         .current = report.current,
                         .stalled = report.stalled,
                         .relayed = !report.via.empty(),
                         .via = report.via,
                         .age = report.age};
    for (const RowReport& one : report.rows) made.rows.push_back(row(one));
    return made;
}

}  // namespace

api::PathMatrix matrix_of_status(const NodeReport& report, const ClusterConfig& cluster) {
    api::PathMatrix matrix{.faults = report.faults};
    for (const MemberConfig& member : cluster.members) matrix.members.push_back(member.name);
    for (const PathConfig& path : cluster.paths) matrix.paths.push_back(path.name);
    for (const ViewReport& entry : report.views) matrix.views.push_back(view(entry));
    matrix.path_faults.emplace();
    for (const PathFault& fault : report.path_faults)
        matrix.path_faults->push_back({fault.path, fault.node, fault.what});
    return matrix;
}

}  // namespace inquest::daemon
