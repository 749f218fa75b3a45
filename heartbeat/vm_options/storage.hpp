// The getters and setters of the options that VmSettings does not keep as a text under their name.
#pragma once

#include "heartbeat/vm_options/options.hpp"

namespace inquest::vm_options {

/// Keeps a duration as a count, under the option's name with `_s` behind it.
extern const Storage stored_in_seconds;

extern const Storage stored_priority;
extern const Storage stored_group;
extern const Storage stored_nodes;
extern const Storage stored_on_isolation;
extern const Storage stored_restart_limit;
extern const Storage stored_probes;
extern const Storage stored_shutdown_timeout;
extern const Storage stored_dependencies;
extern const Storage stored_preferred_nodes;

}  // namespace inquest::vm_options
