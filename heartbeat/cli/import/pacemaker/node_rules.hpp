// Evaluates the rules of location constraints.
#pragma once

#include "heartbeat/cli/import/pacemaker/cib.hpp"

#include <optional>

namespace inquest::cli::importing::pacemaker {

/// Nothing: the result may change while the cluster runs, as with a date or with `pingd`, or the
/// rule compares versions or a resource's parameters.
std::optional<bool> rule_holds(const Cib& cib, pugi::xml_node rule, const ClusterNode& node);

}  // namespace inquest::cli::importing::pacemaker
