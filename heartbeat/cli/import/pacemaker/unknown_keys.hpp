// A key that the import does not know may reverse its constraint or fencing level. So the import
// applies none of that element.
#pragma once

#include "heartbeat/cli/import/pacemaker/cib.hpp"

namespace inquest::cli::importing::pacemaker {

/// The attributes of the element itself that are unknown, or have an unknown value.
Words unknown_keys(pugi::xml_node element);

/// Also examines the element's resource sets. If it returns false, it has added a task.
bool is_understood(const Cib& cib, pugi::xml_node element, Notes& notes);

}  // namespace inquest::cli::importing::pacemaker
