#include "heartbeat/fencing/ceph_recovery.hpp"

#include "heartbeat/core/cluster/attempts.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/wire/local/fence_line.hpp"

#include <algorithm>
#include <utility>

namespace inquest::fencing {
namespace {

using DeviceList = std::vector<const FenceDevice*>;

template <typename List>
bool is_listed(const List& list, MemberId member) {
    return std::find(list.begin(), list.end(), member) != list.end();
}

DeviceList ceph_devices_of(const ClusterState& state, const AgreedMember& member) {
    DeviceList all;
    for (const FenceLevel& level : member.fence.levels) {
        for (const FenceMethod& part : level) {
            const FenceDevice* device = state.device(part.device);
            if (device != nullptr && device->agent == wire::ceph_action_agent &&
                std::ranges::count(all, device) == 0)
                all.push_back(device);
        }
    }
    return all;
}

struct PowerOff {
    DeviceList devices;
    MemberId by;  ///< the member that ran one of them
};

/// From an attempt whose power devices have all confirmed. Its other parts may still be open.
std::optional<PowerOff> confirmed_power_off(const ClusterState& state,
                                            const Condemnation& condemnation) {
    for (const FenceAttempt* attempt : attempts_of(condemnation)) {
        PowerOff found;
        bool is_confirmed = true;
        for (const FenceTask& task : attempt->tasks) {
            if (task.method.kind != FenceMethod::Kind::device || task.proves != FenceProof::power)
                continue;
            const FenceDevice* device = state.device(task.method.device);
            is_confirmed = is_confirmed && task.result == FenceStatus::done && device != nullptr &&
                           device->proves == FenceProof::power;
            found.devices.push_back(device);
            found.by = task.by;
        }
        if (is_confirmed && !found.devices.empty()) return found;
    }
    return std::nullopt;
}

/// A witness may lack the key of Ceph.
bool may_run_all(const AgreedMember& member, const DeviceList& devices) {
    return member.role != Role::witness && std::ranges::all_of(devices, [&](const auto* device) {
               return may_run_device(*device, member.id);
           });
}

/// The member that has just reached the power device, or else the first that may run all devices.
MemberId marking_member(const Context& context, MemberId target, MemberId executor,
                        const DeviceList& devices) {
    MemberId chosen = no_member_id;
    for (const AgreedMember& member : context.state.members) {
        if (member.id == target || !is_listed(context.reachability.heard, member.id) ||
            !may_run_all(member, devices))
            continue;
        if (chosen == no_member_id || member.id == executor) chosen = member.id;
    }
    return chosen;
}

}  // namespace

void CephRecovery::step(const Context& context, StepWriter& out) {
    const ClusterState& state = context.state;
    std::erase_if(peers_, [&](const auto& peer) { return state.member(peer.first) == nullptr; });
    std::erase_if(markings_, [&](const auto& entry) {
        const auto& [target, marking] = entry;
        const AgreedMember* member = state.member(target);
        if (member != nullptr && member->condemnation &&
            member->condemnation->index == marking.condemnation)
            return false;
        // A late mark would hit the OSDs of the node's next boot.
        for (std::optional<CommandId> command : marking.queries) out.cancel(command);
        for (std::optional<CommandId> command : marking.marks) out.cancel(command);
        return true;
    });
    if (state.member(self_) == nullptr) return;
    for (const AgreedMember& member : state.members) {
        if (member.id == self_) continue;
        elect(member, context, out);
        if (!member.condemnation) continue;
        if (const auto known = markings_.find(member.id); known != markings_.end())
            mark(member, known->second, context, out);
        else
            begin_marking(member, context, out);
    }
}

void CephRecovery::elect(const AgreedMember& member, const Context& context, StepWriter& out) {
    const ClusterState& state = context.state;
    Peer& peer = peers_[member.id];
    if (is_listed(context.reachability.heard, member.id)) {
        peer.was_heard = true;
        peer.awaits_election = false;
        return;
    }
    if (is_listed(context.reachability.lost, member.id) && std::exchange(peer.was_heard, false))
        peer.awaits_election = state.armed == Armed::yes && !is_exempt_from_fencing(state, member);
    const bool flaps = peer.elected_for == member.incarnation && context.now < peer.next_election;
    if (!peer.awaits_election || (flaps && !member.condemnation)) return;
    peer.awaits_election = false;
    peer.elected_for = member.incarnation;
    peer.next_election = context.now + election_pause;
    for (const FenceDevice* device : ceph_devices_of(state, member)) {
        // It acts only on this host, and needs no login. So it also runs outside `run_by`: a
        // witness may have an OSD, which would wait for the lost monitor.
        FenceDevice keyless = *device;
        keyless.secrets.clear();
        out.run(DeviceCommand::Action::elect, keyless, member);
    }
}

void CephRecovery::begin_marking(const AgreedMember& member, const Context& context,
                                 StepWriter& out) {
    const Condemnation& condemnation = *member.condemnation;
    if (context.state.armed == Armed::no && condemnation.requested_by.empty()) return;
    const auto power = confirmed_power_off(context.state, condemnation);
    DeviceList devices = ceph_devices_of(context.state, member);
    if (!power || devices.empty() || !context.has_coordinator) return;
    devices.insert(devices.end(), power->devices.begin(), power->devices.end());
    if (marking_member(context, member.id, power->by, devices) != self_) return;
    Marking& marking = markings_[member.id] = {.condemnation = condemnation.index};
    for (const FenceDevice* device : power->devices)
        marking.queries.push_back(out.run(DeviceCommand::Action::status, *device, member));
}

void CephRecovery::mark(const AgreedMember& member, Marking& marking, const Context& context,
                        StepWriter& out) const {
    if (marking.is_over || !marking.queries.empty()) return;
    marking.is_over = context.now > *marking.first_off + off_status_lifetime ||
                      is_listed(context.reachability.heard, member.id);
    if (marking.is_over || !out.confirm(context)) return;
    marking.is_over = true;
    for (const FenceDevice* device : ceph_devices_of(context.state, member))
        marking.marks.push_back(out.run(DeviceCommand::Action::mark_dead, *device, member));
}

void CephRecovery::take(const CommandResult& result, Instant now) {
    for (auto& [target, marking] : markings_) {
        std::erase(marking.marks, result.id);
        if (std::erase(marking.queries, result.id) == 0) continue;
        if (result.outcome == CommandResult::Outcome::is_off)
            marking.first_off = marking.first_off.value_or(now);
        else
            marking.is_over = true;
    }
}

}  // namespace inquest::fencing
