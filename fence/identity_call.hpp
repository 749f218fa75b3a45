// The calls of ipmitool that read a BMC's identity, for which fence agents have no action. Pure.
#pragma once

#include "fence/plans.hpp"

#include <tl/expected.hpp>

#include <string>
#include <vector>

namespace inquest::fence {

inline constexpr const char* ipmitool_file = "/usr/bin/ipmitool";

struct IdentityCall {
    std::vector<std::string> arguments;
    std::string input{};  ///< the password
};

IdentityCall host_identity_call();

/// Logs in as fence_ipmilan would. Error: why it might reach another controller than the agent, or
/// could not log in without a secret in its arguments.
tl::expected<IdentityCall, std::string> identity_call(const wire::AgentCall& call,
                                                      const std::vector<FenceOption>& secrets);

Conclude identity_result(const ProcessEnd& end);

}  // namespace inquest::fence
