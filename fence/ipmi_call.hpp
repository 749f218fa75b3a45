// The calls of ipmitool: those for which fence agents have no action, and the agents' own, which
// must not get the password as an argument. Pure.
#pragma once

#include "fence/plans.hpp"

#include <tl/expected.hpp>

#include <optional>
#include <string>
#include <vector>

namespace inquest::fence {

inline constexpr const char* ipmitool_file = "/usr/bin/ipmitool";

struct IpmiCall {
    std::vector<std::string> arguments;
    std::string input{};       ///< the password
    std::string side_input{};  ///< as in spawn()
};

IpmiCall host_identity_call();

/// Logs in as fence_ipmilan would. Error: why it might reach another controller than the agent, or
/// could not log in without a secret in its arguments.
tl::expected<IpmiCall, std::string> identity_call(const wire::AgentCall& call,
                                                  const std::vector<FenceOption>& secrets);
Conclude identity_result(const ProcessEnd& end);

/// Reads the identity, switches off and reads the status, in one session. The agent would send no
/// power-off to a BMC that says off.
tl::expected<IpmiCall, std::string> identified_off_call(const wire::AgentCall& call,
                                                        const std::vector<FenceOption>& secrets);
/// The GUID, if the BMC has answered all three, and the status is off.
std::optional<std::string> identified_off_result(const ProcessEnd& end);

/// What fence_ipmilan is not told, because it would pass the password as an argument.
struct IpmiLogin {
    std::string ipmitool;
    std::string password_script;
    std::string password;
};

/// Takes the login out of the device's options and secrets.
IpmiLogin take_login(std::vector<FenceOption>& options, std::vector<FenceOption>& secrets);

}  // namespace inquest::fence
