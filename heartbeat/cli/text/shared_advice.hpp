// Shortens the advice at the end of a setup. Pure.
#pragma once

#include "heartbeat/api/findings.hpp"

#include <vector>

namespace inquest::cli {

/// Of the items that differ only in their node, the first stays, and names the other nodes.
std::vector<api::Item> shared_advice(std::vector<api::Item> advice);

}  // namespace inquest::cli
