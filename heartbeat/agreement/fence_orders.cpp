#include "heartbeat/agreement/fence_orders.hpp"

#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/fence_rules.hpp"
#include "heartbeat/core/cluster/power_off_rules.hpp"
#include "heartbeat/core/cluster/power_on_rules.hpp"
#include "heartbeat/ledger/membership.hpp"

#include <algorithm>
#include <utility>

namespace inquest::agreement {
namespace {

FenceRequest order_for(const ClusterState& state, const AgreedMember& target,
                       const FenceAttempt& attempt, std::size_t task, const FenceDevice& device) {
    return {.id = {attempt.index, static_cast<std::uint8_t>(task)},
            .device = device,
            .target = target.id,
            .node = target.name,
            .check_first = target.condemnation->attempts > 1 || target.condemnation->withdrawn,
            .identifies = attempt.check == PowerCheck::due &&
                          target.condemnation->cause == Cause::power_off &&
                          can_show_identity(state, target, device)};
}

bool awaits_any_device(const ClusterState& state) {
    return std::ranges::any_of(state.members, [](const AgreedMember& member) {
        return member.condemnation && awaits_device(*member.condemnation);
    });
}

/// By then a node that has booted has reported that to the current coordinator.
Instant boots_reported(const Replica& replica) {
    return after(replica.coordinator_since, self_report_grace);
}

bool is_any_boot_heard(const Reachability& reachability, MemberId member) {
    return ledger::contains(reachability.heard, member) ||
           ledger::contains(reachability.heard_by_any, member);
}

/// True if the heard node can rejoin as it is. A boot that a device may have cut off cannot, so
/// its power-off goes on.
bool can_rejoin(const Reachability& reachability, const AgreedMember& heard) {
    const Condemnation& stands = *heard.condemnation;
    if (!stands.requested_by.empty()) return false;
    if (!ledger::contains(reachability.heard_by_any, heard.id)) return true;
    return stands.cause == Cause::silence && stands.freed_vms.empty() &&
           stands.fenced_storages.empty() &&
           std::ranges::none_of(attempts_of(stands), [](const FenceAttempt* attempt) {
               return std::ranges::any_of(attempt->tasks, [](const FenceTask& task) {
                   return task.result == FenceStatus::done ||
                          (awaits_device(task) && task.proves == FenceProof::storage);
               });
           });
}

}  // namespace

FenceOrders::FenceOrders(const Replica& replica) {
    find_own_boot(replica);
    if (own_boot_index_) own_boot_index_ = 0;
}

void FenceOrders::find_own_boot(const Replica& replica) {
    if (own_boot_index_) return;
    const auto& boot = replica.settings.boot;
    const AgreedMember* self = replica.state.member(replica.self());
    if (!boot || (self != nullptr && self->incarnation >= boot->incarnation))
        own_boot_index_ = replica.state.index;
}

bool FenceOrders::is_in_boot_grace(const Replica& replica, const Condemnation& condemnation) const {
    const bool is_older = !own_boot_index_ || condemnation.index <= *own_boot_index_;
    return is_older && replica.now < after(replica.started, replica.state.timing.boot_grace);
}

// ---- Is the state current? ----------------------------------------------------------------------

void FenceOrders::confirm(const Replica& replica, Instant submitted) {
    confirmed_at_ = std::max(confirmed_at_.value_or(submitted), submitted);
    has_new_orders_ = has_new_orders_ || has_unissued(replica);
}

void FenceOrders::on_attempt_proposed(const Replica& replica) {
    own_attempt_ = {replica.raft.log().last(), replica.raft.term(), replica.now};
}

void FenceOrders::on_applied(const Replica& replica, const ledger::Entry& entry,
                             const ClusterEntry& read) {
    if (entry.index == own_attempt_.index && entry.term == own_attempt_.term)
        confirm(replica, own_attempt_.proposed_at);
    if (replica.coordinates() && std::holds_alternative<FenceBegun>(read.body))
        has_new_orders_ = true;
    find_own_boot(replica);
}

void FenceOrders::on_up_to_date(const Replica& replica) {
    has_new_orders_ = has_new_orders_ || awaits_any_device(replica.state);
}

bool FenceOrders::has_recent_read_barrier(const Replica& replica, Instant now) const {
    return replica.status == Replica::Status::member && !replica.awaits_rise() && confirmed_at_ &&
           now - *confirmed_at_ <= confirmation_lifetime;
}

bool FenceOrders::needs_barrier(const Replica& replica) const {
    return replica.status == Replica::Status::member && !replica.awaits_rise() &&
           !has_recent_read_barrier(replica, replica.now) && has_unissued(replica);
}

// ---- Orders -------------------------------------------------------------------------------------

std::map<FenceRequestId, FenceRequest> FenceOrders::due_orders(const Replica& replica) const {
    std::map<FenceRequestId, FenceRequest> all;
    for (const AgreedMember& target : replica.state.members) {
        if (!target.condemnation || !takes_results(replica.state, *target.condemnation)) continue;
        if (is_in_boot_grace(replica, *target.condemnation)) continue;
        for (const FenceAttempt* attempt : attempts_of(*target.condemnation)) {
            for (std::size_t task = 0; task < attempt->tasks.size(); ++task) {
                const FenceTask& part = attempt->tasks[task];
                const FenceDevice* device = replica.state.device(part.method.device);
                if (part.by != replica.self() || !awaits_device(part) || device == nullptr)
                    continue;
                FenceRequest order = order_for(replica.state, target, *attempt, task, *device);
                // After the receipt a running order goes on, and no new one is given.
                if (target.condemnation->receipt == Receipt::none || issued_.contains(order.id))
                    all.emplace(order.id, std::move(order));
            }
        }
    }
    return all;
}

bool FenceOrders::is_unissued(const FenceRequestId& id) const {
    const auto issued = issued_.find(id);
    return issued == issued_.end() ||
           (issued->second.stage == Issued::Stage::to_repeat && !issued->second.result);
}

bool FenceOrders::has_unissued(const Replica& replica) const {
    return std::ranges::any_of(due_orders(replica),
                               [&](const auto& order) { return is_unissued(order.first); });
}

/// An attempt from before this daemon's start may have outlasted a power cut of the site, and the
/// target's new boot may be what has restored the quorum. That boot gets time to report.
bool FenceOrders::waits_for_boot_report(const Replica& replica, const FenceRequest& order) const {
    const bool is_old =
        !own_boot_index_ || order.id.attempt <= std::max(*own_boot_index_, replica.restored_last);
    return is_old && replica.state.member(order.target)->condemnation->requested_by.empty() &&
           replica.now < boots_reported(replica);
}

/// An order that was given while its node was heard goes on: being heard has not acquitted it.
void FenceOrders::review(Step& step, const FenceRequest& order) {
    const auto found = issued_.find(order.id);
    if (found == issued_.end() || found->second.result) return;
    Issued& issued = found->second;
    const Replica& replica = step.replica();
    const AgreedMember& target = *replica.state.member(order.target);
    const bool is_heard = is_any_boot_heard(replica.reachability, target.id);
    issued.has_missed_node = issued.has_missed_node || !is_heard;
    const bool is_back =
        is_heard && issued.has_missed_node && can_rejoin(replica.reachability, target);
    if (issued.stage == Issued::Stage::runs) {
        if (!is_back) return;
        step.emit(DropFence{order.id});
    }
    const bool is_needed = !is_back && target.condemnation->receipt == Receipt::none;
    issued.stage = is_needed ? Issued::Stage::to_repeat : Issued::Stage::cancelled;
    if (replica.now >= issued.ends)
        issued.result = {order.id, FenceStatus::failed,
                         "cancelled, because the node was heard again"};
}

void FenceOrders::issue(Step& step) {
    const Replica& replica = step.replica();
    has_new_orders_ = false;
    std::map<FenceRequestId, FenceRequest> orders = due_orders(replica);
    std::erase_if(issued_, [&](const auto& issued) {
        const bool is_gone = !orders.contains(issued.first);
        if (is_gone) step.emit(DropFence{issued.first});
        return is_gone;
    });
    for (const auto& [id, order] : orders) {
        review(step, order);
        if (contradiction_of(*replica.state.member(order.target), order.device.name) == nullptr)
            continue;
        const auto [issued, is_new] = issued_.try_emplace(id);
        if (!is_new && !issued->second.result) step.emit(DropFence{id});
        issued->second.result = {id, FenceStatus::failed, "it does not switch this node"};
    }
    if (replica.status != Replica::Status::member || replica.coordinator() == no_member_id) return;
    if (!has_recent_read_barrier(replica, replica.now)) return;
    for (auto& [id, order] : orders) {
        if (waits_for_boot_report(replica, order)) continue;
        if (!is_unissued(id)) continue;
        const bool is_repeated = issued_.contains(id);
        // An earlier run of this daemon may have issued it too.
        if (id.attempt <= replica.restored_last || is_repeated) order.check_first = true;
        issued_[id] = {.ends = after(replica.now, order.device.timeout + fence_answer_time),
                       .has_missed_node = !is_any_boot_heard(replica.reachability, order.target),
                       .is_repeated = is_repeated};
        step.emit(std::move(order));
    }
}

Instant FenceOrders::next_deadline(const Replica& replica) const {
    const Instant reported = boots_reported(replica);
    const bool waits =
        replica.coordinator() != no_member_id && replica.now < reported && has_unissued(replica);
    return waits ? reported : never;
}

void FenceOrders::take(const FenceResult& result) {
    const auto issued = issued_.find(result.id);
    if (issued == issued_.end() || result.result == FenceStatus::awaited) return;
    FenceResult& taken = issued->second.result.emplace(result);
    // The node was heard, so the cancelled order may be what has switched it off.
    if (issued->second.is_repeated && taken.result == FenceStatus::done)
        taken.why = found_on_remark;
}

std::optional<FenceResultRecorded> FenceOrders::unrecorded_result(const Replica& replica) const {
    for (const AgreedMember& target : replica.state.members) {
        if (!target.condemnation) continue;
        for (const auto& [id, issued] : issued_) {
            const std::optional<FenceResult>& result = issued.result;
            if (!result || find_attempt(*target.condemnation, id.attempt) == nullptr) continue;
            return FenceResultRecorded{.member = target.id,
                                       .condemnation = target.condemnation->index,
                                       .attempt = id.attempt,
                                       .task = id.task,
                                       .by = replica.self(),
                                       .result = result->result,
                                       .why = result->why,
                                       .identity = result->identity};
        }
    }
    return std::nullopt;
}

}  // namespace inquest::agreement
