// Would a node's plan switch it off if it had to? Judged on ordinary days, by what members have
// lately seen of its devices, so that nobody learns it on the bad one.
#pragma once

#include "heartbeat/base/words.hpp"
#include "heartbeat/core/cluster/cluster_terms.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace inquest {

struct AgreedMember;

enum class FenceReadiness : std::uint8_t {
    unplanned,    ///< nothing but a person's word would switch it off, and no plan says otherwise
    unknown,      ///< some device was not asked lately
    ready,        ///< the first level would do
    later,        ///< the first one would not, and a later one would
    unfenceable,  ///< none would
};

constexpr std::string_view word(FenceReadiness readiness) {
    switch (readiness) {
        case FenceReadiness::unplanned: return "unplanned";
        case FenceReadiness::unknown: return "unknown";
        case FenceReadiness::ready: return "ready";
        case FenceReadiness::later: return "later-level";
        case FenceReadiness::unfenceable: return "unfenceable";
    }
    return "?";
}
inline constexpr std::size_t fence_readinesses = word_count<FenceReadiness>();

/// What one member has seen of one device of the node.
struct DeviceSight {
    std::string device;
    bool ready = false;
};

/// By all that members have lately seen of the devices for this node: one that can do it is enough
/// for a device, as only one is asked. A level that waits for a person switches nothing off.
FenceReadiness readiness_of(const AgreedMember& member, std::span<const DeviceSight> sights);

}  // namespace inquest
