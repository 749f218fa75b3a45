// Converts between a patch and the request of releases 0.1 to 0.4, which always sets seven options.
// That form is frozen, so a new option changes nothing here.
#pragma once

#include "heartbeat/vm_options/options.hpp"
#include "heartbeat/wire/local/change.hpp"

namespace inquest::vm_options {

/// From this level on every daemon takes a patch, and the ledger refuses a stale entry.
inline constexpr Level patch_level = 4;

/// Reads a request of either form.
Texts patch_in(const wire::VmGuardChange& request);

/// Takes those of the seven that the request does not name from `before`.
tl::expected<wire::VmGuardChange, Objection> whole_request(const wire::VmGuardChange& request,
                                                           Chosen before);

}  // namespace inquest::vm_options
