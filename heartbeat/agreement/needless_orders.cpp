#include "heartbeat/agreement/needless_orders.hpp"

#include "heartbeat/core/cluster/attempts.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

/// Longer than any order lasts. It bounds what a wrong clock of day can yield.
constexpr std::int64_t age_seconds_max = 3600;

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

/// A host that is heard, or was found on, has not lost its power. A device that was silent before
/// the condemnation gets no time: it would answer only when the power has returned.
void give_up_after_cut(Step& step, const AgreedMember& member, const PowerEvidence& power,
                       FenceOrders& orders) {
    const Replica& replica = step.replica();
    const Condemnation& stands = *member.condemnation;
    if (stands.receipt != Receipt::storage_cut || stands.cause != Cause::silence ||
        !stands.requested_by.empty() || !stands.freed_vms.empty() || stands.was_found_on ||
        ledger::contains(replica.reachability.heard, member.id))
        return;
    const std::int64_t now = replica.wall_seconds();
    const std::chrono::seconds age(now -
                                   std::clamp(stands.wall_seconds, now - age_seconds_max, now));
    const std::vector<std::string> silent = power.silent_devices(member, replica.now - age);
    for (const FenceAttempt* attempt : attempts_of(stands)) {
        Duration time = replica.state.timing.lease / 2;
        bool are_all_silent = true;
        for (const FenceTask& task : attempt->tasks) {
            if (awaits_device(task) && std::ranges::count(silent, task.method.device) == 0)
                are_all_silent = false;
            if (const FenceDevice* device = replica.state.device(task.method.device))
                time += configured_waits(*device);
        }
        if (are_all_silent || has_had_its_time(replica, *attempt, time))
            give_up_power_orders(step, *attempt, orders, "no answer, and its VMs are free");
    }
}

}  // namespace

void give_up_needless_orders(Step& step, const VmOwnership& vms, const PowerEvidence& power,
                             FenceOrders& orders) {
    const Replica& replica = step.replica();
    for (const AgreedMember& member : replica.state.members) {
        const auto& stands = member.condemnation;
        if (stands) give_up_after_cut(step, member, power, orders);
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
