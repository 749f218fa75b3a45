// The result of `inquest check`, in the format of the Monitoring Plugins guidelines.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/text/reply.hpp"
#include "heartbeat/health/assess.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::cli {

enum class CheckState : std::uint8_t { ok = 0, warning = 1, critical = 2, unknown = 3 };

struct PerformanceValue {
    std::string label;
    double value = 0;
    std::optional<double> maximum{};
    std::string unit{};
};

struct CheckResult {
    CheckState state = CheckState::unknown;
    std::string summary;
    std::vector<PerformanceValue> performance{};
};

/// Never OK where `inquest status` exits with another code than 0. The worst problems come first.
CheckResult check_result(const api::Status& status, const health::Assessment& assessment);

/// "INQUEST OK - 3/3 nodes up, armed | nodes_up=3;;;0;3", with the end of the line.
std::string check_line(const CheckResult& result);
Json check_json(const CheckResult& result);

}  // namespace inquest::cli
