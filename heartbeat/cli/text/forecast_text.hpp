// How long each node's VMs would be down after each fault, for `capacity`, `arm` and `setup`.
#pragma once

#include "heartbeat/api/vms.hpp"
#include "heartbeat/cli/text/screen.hpp"

#include <optional>
#include <string>

namespace inquest::cli {

std::string title_of_fault(const api::Word<api::ForecastFault>& fault);
/// "2.0 s", "40 s" or "never".
std::string outage_length(std::optional<double> seconds);

/// The times, their reasons and the best advice, after an empty line. Empty if the reply about
/// guarded VMs has no forecast.
std::string forecast_text(const Screen& screen, const api::Vms& reply);

/// True if the node is up, and the forecast has no fault of it after which its VMs start elsewhere.
bool never_fails_over(const api::Vms& reply, const std::string& node);

}  // namespace inquest::cli
