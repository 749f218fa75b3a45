// Hands each event to the parts that it concerns.
#include "heartbeat/agreement/agreement.hpp"

#include "heartbeat/agreement/levels.hpp"
#include "heartbeat/agreement/needless_orders.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "heartbeat/wire/bus/ledger_codec.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace inquest::agreement {
namespace {

/// True if this message of the leader shows that the follower has every commit.
bool shows_nothing_newer(const ledger::Message& message, const ledger::Ledger& raft) {
    const auto* append = std::get_if<ledger::Append>(&message.body);
    return append != nullptr && message.from == raft.leader() && append->commit == raft.committed();
}

}  // namespace

class Agreement::OwnStep final : public Step {
 public:
    OwnStep(Agreement& agreement, Actions& out)
        : Step(agreement.replica_, out), agreement_(agreement) {}

    Blocker propose(const ClusterEntry& entry) override {
        const auto event = agreement_.in_flight_.propose(replica(), entry);
        if (!event) return event.error();
        agreement_.step_raft(*this, *event);
        return agreement_.in_flight_.last_blocker();
    }
    bool is_in_flight(RequestId request) const override {
        return agreement_.in_flight_.contains(request);
    }

 private:
    Agreement& agreement_;
};

tl::expected<Agreement, std::string> Agreement::open(const Settings& settings,
                                                     ledger::Restored restored, Instant now) {
    ClusterState state;
    if (restored.snapshot.index != ledger::Index{}) {
        auto read = wire::decode_state(restored.snapshot.bytes);
        if (!read || read->index != restored.snapshot.index.value) {
            const auto level = wire::level_of_state(restored.snapshot.bytes);
            if (level && *level > supported_level)
                return tl::unexpected(
                    fmt::format("the ledger was written by {}: install that release of Inquest, or "
                                "the one that the other nodes run",
                                first_version_of(*level)));
            return tl::unexpected<std::string>("the ledger's snapshot is damaged");
        }
        state = std::move(*read);
    }
    return Agreement(settings, std::move(restored), std::move(state), now);
}

Agreement::Agreement(const Settings& settings, ledger::Restored restored, ClusterState state,
                     Instant now)
    : replica_(settings, std::move(restored), std::move(state), now),
      reporter_(replica_),
      keys_(replica_.state.index),
      condemnations_(now),
      power_(replica_.self()),
      attempts_(replica_),
      orders_(replica_),
      vms_(replica_.state.index),
      version_needed_(tail_.scan(replica_)),
      coordinate_due_(now) {
    followers_.on_applied(replica_.state);
}

void Agreement::step(Instant now, const Event& event, Actions& out) {
    if (replica_.status == Replica::Status::failed) return;
    replica_.now = now;
    OwnStep current(*this, out);
    std::visit([&](const auto& one) { on(current, one); }, event);
    finish(current);
}

void Agreement::finish(Step& step) {
    replica_.lacks_entries = restored_.lacks_entries(replica_);
    if (auto version = tail_.scan(replica_); !version_needed_) version_needed_ = std::move(version);
    if (version_needed_ && !replica_.outdated) {
        replica_.outdated = version_needed_;
        step.emit(Outdated{*version_needed_});
    }
    replica_.follow_timing();
    replica_.pace_requests();
    requests_.settle(step);

    const CoordinatorChanged current{coordinator(), replica_.raft.term().value};
    if (current.coordinator == announced_.coordinator &&
        (current.coordinator == no_member_id || current.term == announced_.term))
        return;
    announced_ = current;
    replica_.coordinator_since = step.now();
    requests_.on_new_coordinator(step.now());
    step.emit(current);
}

LedgerView Agreement::ledger_view() const {
    LedgerView view = tail_.view(replica_);
    view.is_stranded = vms_.is_stranded(replica_.now);
    return view;
}

Instant Agreement::next_deadline() const {
    if (replica_.status == Replica::Status::failed) return never;
    if (orders_.has_new_orders()) return replica_.now;
    Instant next = std::min(
        {raft_deadline(replica_), orders_.next_deadline(replica_), requests_.next_deadline()});
    if (!is_suspended()) next = std::min(next, restored_.next_deadline());
    if (!is_suspended() && !awaits_rise())
        next = std::min(
            {next, power_.next_deadline(), power_offs_.next_deadline(), vms_.next_deadline()});
    if (coordinator() != no_member_id)
        next = std::min(next, coordinates() ? coordinate_due_ : reporter_.next_deadline());
    return next;
}

// ---- Time ---------------------------------------------------------------------------------------

void Agreement::on(Step& step, const Wake& wake) {
    replica_.last_wake = wake;
    replica_.last_wake_at = step.now();
    replica_.bus_loads_keys = wake.bus_loads_keys;
    if (wake.bus_loads_keys) followers_.take(replica_, replica_.self(), LoadingReport{});
    if (const auto ahead = seconds_ahead())
        attempts_.holds().date_fences(state(), step.now(), wake.wall_seconds - *ahead);
    const bool waits = campaigns_late(replica_) && step.now() < raft_deadline(replica_);
    if (!is_suspended() && !waits) step_raft(step, ledger::Wake{});
    requests_.send_due({step, keys_, followers_}, reporter_);
    orders_.issue(step);
    if (is_suspended()) return;
    if (!awaits_rise()) give_up_needless_orders(step, vms_, power_, orders_);
    follow_heartbeats(step);
    restored_.ask_if_due(step);
    if (!awaits_rise()) vms_.report_if_due(step, reporter_);
    coordinate(step);
    reporter_.report_if_due(step);
}

/// The coordinator's own duties, one entry at a time. It derives them from the state, which must
/// show its earlier proposals. A duty that cannot be done yet does not delay the others.
void Agreement::coordinate(Step& step) {
    if (!coordinates() || step.now() < coordinate_due_) return;
    coordinate_due_ = step.now() + replica_.settings.poll_interval();
    if (!replica_.is_all_committed() || !replica_.has_committed_own_term()) return;
    if (awaits_rise()) return leave_old_level(step);
    std::vector<ClusterEntry::Body> due = keys_.due(replica_, followers_);
    if (auto level = followers_.next_level(replica_)) due.emplace_back(std::move(*level));
    std::ranges::move(vms_.due(replica_), std::back_inserter(due));
    if (const auto expired = attempts_.expired_order(replica_)) due.emplace_back(*expired);
    for (ClusterEntry::Body& body : due) {
        if (step.propose_if_valid(replica_.own_entry(std::move(body)))) return;
    }
}

/// If most voters run an older release, one of them must coordinate: this node would do nothing.
void Agreement::leave_old_level(Step& step) {
    const Duration patience = reports_missed_max * replica_.settings.report_interval;
    if (auto level = followers_.next_level(replica_))
        step.propose_if_valid(replica_.own_entry(std::move(*level)));
    else if (step.now() >= after(replica_.coordinator_since, patience))
        step_raft(step, ledger::StepDown{});
}

// ---- This node's disk, core, devices and guard --------------------------------------------------

/// A write that was requested before the disk turned bad still completes.
void Agreement::on(Step& step, const ledger::Persisted& persisted) {
    if (persisted.number <= replica_.last_write_requested)
        replica_.last_write_done = std::max(replica_.last_write_done, persisted.number);
    if (!replica_.outdated) step_raft(step, persisted);
}

/// A write that ends late can still make a suspended candidate the leader. It then checks its
/// quorum first.
void Agreement::on(Step& step, const DiskStatus& disk) {
    const bool was_suspended = is_suspended();
    if (disk.space != DiskStatus::Space::enough && coordinates())
        step_raft(step, ledger::StepDown{});
    replica_.space = disk.space;
    if (was_suspended && coordinates()) step_raft(step, ledger::Wake{});
}

void Agreement::on(Step& step, const Ask& ask) {
    if (requests_.submit(step, ask)) requests_.send_due({step, keys_, followers_}, reporter_);
}

void Agreement::on(Step& step, const Proposals& proposals) {
    if (awaits_rise()) return;
    if (!coordinates()) return grant_ages_.report(step, proposals);
    if (!replica_.has_committed_own_term()) return;
    condemnations_.propose(
        {{step, proposals, power_, orders_}, attempts_, tail_, vms_, followers_, grant_ages_});
}

void Agreement::on(Step& step, const Reachability& reachability) {
    if (reachability.heard != replica_.reachability.heard) leadership_.on_heard_members_changed();
    replica_.reachability = reachability;
    if (!is_suspended()) follow_heartbeats(step);
}

void Agreement::follow_heartbeats(Step& step) {
    if (leadership_.must_step_down(replica_)) step_raft(step, ledger::StepDown{});
    if (awaits_rise()) return;
    power_.poll(step);
    devices_.poll(step);
    power_offs_.poll(step);
}

void Agreement::on(Step& step, const PowerResult& result) {
    const std::optional<PowerOffReport> seen = power_.take(replica_, result);
    if (is_suspended() || awaits_rise()) return;
    devices_.take(replica_, result);
    follow_heartbeats(step);
    if (seen) power_.broadcast(step, *seen);
}

void Agreement::on(Step&, const FenceResult& result) { orders_.take(result); }

void Agreement::on(Step&, const OwnBmc& own) { devices_.take(own); }

void Agreement::on(Step&, const DeviceProbe& probe) { attempts_.take(state(), probe); }

void Agreement::on(Step& step, const PanicAnnounced& panic) {
    if (const AgreedMember* member = state().member(panic.member))
        condemnations_.on_panic(*member, step.now());
}

void Agreement::on(Step& step, const placement::HypervisorStatus& seen) {
    vms_.take(seen, step.now());
}

// ---- Other members ------------------------------------------------------------------------------

/// A restored voter may need the answers of all voters, also of one whose disk is full.
void Agreement::answer_while_suspended(Step& step, const Heard& heard) {
    if (heard.channel != Channel::request || state().member(heard.from) == nullptr) return;
    const auto request = decode_request(heard.body);
    if (const auto* query = request ? std::get_if<LogQuery>(&*request) : nullptr)
        step.reply(heard.from, restored_.answer(replica_, heard.from, *query));
}

void Agreement::on(Step& step, const Heard& heard) {
    if (is_suspended()) return answer_while_suspended(step, heard);
    switch (heard.channel) {
        case Channel::ledger:
        case Channel::snapshot: {
            const auto sort = heard.channel == Channel::snapshot ? wire::LedgerSort::chunk
                                                                 : wire::LedgerSort::ordinary;
            if (const auto message = wire::decode(heard.body, {heard.from, replica_.self(), sort}))
                return receive(step, *message);
            break;
        }
        case Channel::request:
            if (const auto request = decode_request(heard.body))
                return receive(step, heard.from, *request);
            break;
        case Channel::reply: {
            const auto answer = decode_answer(heard.body);
            if (!answer) break;
            if (const auto* clock = std::get_if<ClockReport>(&*answer))
                return reporter_.take(replica_, heard.from, *clock);
            if (const auto* status = std::get_if<LogStatus>(&*answer))
                return restored_.take(replica_, heard.from, *status);
            return requests_.take(step, heard.from, std::get<Reply>(*answer), reporter_);
        }
    }
    ++refusals_.malformed;
}

void Agreement::receive(Step& step, const ledger::Message& message) {
    if (restored_.ignores(replica_, message)) return;
    if (leadership_.ignores(replica_, message)) return;
    if (!version_needed_) version_needed_ = version_needed(message);
    if (version_needed_) return;
    step_raft(step, ledger::Received{message});
    if (shows_nothing_newer(message, replica_.raft)) orders_.on_up_to_date(replica_);
}

void Agreement::receive(Step& step, MemberId from, const Request& request) {
    const bool is_member = state().member(from) != nullptr;
    const bool is_for_us = is_member && coordinates();
    if (const auto* seen = std::get_if<PowerOffReport>(&request))
        return power_.take(replica_, *seen);
    if (const auto* query = std::get_if<LogQuery>(&request); query != nullptr && is_member) {
        step_raft(step, ledger::FollowerRestored{from});
        return step.reply(from, restored_.answer(replica_, from, *query));
    }
    if (const auto* level = std::get_if<LevelReport>(&request)) {
        if (is_for_us) followers_.take(replica_, from, *level);
        return;
    }
    if (const auto* loading = std::get_if<LoadingReport>(&request); loading != nullptr && is_member)
        return followers_.take(replica_, from, *loading);
    if (const auto* resources = std::get_if<ResourceReport>(&request);
        resources != nullptr && is_member)
        return vms_.take(from, *resources, step.now());
    if (const auto* finding = std::get_if<FindingReport>(&request); finding != nullptr && is_member)
        return vms_.take(from, *finding);
    if (const auto* age = std::get_if<GrantAgeReport>(&request); age != nullptr && is_member)
        return grant_ages_.take(state(), from, *age);
    if (const auto* report = std::get_if<ProgressReport>(&request); report != nullptr && is_for_us)
        return followers_.take(step, from, *report);
    const auto* entry = std::get_if<ClusterEntry>(&request);
    if (entry != nullptr && entry->asked_by == from) {
        if (std::holds_alternative<PowerReported>(entry->body)) return power_.record(step, *entry);
        if (is_member && devices_.record(step, *entry)) return;
        if (is_for_us && entry->request != RequestId{})
            return step.reply(from, Admission{step, keys_, followers_}.admit(*entry));
    }
    ++refusals_.not_for_us;
}

}  // namespace inquest::agreement
