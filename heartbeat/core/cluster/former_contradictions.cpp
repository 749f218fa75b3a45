#include "heartbeat/core/cluster/former_contradictions.hpp"

#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/cluster/storage_cover.hpp"
#include "heartbeat/core/settings/digest.hpp"

#include <algorithm>

namespace inquest {
namespace {

/// The options of the login and the timing choose no machine.
bool chooses_machine(const std::string& option) {
    constexpr std::string_view others[] = {"auth",     "cipher",   "delay",      "lanplus",
                                           "login",    "method",   "power_wait", "privlvl",
                                           "retry_on", "username", "verbose"};
    return !option.ends_with("timeout") && !option.starts_with("ssl") &&
           std::ranges::count(others, option) == 0;
}

bool is_about(const ClusterState& state, const FormerContradiction& former, MemberId member,
              const FenceDevice& device) {
    const bool may_be_successor =
        state.member(former.member) == nullptr && former.newest_id < member;
    return (former.member == member || may_be_successor) &&
           former.outlet == outlet_of(device, member);
}

void keep(ClusterState& state, MemberId member, const FenceDevice& device,
          const Contradiction& known) {
    if (state.level < 5) return;
    forget_former(state, member, device.name);
    state.former_contradictions.push_back(
        {outlet_of(device, member), member, state.newest_id, known});
    keep_newest(state.former_contradictions, former_contradictions_max);
}

/// A contradiction that awaits only an "on" gives way to one that still needs its repair.
void restore(const ClusterState& state, AgreedMember& member, const FenceDevice& device) {
    for (const FormerContradiction& former : state.former_contradictions) {
        if (!is_about(state, former, member.id, device)) continue;
        const Contradiction* known = contradiction_of(member, device.name);
        if (known != nullptr && (!known->is_repaired || former.known.is_repaired)) continue;
        std::erase_if(member.contradictions,
                      [&](const Contradiction& one) { return one.device == device.name; });
        Contradiction& restored = member.contradictions.emplace_back(former.known);
        restored.device = device.name;
        restored.index = state.index;
        std::erase(member.reported_on, device.name);
    }
}

}  // namespace

std::uint64_t outlet_of(const FenceDevice& device, MemberId member) {
    std::string text = device.agent + "\n";
    for (const FenceOption& option : device.options) {
        if (chooses_machine(option.name)) text += option.name + "=" + option.value + "\n";
    }
    for (const std::string_view plug : plug_words(device, member)) text.append(" ").append(plug);
    return digest_of(text);
}

void keep_contradictions(ClusterState& state, const FenceDevice& device, const FenceDevice* next) {
    for (const AgreedMember& member : state.members) {
        const bool stays = next != nullptr && next->proves == FenceProof::power &&
                           outlet_of(*next, member.id) == outlet_of(device, member.id);
        const Contradiction* known = contradiction_of(member, device.name);
        if (known != nullptr && !stays) keep(state, member.id, device, *known);
    }
}

void keep_contradictions(ClusterState& state, const AgreedMember& member) {
    for (const Contradiction& known : member.contradictions) {
        if (const FenceDevice* device = state.device(known.device))
            keep(state, member.id, *device, known);
    }
}

void restore_contradictions(ClusterState& state) {
    for (AgreedMember& member : state.members) {
        for (const FenceLevel& level : member.fence.levels) {
            for (const FenceDevice* device : power_devices(state, level))
                restore(state, member, *device);
        }
    }
}

void forget_former(ClusterState& state, MemberId member, const std::string& device) {
    const FenceDevice* known = state.device(device);
    if (known == nullptr) return;
    std::erase_if(state.former_contradictions, [&](const FormerContradiction& former) {
        return is_about(state, former, member, *known);
    });
}

}  // namespace inquest
