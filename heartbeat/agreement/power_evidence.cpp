#include "heartbeat/agreement/power_evidence.hpp"

#include "heartbeat/core/cluster/power_off_rules.hpp"

#include <algorithm>

namespace inquest::agreement {

void PowerEvidence::poll(Step& step) {
    const Replica& replica = step.replica();
    booting_.follow_heartbeats(replica);
    for (PowerReported& seen :
         monitor_.unrecorded(replica.state, replica.reachability, step.now())) {
        const ClusterEntry entry = replica.own_entry(std::move(seen));
        if (replica.coordinates())
            record(step, entry);
        else if (replica.coordinator() != no_member_id)
            step.send(replica.coordinator(), entry);
    }
    for (PowerQuery& query : monitor_.due(replica.state, replica.reachability, step.now()))
        step.emit(std::move(query));
}

std::optional<PowerOffReport> PowerEvidence::take(const Replica& replica,
                                                  const PowerResult& result) {
    // A device that has answered since the loss has not lost its power.
    const AgreedMember* target = replica.state.member(result.target);
    if (target != nullptr &&
        (result.power == Power::unknown ||
         std::ranges::count(silent_devices(*target, replica.now), result.device) > 0))
        booting_.take(replica, result);
    return monitor_.take(result, replica.state, replica.reachability);
}

void PowerEvidence::take(const Replica& replica, const PowerOffReport& seen) {
    monitor_.take(seen, replica.state, replica.now);
}

void PowerEvidence::broadcast(Step& step, const PowerOffReport& seen) {
    const Replica& replica = step.replica();
    take(replica, seen);
    for (const MemberId member : replica.reachability.heard) {
        if (member != replica.self()) step.send(member, seen);
    }
    // A coordinator that one member cannot hear is `partitioned`, and not among the heard ones.
    const MemberId coordinator = replica.coordinator();
    if (coordinator != no_member_id && !ledger::contains(replica.reachability.heard, coordinator))
        step.send(coordinator, seen);
}

void PowerEvidence::record(Step& step, const ClusterEntry& entry) {
    const Replica& replica = step.replica();
    if (!replica.coordinates() || !replica.has_applied_own_term()) return;
    std::erase_if(proposed_, [&](const auto& one) { return one.second <= replica.state.index; });
    const auto& seen = std::get<PowerReported>(entry.body);
    const std::pair key{seen.member, seen.device.name};
    if (!proposed_.contains(key) && step.propose_if_valid(entry))
        proposed_[key] = replica.raft.log().last().value;
}

bool PowerEvidence::is_off_since(const ClusterState& state, const AgreedMember& member,
                                 Instant since) const {
    const auto level = monitor_.fence_level_reporting_off(state, member, since);
    return level && may_end_wait(state, member, member.fence.levels[*level]);
}

std::optional<std::size_t> PowerEvidence::fence_level_reporting_off(
    const Replica& replica, const AgreedMember& member) const {
    if (ledger::contains(replica.reachability.heard, member.id)) return std::nullopt;
    return monitor_.fence_level_reporting_off(replica.state, member,
                                              replica.now - PowerMonitor::answer_lasts);
}

}  // namespace inquest::agreement
