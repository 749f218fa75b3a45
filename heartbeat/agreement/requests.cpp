#include "heartbeat/agreement/requests.hpp"

#include "heartbeat/wire/bus/cluster_codec.hpp"

#include <algorithm>

namespace inquest::agreement {
namespace {

using Stage = RequestStatus::Stage;

/// The coordinator has replied that it does not append the request yet.
bool is_delayed(Blocker blocker) {
    return blocker != Blocker::none && blocker != Blocker::no_answer &&
           blocker != Blocker::no_coordinator;
}

RequestStatus status_of(const HandledRequest& handled, std::optional<Blocker> withdrawn_for) {
    if (handled.outcome != EntryRefusal::withdrawn)
        return {Stage::handled, Blocker::none, handled.outcome, handled.index};
    return {.stage = Stage::expired,
            .blocker = withdrawn_for.value_or(Blocker::none),
            .index = handled.index};
}

/// A member that cannot decode a committed entry exits, so the entry must survive a round trip.
bool is_well_formed(const ClusterEntry& entry) {
    return entry.request != RequestId{} && wire::decode_entry(wire::encode(entry)) == entry;
}

}  // namespace

/// A request that was answered starts again; the state knows whether it was applied.
bool Requests::submit(Step& step, const Ask& ask) {
    const RequestId id = ask.entry.request;
    if (!is_well_formed(ask.entry)) {
        step.emit(Answered{id, {Stage::refused, Blocker::none, EntryRefusal::malformed, 0}});
        return false;
    }
    if (const auto open = open_.find(id); open != open_.end() && !open->second.is_waiting())
        open_.erase(open);
    if (!open_.contains(id) && !make_room()) {
        step.emit(Answered{id, {Stage::expired, Blocker::busy, {}, 0}});
        return false;
    }
    const Instant now = step.now();
    open_.try_emplace(
        id, Open{.entry = ask.entry, .asked_at = now, .deadline = ask.deadline, .next_try = now});
    if (const HandledRequest* handled = step.state().request(id)) open_.at(id).handled = *handled;
    return true;
}

/// Forgets the oldest answered request if it must: a newer answer may not have been fetched yet.
/// False if all of them still wait.
bool Requests::make_room() {
    if (open_.size() < open_requests_max) return true;
    const auto oldest = std::ranges::min_element(open_, {}, [](const auto& open) {
        return open.second.is_waiting() ? never : open.second.asked_at;
    });
    if (oldest->second.is_waiting()) return false;
    open_.erase(oldest);
    return true;
}

void Requests::send_due(const Admission& admission, ProgressReporter& reporter) {
    const Instant now = admission.step.now();
    for (auto& [id, request] : open_) {
        if (request.is_waiting() && now >= request.next_try && now < request.deadline &&
            !request.handled)
            send(request, admission, reporter);
    }
}

void Requests::send(Open& request, const Admission& admission, ProgressReporter& reporter) {
    Step& step = admission.step;
    const Replica& replica = step.replica();
    RequestStatus& status = request.status;
    request.next_try = step.now() + replica.settings.poll_interval();
    request.entry.asked_after = replica.state.index;
    if (replica.is_suspended()) {
        status.blocker = replica.outdated ? Blocker::outdated : Blocker::no_space;
    } else if (replica.coordinator() == no_member_id) {
        status.blocker = Blocker::no_coordinator;
    } else if (replica.awaits_rise()) {
        status.blocker = Blocker::node_behind;
    } else if (replica.coordinates()) {
        const Reply reply = admission.admit(request.entry);
        if (step.is_in_flight(request.entry.request)) status.was_sent = true;
        apply_reply(step, request, reply, reporter);
    } else {
        request.next_try = step.now() + replica.settings.ask_again;
        // The last reply's blocker stands until a copy goes unanswered.
        if (request.is_unanswered || status.blocker == Blocker::no_coordinator)
            status.blocker = Blocker::no_answer;
        status.was_sent = true;
        request.is_unanswered = true;
        step.send(replica.coordinator(), request.entry);
    }
}

/// Only the current coordinator's reply counts. A deposed one may refuse a request that its
/// successor has appended.
void Requests::take(Step& step, MemberId from, const Reply& reply, ProgressReporter& reporter) {
    const Replica& replica = step.replica();
    const auto open = open_.find(reply.request);
    const bool current = from == replica.coordinator() && reply.term == replica.raft.term().value;
    if (open == open_.end() || !open->second.is_waiting() || !current) return;
    Open& request = open->second;
    request.is_unanswered = false;
    apply_reply(step, request, reply, reporter);
}

void Requests::apply_reply(Step& step, Open& request, const Reply& reply,
                           ProgressReporter& reporter) {
    request.status.blocker = reply.blocker;
    // The missing report may be this node's own.
    if (reply.blocker == Blocker::members_behind || reply.blocker == Blocker::majority_away)
        reporter.hurry();
    if (reply.refusal == EntryRefusal::none) return;
    request.status.stage = Stage::refused;
    request.status.outcome = reply.refusal;
    step.emit(Answered{request.entry.request, request.status});
}

void Requests::settle(Step& step) {
    for (auto& [id, request] : open_) {
        if (!request.is_waiting()) continue;
        if (request.handled)
            request.status = status_of(*request.handled, request.withdrawn_for);
        else if (step.now() >= request.deadline)
            expire(step.replica(), request);
        if (!request.is_waiting()) step.emit(Answered{id, request.status});
    }
}

/// A copy that was sent may arrive at any time, whatever the coordinator has replied. So only an
/// entry can withdraw a request; the first of the two in the log counts.
void Requests::expire(const Replica& replica, Open& request) {
    RequestStatus& status = request.status;
    const bool withdraws = status.was_sent && !request.withdrawn_for &&
                           is_delayed(status.blocker) && !is_node_report(request.entry);
    if (!withdraws) {
        status.stage = Stage::expired;
        status.blocker = request.withdrawn_for.value_or(status.blocker);
        return;
    }
    request.withdrawn_for = status.blocker;
    request.entry.body = NoChange{EntryRefusal::withdrawn};
    request.deadline = replica.now + withdrawal_time;
    request.next_try = replica.now;
}

/// Records the outcome at once: one step may apply more entries than the state remembers requests.
std::optional<Instant> Requests::on_applied(const ClusterState& state, RequestId id) {
    const auto open = open_.find(id);
    const HandledRequest* handled = state.request(id);
    if (open == open_.end() || handled == nullptr || open->second.handled) return std::nullopt;
    open->second.handled = *handled;
    return open->second.asked_at;
}

/// The snapshot may have skipped a request and forgotten it. Its outcome is then unknown, and it
/// must not be sent again.
std::optional<Instant> Requests::on_snapshot(const Replica& replica, std::uint64_t applied_before) {
    std::optional<Instant> newest;
    for (auto& [id, request] : open_) {
        newest = std::max(newest, on_applied(replica.state, id));
        if (request.handled || !request.status.was_sent) continue;
        if (!has_forgotten(replica.state, applied_before)) continue;
        request.status.blocker = Blocker::no_answer;
        request.deadline = replica.now;
    }
    return newest;
}

void Requests::on_new_coordinator(Instant now) {
    for (auto& [id, request] : open_) request.next_try = now;
}

Instant Requests::next_deadline() const {
    Instant next = never;
    for (const auto& [id, request] : open_) {
        if (request.is_waiting()) next = std::min({next, request.next_try, request.deadline});
    }
    return next;
}

std::optional<RequestStatus> Requests::status(const ClusterState& state, RequestId id) const {
    if (const auto open = open_.find(id); open != open_.end()) return open->second.status;
    if (const HandledRequest* handled = state.request(id)) return status_of(*handled, std::nullopt);
    return std::nullopt;
}

}  // namespace inquest::agreement
