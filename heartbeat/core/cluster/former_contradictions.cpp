#include "heartbeat/core/cluster/former_contradictions.hpp"

#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/cluster/storage_cover.hpp"
#include "heartbeat/core/settings/digest.hpp"
#include "heartbeat/core/settings/ipmi_agent.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest {
namespace {

using Options = std::vector<std::string>;

/// The options of the login and the timing choose no machine.
Options without_login(const FenceDevice& device) {
    constexpr std::string_view others[] = {"auth",     "cipher",   "delay",      "lanplus",
                                           "login",    "method",   "power_wait", "privlvl",
                                           "retry_on", "username", "verbose"};
    Options all;
    for (const auto& [name, value] : device.options) {
        if (!name.ends_with("timeout") && !name.starts_with("ssl") &&
            std::ranges::count(others, name) == 0)
            all.push_back(fmt::format("{}={}", name, value));
    }
    return all;
}

/// Under their usual names. An agent without `ip` may take its address from any option.
Options address_of(const FenceDevice& device) {
    constexpr std::string_view addressing[] = {"ip",     "ipport", "managed",    "plug",
                                               "switch", "target", "systems_uri"};
    constexpr std::string_view standard_ports[] = {"22", "23", "80", "161", "443", "623"};
    Options all;
    for (auto [name, value] : device.options) {
        std::ranges::replace(name, '-', '_');
        name = name == "ipaddr" ? "ip" : name == "port" ? "plug" : name;
        const bool is_default = name == "ipport" && std::ranges::count(standard_ports, value) > 0;
        if (std::ranges::count(addressing, name) > 0 && !is_default)
            all.push_back(name.append("=").append(value));
    }
    std::ranges::sort(all);
    const auto is_ip = [](const std::string& option) { return option.starts_with("ip="); };
    const bool is_known = is_ipmi_agent(device.agent) || std::ranges::any_of(all, is_ip);
    return is_known ? all : without_login(device);
}

/// It is stored, so it must never change.
std::uint64_t outlet_of(const FenceDevice& device, MemberId member) {
    std::string text = is_ipmi_agent(device.agent) ? "ipmi" : device.agent;
    for (const std::string& option : address_of(device)) text.append("\n").append(option);
    text += "\n";
    for (const std::string_view plug : plug_words(device, member)) text.append(" ").append(plug);
    return digest_of(text);
}

bool is_ended_doubt(const Contradiction& known) {
    return known.evidence == Contradiction::Evidence::other_silent && known.is_repaired;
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
        if (!is_about(state, former, member.id, device) || is_ended_doubt(former.known)) continue;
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

bool switch_same_machine(const ClusterState& state, const FenceDevice& a, const FenceDevice& b,
                         MemberId member) {
    if (state.level >= 5) return outlet_of(a, member) == outlet_of(b, member);
    return a.agent == b.agent && without_login(a) == without_login(b) &&
           plug_words(a, member) == plug_words(b, member);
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

void keep_ended_doubt(ClusterState& state, MemberId member, Contradiction known) {
    known.is_repaired = true;
    if (const FenceDevice* device = state.device(known.device)) keep(state, member, *device, known);
}

bool has_silenced_before(const ClusterState& state, const AgreedMember& member,
                         const std::string& device, const std::vector<MemberId>& silenced) {
    return std::ranges::any_of(state.former_contradictions, [&](const FormerContradiction& former) {
        const Contradiction& known = former.known;
        return former.member == member.id && known.device == device && is_ended_doubt(known) &&
               known.index > member.condemnation->index &&
               std::ranges::find_first_of(silenced, known.silenced) != silenced.end();
    });
}

}  // namespace inquest
