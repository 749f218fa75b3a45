#include "heartbeat/agreement/needless_orders.hpp"

#include "heartbeat/core/cluster/attempts.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

bool reports_no_hung_storage(const placement::Hosts& hosts, MemberId member) {
    using placement::Finding;
    const auto host = std::ranges::find(hosts, member, &placement::Host::member);
    if (host == hosts.end() || !host->is_heard() || host->is_stranded || !host->resources.ready)
        return false;
    return !host->findings ||
           std::ranges::count(*host->findings, Finding::Kind::storage_hung, &Finding::kind) == 0;
}

/// A device that works gets some time, since its "off" may be under way. A wrong clock
/// of day only shifts that moment.
bool has_had_its_time(const Replica& replica, const FenceAttempt& attempt, Duration time) {
    const auto patience = std::chrono::floor<std::chrono::seconds>(time);
    return attempt.wall_seconds <= replica.wall_seconds() - patience.count() ||
           attempt.wall_seconds >= replica.wall_seconds() + patience.count();
}

void give_up_power_orders(Step& step, const FenceAttempt& attempt, FenceOrders& orders,
                          const char* why) {
    const Replica& replica = step.replica();
    for (std::size_t position = 0; position < attempt.tasks.size(); ++position) {
        const FenceTask& task = attempt.tasks[position];
        // The failure must not overwrite a device's own answer.
        if (orders.unrecorded_result(replica)) return;
        if (!awaits_device(task) || task.proves != FenceProof::power) continue;
        const FenceRequestId id{attempt.index, static_cast<std::uint8_t>(position)};
        orders.take({id, FenceStatus::failed, why});
        // Only an order that this member has issued takes a result.
        if (orders.unrecorded_result(replica)) step.emit(DropFence{id});
    }
}

/// A host that is heard, or was found on, has not lost its power.
void give_up_after_cut(Step& step, const AgreedMember& member, FenceOrders& orders) {
    const Replica& replica = step.replica();
    const Condemnation& stands = *member.condemnation;
    if (stands.receipt != Receipt::storage_cut || stands.cause != Cause::silence ||
        !stands.requested_by.empty() || !stands.freed_vms.empty() || stands.was_found_on ||
        ledger::contains(replica.reachability.heard, member.id))
        return;
    for (const FenceAttempt* attempt : attempts_of(stands)) {
        Duration time = replica.state.timing.lease / 2;
        for (const FenceTask& task : attempt->tasks) {
            if (const FenceDevice* device = replica.state.device(task.method.device))
                time += configured_waits(*device);
        }
        if (has_had_its_time(replica, *attempt, time))
            give_up_power_orders(step, *attempt, orders, "no answer, and its VMs are free");
    }
}

}  // namespace

void give_up_needless_orders(Step& step, const VmOwnership& vms, FenceOrders& orders) {
    const Replica& replica = step.replica();
    for (const AgreedMember& member : replica.state.members) {
        const auto& stands = member.condemnation;
        if (stands) give_up_after_cut(step, member, orders);
        if (!stands || stands->cause != Cause::lost_storage || !stands->requested_by.empty() ||
            stands->receipt != Receipt::none)
            continue;
        if (!ledger::contains(replica.reachability.heard, member.id) ||
            !reports_no_hung_storage(vms.hosts(replica), member.id))
            continue;
        for (const FenceAttempt* attempt : attempts_of(*stands)) {
            if (has_had_its_time(replica, *attempt, replica.state.timing.lease / 3))
                give_up_power_orders(step, *attempt, orders,
                                     "no answer, and the node has its storage again");
        }
    }
}

}  // namespace inquest::agreement
