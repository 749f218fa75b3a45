// For `doctor`: whether an InfiniBand subnet keeps a subnet manager when one node is fenced. Pure.
//
// A port knows only the master. The subnet administrator lists the standbys too, and saquery(8)
// asks it.
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/api/paths.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace inquest::cli {

/// Runs saquery with these arguments. Returns its output and its errors; empty if it is missing,
/// and nothing if it hangs.
using Saquery =
    std::function<std::optional<std::string>(const std::vector<std::string>& arguments)>;

/// One check for each active InfiniBand port in `paths`, which is the reply to that request.
api::Checks subnet_manager_checks(const api::Paths& paths, const Saquery& saquery);

}  // namespace inquest::cli
