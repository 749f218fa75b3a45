#include "heartbeat/core/cluster/contradiction_rules.hpp"

#include "heartbeat/core/cluster/attempts.hpp"
#include "heartbeat/core/cluster/condemnation_rules.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/former_contradictions.hpp"
#include "heartbeat/core/cluster/lists.hpp"
#include "heartbeat/core/cluster/removed_machine_rules.hpp"

#include <algorithm>

namespace inquest {
namespace {

/// The VMs that the receipt has given to another owner, while this boot could still run them.
std::vector<VmUuid> vms_at_risk(const ClusterState& state, const AgreedMember& member) {
    std::vector<VmUuid> all;
    if (has_fenced_itself(*member.condemnation)) return all;
    for (const VmUuid& uuid : member.condemnation->freed_vms) {
        const GuardedVm* vm = state.vms.vm(uuid);
        if (vm != nullptr && (!vm->owner || vm->owner->member != member.id)) all.push_back(uuid);
    }
    return all;
}

bool gave_receipt(const AgreedMember& member, const std::string& device) {
    return member.condemnation && member.condemnation->receipt == Receipt::power_off &&
           std::ranges::count(devices_that_switched_off(*member.condemnation), device) > 0;
}

bool is_evidence_current(const AgreedMember& member, const std::string& device,
                         const DevicesContradicted& entry) {
    switch (entry.evidence) {
        case Contradiction::Evidence::says_off: return true;
        case Contradiction::Evidence::other_identity: return is_other_bmc(member, entry.reported);
        case Contradiction::Evidence::false_fence: return gave_receipt(member, device);
        case Contradiction::Evidence::other_silent: break;
    }
    return false;
}

/// A doubt that names no member does not end by itself.
bool is_doubt(const Contradiction& known) {
    return known.evidence == Contradiction::Evidence::other_silent && !known.silenced.empty();
}

void widen_doubt(Contradiction& known, const std::vector<MemberId>& silenced) {
    if (silenced.empty()) known.silenced.clear();
    for (const MemberId member : silenced) {
        if (std::ranges::count(known.silenced, member) == 0) known.silenced.push_back(member);
    }
    keep_newest(known.silenced, members_max);
}

}  // namespace

const Contradiction* contradiction_of(const AgreedMember& member, std::string_view device) {
    return find_in(member.contradictions,
                   [&](const Contradiction& one) { return one.device == device; });
}

bool is_contradicted(const AgreedMember& member, const FenceLevel& level) {
    return std::ranges::any_of(level, [&](const FenceMethod& part) {
        return contradiction_of(member, part.device) != nullptr;
    });
}

EntryRefusal check_fence_devices(const AgreedMember& member) {
    EntryRefusal refusal = EntryRefusal::no_fence_device;
    for (const FenceLevel& level : member.fence.levels) {
        if (is_contradicted(member, level))
            refusal = EntryRefusal::contradicted;
        else if (has_device(level))
            return EntryRefusal::none;
    }
    return refusal;
}

/// Only another board with another identity shows that this one is not the maker's default.
bool is_own_bmc(const ClusterState& state, const AgreedMember& member, BmcIdentity reported) {
    const auto count = [&](BmcIdentity identity) {
        return std::ranges::count(state.members, identity, &AgreedMember::bmc);
    };
    return reported != BmcIdentity{} && reported == member.bmc && count(reported) == 1 &&
           std::ssize(state.members) - count({}) > 1;
}

bool is_other_bmc(const AgreedMember& member, BmcIdentity reported) {
    return reported != BmcIdentity{} && member.bmc != BmcIdentity{} && reported != member.bmc &&
           reported != member.confirmed_bmc;
}

/// The right BMC may have failed to cut the power, so its identity excuses no false fence.
bool awaits_on(const ClusterState& state, const AgreedMember& member, const Contradiction& known,
               BmcIdentity reported) {
    if (is_other_bmc(member, reported)) return false;
    if (reported == BmcIdentity{} && is_other_bmc(member, known.reported)) return false;
    return known.is_repaired || (known.evidence != Contradiction::Evidence::false_fence &&
                                 is_own_bmc(state, member, reported));
}

std::vector<std::string> devices_that_switched_off(const Condemnation& condemnation) {
    std::vector<std::string> all;
    for (const FenceAttempt* attempt : attempts_of(condemnation)) {
        if (!is_complete(*attempt) || attempt->check != PowerCheck::passed) continue;
        for (const FenceTask& task : attempt->tasks) {
            if (task.method.kind == FenceMethod::Kind::device && task.proves == FenceProof::power)
                all.push_back(task.method.device);
        }
    }
    return all;
}

EntryRefusal record_hardware(ClusterState& state, const HardwareReported& reported) {
    AgreedMember* member = state.member(reported.member);
    if (member == nullptr) return EntryRefusal::no_member;
    if (member->boot_tag == 0 || member->incarnation != reported.incarnation)
        return EntryRefusal::old_incarnation;
    if (member->hardware == reported.hardware && member->bmc == reported.bmc)
        return EntryRefusal::already;
    member->hardware = reported.hardware;
    member->bmc = reported.bmc;
    forget_earlier_boots(state, *member);
    return EntryRefusal::none;
}

bool outweighs(Contradiction::Evidence one, Contradiction::Evidence other) {
    constexpr auto lightest = Contradiction::Evidence::other_silent;
    return one != lightest && (other == lightest || one > other);
}

bool add_contradiction(const ClusterState& state, AgreedMember& member,
                       const Contradiction& found) {
    const bool is_false_fence = gave_receipt(member, found.device);
    const auto evidence = is_false_fence ? Contradiction::Evidence::false_fence : found.evidence;
    Contradiction* known = find_in(member.contradictions, [&](const Contradiction& one) {
        return one.device == found.device;
    });
    if (known != nullptr && !known->is_repaired && is_doubt(*known) &&
        evidence == known->evidence) {
        widen_doubt(*known, found.silenced);
        known->index = state.index;
        return true;
    }
    if (known != nullptr && !known->is_repaired && !outweighs(evidence, known->evidence))
        return false;
    if (state.device(found.device) == nullptr) return false;
    if (known == nullptr) known = &member.contradictions.emplace_back(found);
    if (outweighs(evidence, known->evidence)) known->evidence = evidence;
    known->index = state.index;
    known->is_repaired = false;
    known->silenced = found.silenced;
    if (found.reported != BmcIdentity{}) known->reported = found.reported;
    if (is_false_fence) known->vms = vms_at_risk(state, member);
    std::erase(member.reported_on, found.device);
    return true;
}

EntryRefusal contradict(ClusterState& state, const DevicesContradicted& entry) {
    AgreedMember* member = state.member(entry.member);
    if (member == nullptr) return EntryRefusal::no_member;
    if (member->incarnation != entry.incarnation) return EntryRefusal::old_incarnation;
    if (configuration(state).hash != entry.configuration) return EntryRefusal::no_device;
    bool is_news = false;
    for (const std::string& device : entry.devices) {
        if (state.device(device) == nullptr) continue;
        const Contradiction found{
            .device = device, .evidence = entry.evidence, .reported = entry.reported};
        if (is_evidence_current(*member, device, entry))
            is_news = add_contradiction(state, *member, found) || is_news;
    }
    if (!is_news) return EntryRefusal::already;
    if (member->condemnation) void_contradicted_results(state, *member);
    return EntryRefusal::none;
}

EntryRefusal confirm_devices(ClusterState& state, const DevicesConfirmed& confirmed) {
    AgreedMember* member = state.member(confirmed.member);
    if (member == nullptr) return EntryRefusal::no_member;
    if (!name_fits(confirmed.user)) return EntryRefusal::malformed;
    for (Contradiction& one : member->contradictions) {
        forget_former(state, member->id, one.device);
        one.is_repaired = true;
        one.index = state.index;
        // The BMC of another member is never this one's.
        if (one.reported != BmcIdentity{} &&
            std::ranges::count(state.members, one.reported, &AgreedMember::bmc) == 0)
            member->confirmed_bmc = one.reported;
    }
    return member->contradictions.empty() ? EntryRefusal::already : EntryRefusal::none;
}

EntryRefusal end_contradiction(ClusterState& state, const ContradictionEnded& ended) {
    AgreedMember* member = state.member(ended.member);
    if (member == nullptr) return EntryRefusal::no_member;
    const Contradiction* known = contradiction_of(*member, ended.device);
    if (known == nullptr) return EntryRefusal::already;
    if (known->index != ended.index ||
        (!is_doubt(*known) && !awaits_on(state, *member, *known, ended.reported)))
        return EntryRefusal::contradicted;
    // The result of an order that went to the other machine must find the contradiction.
    if (member->condemnation && awaits_device(*member->condemnation))
        return EntryRefusal::being_fenced;
    if (ended.reported != BmcIdentity{} && ended.reported == member->bmc)
        member->confirmed_bmc = {};
    forget_former(state, member->id, ended.device);
    if (is_doubt(*known) && !known->is_repaired) keep_ended_doubt(state, member->id, *known);
    std::erase_if(member->contradictions,
                  [&](const Contradiction& one) { return one.device == ended.device; });
    return EntryRefusal::none;
}

void follow_device_change(ClusterState& state, const FenceDevice& before, const FenceDevice& now) {
    for (AgreedMember& member : state.members) {
        const bool is_same = switch_same_machine(state, before, now, member.id);
        for (Contradiction& one : member.contradictions) {
            if (one.device != now.name || is_same) continue;
            one.is_repaired = true;
            one.index = state.index;
            one.reported = {};
        }
        if (now.proves != FenceProof::power)
            std::erase_if(member.contradictions,
                          [&](const Contradiction& one) { return one.device == now.name; });
    }
    inherit_contradictions(state, now);
}

void inherit_contradictions(ClusterState& state, const FenceDevice& added) {
    if (added.proves != FenceProof::power) return;
    for (AgreedMember& member : state.members) {
        const Contradiction* known = find_in(member.contradictions, [&](const Contradiction& one) {
            const FenceDevice* device = state.device(one.device);
            return device != nullptr && one.device != added.name &&
                   switch_same_machine(state, *device, added, member.id);
        });
        if (known == nullptr || contradiction_of(member, added.name) != nullptr) continue;
        Contradiction inherited = *known;
        inherited.device = added.name;
        member.contradictions.push_back(std::move(inherited));
    }
}

bool may_run_freed_vms(const AgreedMember& member) {
    const auto& current = member.condemnation;
    return current && current->receipt == Receipt::none && !current->freed_vms.empty() &&
           !has_fenced_itself(*current);
}

}  // namespace inquest
