// The one reason for a restart in place of a live migration that deserves no warning.
#pragma once

namespace inquest::domain {

inline constexpr const char* container_restart_reason = "it is a container";

}  // namespace inquest::domain
