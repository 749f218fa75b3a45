// The fence agents that speak IPMI, whose devices can show their identity.
#pragma once

#include <algorithm>
#include <string_view>

namespace inquest {

/// True for fence_ipmilan under each of its names.
constexpr bool is_ipmi_agent(std::string_view agent) {
    constexpr std::string_view agents[] = {"fence_idrac",      "fence_ilo3", "fence_ilo4",
                                           "fence_ilo5",       "fence_imm",  "fence_ipmilan",
                                           "fence_ipmilanplus"};
    return std::ranges::count(agents, agent) > 0;
}

}  // namespace inquest
