// Probes failing fence devices again, so that `inquest arm` does not refuse a repaired one.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/client/asking.hpp"

#include <functional>

namespace inquest::cli {

/// Returns the status once each failed probe that `matters` has succeeded, one has failed again, or
/// the time is up.
Or<api::Answer<api::Status>> status_after_retry(
    const Command& command, const std::function<bool(const api::FenceProbe&)>& matters);

}  // namespace inquest::cli
