#include "heartbeat/core/cluster/fence_readiness.hpp"

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/contradiction_rules.hpp"

#include <algorithm>
#include <optional>

namespace inquest {
namespace {

using Kind = FenceMethod::Kind;

/// Nothing: nobody knows.
std::optional<bool> is_ready(const std::string& device, std::span<const DeviceSight> sights) {
    std::optional<bool> ready;
    for (const DeviceSight& sight : sights) {
        if (sight.device == device) ready = ready.value_or(false) || sight.ready;
    }
    return ready;
}

std::optional<bool> would_do(const FenceMethod& part, const AgreedMember& member,
                             std::span<const DeviceSight> sights) {
    switch (part.kind) {
        case Kind::device: return is_ready(part.device, sights);
        case Kind::self_fencing:
            if (!member.self_fencing) return std::nullopt;
            return member.self_fencing->watchdog.trusted == Trusted::yes;
        case Kind::operator_confirmed: return false;
    }
    return false;
}

std::optional<bool> would_do(const FenceLevel& level, const AgreedMember& member,
                             std::span<const DeviceSight> sights) {
    if (is_contradicted(member, level)) return false;
    bool is_known = true;
    for (const FenceMethod& part : level) {
        const auto good = would_do(part, member, sights);
        if (good == false) return false;
        is_known = is_known && good;
    }
    return is_known ? std::optional(true) : std::nullopt;
}

bool waits_for_person(const FenceLevel& level) {
    return std::any_of(level.begin(), level.end(), [](const FenceMethod& part) {
        return part.kind == Kind::operator_confirmed;
    });
}

}  // namespace

FenceReadiness readiness_of(const AgreedMember& member, std::span<const DeviceSight> sights) {
    bool has_level = false;
    bool is_known = true;
    for (const FenceLevel& level : member.fence.levels) {
        if (waits_for_person(level)) continue;
        const auto good = would_do(level, member, sights);
        // A later level says nothing of whether an earlier one would have done.
        if (good == true && is_known)
            return has_level ? FenceReadiness::later : FenceReadiness::ready;
        has_level = true;
        is_known = is_known && good;
    }
    if (!has_level) return FenceReadiness::unplanned;
    return is_known ? FenceReadiness::unfenceable : FenceReadiness::unknown;
}

}  // namespace inquest
