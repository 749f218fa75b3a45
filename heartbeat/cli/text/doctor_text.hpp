// `inquest doctor`: the checks, what to do about those that failed, and the exit code.
#pragma once

#include "heartbeat/api/doctor.hpp"
#include "heartbeat/api/findings.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <string>

namespace inquest::cli {

std::string doctor_text(const Screen& screen, const api::Doctor& doctor);

/// Failed if a check has failed. Degraded if one warns, or if the list has a fault of this node.
wire::Exit doctor_exit(const api::Checks& checks, const api::Health& list);

}  // namespace inquest::cli
