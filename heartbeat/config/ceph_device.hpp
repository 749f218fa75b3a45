// The settings of a fence_ceph device. Pure.
#pragma once

#include "heartbeat/core/settings/fence_agents.hpp"

#include <optional>
#include <set>
#include <string>

namespace inquest::config {

inline constexpr const char* ceph_agent = "fence_ceph";

/// The words of the member's plug; addresses come in their canonical spelling.
std::set<std::string> plug_addresses(const FenceDevice& device, MemberId member);

/// Why it could not cut that member off, or would cut another one off too.
std::optional<FenceConfigError> objection_to_ceph(const FenceDevice& device, MemberId member);

}  // namespace inquest::config
