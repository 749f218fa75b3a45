// The dialogue of each kind of test. A step leaves the cluster healthy, or throws DrillStopped.
#pragma once

#include "heartbeat/cli/drill/console.hpp"
#include "heartbeat/cli/drill/monitor.hpp"
#include "heartbeat/cli/drill/planning.hpp"
#include "heartbeat/cli/drill/report.hpp"
#include "heartbeat/config/files.hpp"

#include <functional>
#include <string>

namespace inquest::cli::drill {

struct StepContext {
    const Command& command;
    const config::HostConfig& host;
    const Console& console;
    ClusterMonitor& monitor;
    /// Writes the step's result so far into the report's file, with what a person must restore if
    /// the drill ends now. This machine may lose power after any instruction.
    std::function<void(const Assessment&, const std::string& to_restore)> checkpoint;
};

Assessment fault_step(const StepContext& step, const PlannedFault& fault);
Assessment rdma_step(const StepContext& step, const std::string& peer);
Assessment fence_step(const StepContext& step, const MemberConfig& peer);
Assessment watchdog_step(const StepContext& step);

}  // namespace inquest::cli::drill
