// Finds the settings with which a BMC answers. It only asks for the power state.
#pragma once

#include "heartbeat/cli/setup/session.hpp"

#include <cstdint>

namespace inquest::cli::setup {

inline constexpr const char* ipmi_agent = "fence_ipmilan";
inline constexpr const char* redfish_agent = "fence_redfish";

enum class Reported : std::uint8_t { on, off, nothing };

/// Tests the device and prints the result. Adds a missing cipher suite if one works.
Reported test_login(const Session& session, FenceDevice& device, const AgreedMember& node);

/// The same for a new Redfish device. It asks before it turns the check of the certificate off.
Reported test_redfish_login(const Session& session, FenceDevice& device, const AgreedMember& node);

}  // namespace inquest::cli::setup
