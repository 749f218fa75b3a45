#include "heartbeat/fencing/power_history.hpp"

#include <algorithm>
#include <utility>

namespace inquest::fencing {

void PowerHistory::update_from(const ClusterState& state, Instant now) {
    std::erase_if(targets_, [&](const auto& one) { return state.member(one.first) == nullptr; });
    for (const AgreedMember& member : state.members) {
        const bool is_off =
            member.condemnation && member.condemnation->receipt == Receipt::power_off;
        Target& known =
            targets_.try_emplace(member.id, Target{member.incarnation, is_off}).first->second;
        if (known.incarnation != member.incarnation) known.agreed.on = now;
        if (is_off && !known.is_powered_off) known.agreed.off = now;
        known.incarnation = member.incarnation;
        known.is_powered_off = is_off;
        // An "off" from before the end of an unfencing tells of the cut that has been lifted.
        for (const OpenUnfencing& open : std::exchange(known.unfencings, member.unfencings))
            known.devices[open.device].on = now;
        std::erase_if(known.devices,
                      [&](const auto& one) { return state.device(one.first) == nullptr; });
    }
}

void PowerHistory::take(MemberId target, const std::string& device, wire::PowerReply reply,
                        Instant seen) {
    const auto known = targets_.find(target);
    if (known == targets_.end()) return;
    Evidence& latest = known->second.devices[device];
    if (reply == wire::PowerReply::on) latest.on = std::max(latest.on, seen);
    if (reply == wire::PowerReply::off) latest.off = std::max(latest.off, seen);
}

bool PowerHistory::is_outdated(MemberId target, const std::string& device, wire::PowerReply reply,
                               Instant seen) const {
    const auto known = targets_.find(target);
    if (known == targets_.end()) return false;
    const auto contradicts = [&](const Evidence& latest) {
        return (reply == wire::PowerReply::on && latest.off > seen) ||
               (reply == wire::PowerReply::off && latest.on > seen);
    };
    const auto probed = known->second.devices.find(device);
    return contradicts(known->second.agreed) ||
           (probed != known->second.devices.end() && contradicts(probed->second));
}

}  // namespace inquest::fencing
