// `inquest status`: the cluster on one screen.
#pragma once

#include "heartbeat/api/findings.hpp"
#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/text/screen.hpp"

#include <string>

namespace inquest::cli {

/// The list in short, then the nodes with their VMs, then the facts of the whole cluster.
std::string status_text(const Screen& screen, const api::Status& status, const api::Health& list);

/// The findings on paths and fencing that cost nothing until the next fault, for `join` and `arm`.
std::string warnings_text(const Screen& screen, const api::Status& status);

}  // namespace inquest::cli
