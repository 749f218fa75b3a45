// Finds the settings with which a BMC answers. It only asks for the power state.
#pragma once

#include "heartbeat/cli/setup/steps/session.hpp"

#include <cstdint>

namespace inquest::cli::setup {

inline constexpr const char* ipmi_agent = "fence_ipmilan";
inline constexpr const char* redfish_agent = "fence_redfish";
inline constexpr const char* ipmi_port = "623";
inline constexpr const char* https_port = "443";

std::string option_of(const FenceDevice& device, const std::string& name,
                      const std::string& otherwise = "");
/// The user of the cluster's first BMC; empty: it has none.
std::string usual_user(const ClusterState& state);

inline const char* usual_port(const FenceDevice& device) {
    return device.agent == redfish_agent ? https_port : ipmi_port;
}

/// `untrusted`: the BMC's certificate was refused, so the login was not tried.
enum class Reported : std::uint8_t { on, off, nothing, untrusted };
enum class DeviceOrigin : std::uint8_t { typed, stored };

/// Tests the device and prints the result. Adds a missing cipher suite if one works. Only the
/// answer `bmc.ssl_insecure` turns the check of a Redfish certificate off.
Reported test_login(const Session& session, FenceDevice& device, const AgreedMember& node,
                    DeviceOrigin origin);

/// Tests the device as it is, and prints the result. It never stops the setup.
Reported test_unchanged(const Session& session, const FenceDevice& device,
                        const AgreedMember& node);

}  // namespace inquest::cli::setup
