#include "heartbeat/agreement/power_witness.hpp"

#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/ledger/membership.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

using PowerDevices = FixedVector<const FenceDevice*, fence_parts_max>;

PowerDevices power_devices(const ClusterState& state, const FenceLevel& level) {
    PowerDevices all;
    for (const FencePart& part : level) {
        const FenceDevice* device = state.device(part.device);
        if (device != nullptr && device->proves == FenceProof::power) all.push_back(device);
    }
    return all;
}

/// Would an earlier condemnation start a VM sooner?
bool is_worth_asking(const ClusterState& state, const AgreedMember& member) {
    return state.level >= 1 && state.armed == Armed::yes && !member.fence.levels.empty() &&
           !member.condemnation && member.maintenance == Maintenance::off &&
           owns_any(state, member.id);
}

}  // namespace

/// Another boot, or another definition of the device, voids its earlier answers.
PowerWitness::Notes& PowerWitness::notes_of(const AgreedMember& member, const FenceDevice& device) {
    Notes& notes = notes_[{member.id, device.name}];
    if (notes.incarnation != member.incarnation || notes.device != device)
        notes = {.device = device, .incarnation = member.incarnation};
    return notes;
}

/// Every member learns that the device says "on". About a missed node only the first one asks.
Instant PowerWitness::next_question(const Notes& notes, MemberId target,
                                    const Contacts& contacts) const {
    if (notes.awaited || !may_ask(notes.device, self_)) return never;
    const auto paced = [&](Duration pause) {
        return notes.asked ? after(*notes.asked, pause) : Instant{};
    };
    if (!notes.said_on)
        return ledger::contains(contacts.heard, target) ? paced(retried_every) : never;
    const bool is_first =
        std::none_of(contacts.heard.begin(), contacts.heard.end(),
                     [&](MemberId other) { return other < self_ && may_ask(notes.device, other); });
    return is_first && ledger::contains(contacts.missed, target) ? paced(asked_every) : never;
}

std::vector<PowerQuery> PowerWitness::due(const ClusterState& state, const Contacts& contacts,
                                          Instant now) {
    std::erase_if(notes_, [&](const auto& noted) {
        return state.member(noted.first.first) == nullptr ||
               state.device(noted.first.second) == nullptr;
    });
    next_ = never;
    std::vector<PowerQuery> queries;
    const auto consider = [&](const AgreedMember& member, const FenceDevice& device) {
        Notes& notes = notes_of(member, device);
        if (const Instant at = next_question(notes, member.id, contacts); at > now) {
            next_ = std::min(next_, at);
            return;
        }
        notes.asked = now;
        notes.awaited = true;
        queries.push_back({device, member.id, member.name});
    };
    for (const AgreedMember& member : state.members) {
        if (member.id == self_ || !is_worth_asking(state, member)) continue;
        for (const FenceLevel& level : member.fence.levels) {
            for (const FenceDevice* device : power_devices(state, level)) consider(member, *device);
        }
    }
    return queries;
}

std::optional<SeenOff> PowerWitness::take(const PowerResult& result, const ClusterState& state,
                                          const Contacts& contacts) {
    const AgreedMember* member = state.member(result.target);
    const FenceDevice* device = state.device(result.device);
    if (member == nullptr || device == nullptr) return std::nullopt;
    Notes& notes = notes_of(*member, *device);
    notes.awaited = false;
    if (result.power == Power::unknown) return std::nullopt;
    if (ledger::contains(contacts.heard, member->id)) notes.said_on = result.power == Power::on;
    if (result.power == Power::on || !notes.said_on || !is_worth_asking(state, *member))
        return std::nullopt;
    return SeenOff{member->id, member->incarnation, device->name};
}

void PowerWitness::take(const SeenOff& seen, const ClusterState& state, Instant now) {
    const AgreedMember* member = state.member(seen.member);
    const FenceDevice* device = state.device(seen.device);
    if (member != nullptr && device != nullptr && member->incarnation == seen.incarnation)
        notes_of(*member, *device).seen_off = now;
}

bool PowerWitness::is_off(const ClusterState& state, const AgreedMember& member,
                          Instant since) const {
    const auto says_off = [&](const FenceDevice* device) {
        const auto found = notes_.find({member.id, device->name});
        return found != notes_.end() && found->second.incarnation == member.incarnation &&
               found->second.seen_off >= since;
    };
    const auto& levels = member.fence.levels;
    return std::any_of(levels.begin(), levels.end(), [&](const FenceLevel& level) {
        const PowerDevices devices = power_devices(state, level);
        return !devices.empty() && std::all_of(devices.begin(), devices.end(), says_off);
    });
}

}  // namespace inquest::agreement
