// Asks the forecast of `inquest capacity` about the cluster that a plan would make. Pure.
#pragma once

#include "heartbeat/cli/setup/plan/plan.hpp"
#include "heartbeat/forecast/forecast.hpp"

namespace inquest::cli::setup {

/// For the armed cluster. No fence device has been timed yet, so each has the usual speed.
forecast::Forecast planned_forecast(const Plan& plan);

}  // namespace inquest::cli::setup
