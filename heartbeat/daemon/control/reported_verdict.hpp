// A node's verdict as `status` and `explain` show it: the core's verdict on its heartbeats, lowered
// to `degraded` by storage faults. It is for display only, and fences no node.
#pragma once

#include "heartbeat/daemon/control/reply_context.hpp"
#include "heartbeat/wire/bus/state_disk_report.hpp"

#include <string>

namespace inquest::daemon {

/// The verdict that inquestd reports. It calls a node degraded, even with good heartbeats, while
/// that node's VM storage or state disk fails.
struct ReportedVerdict {
    Verdict verdict = Verdict::unknown;
    std::string reason;
    std::string storage;  ///< its VM storage's fault; empty if none, or if the node is not alive
};

ReportedVerdict reported_verdict(Verdict heard, const std::string& reason, MemberId id,
                                 const ReplyContext& k);

/// The member's state disk; `ok` without a ledger.
wire::StateDiskReport disk_of(MemberId id, const ReplyContext& k);

}  // namespace inquest::daemon
