#include "heartbeat/daemon/membership/agreement_runner.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/core/cluster/cluster_rules.hpp"
#include "heartbeat/core/cluster/fence_story.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/fencing/vm_holds.hpp"
#include "heartbeat/wire/bus/agreed_keys.hpp"
#include "heartbeat/wire/bus/history_message.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

namespace inquest::daemon {
namespace {

constexpr std::size_t history_inbox_max = 64;

decltype(agreement::Wake::spare_key) spare_key_for(const agreement::Agreement& agreement) {
    if (!agreement.coordinates() || agreement.state().token_keys.empty()) return std::nullopt;
    return wire::draw_key({}).key;
}

agreement::Channel channel_of(bus::Kind kind) {
    switch (kind) {
        case bus::Kind::snapshot: return agreement::Channel::snapshot;
        case bus::Kind::request: return agreement::Channel::request;
        case bus::Kind::reply: return agreement::Channel::reply;
        case bus::Kind::ledger:
        case bus::Kind::probe:
        case bus::Kind::sight:
        case bus::Kind::guests: break;
    }
    return agreement::Channel::ledger;
}

bus::Kind kind_of(agreement::Channel channel) {
    switch (channel) {
        case agreement::Channel::ledger: return bus::Kind::ledger;
        case agreement::Channel::snapshot: return bus::Kind::snapshot;
        case agreement::Channel::request: return bus::Kind::request;
        case agreement::Channel::reply: break;
    }
    return bus::Kind::reply;
}

}  // namespace

AgreementRunner::AgreementRunner(Parts parts)
    : identity_(parts.identity),
      callbacks_(std::move(parts.callbacks)),
      has_lease_(std::move(parts.has_lease)),
      agreement_(std::move(parts.agreement)),
      bus_(parts.io, parts.here, parts.keyring, parts.journal,
           [this](const bus::Message& message) { receive(message); }),
      disk_(parts.io, *this, std::move(parts.database), std::move(parts.write_error),
            callbacks_.on_disk_recovered),
      timer_(parts.io),
      admission_(*this, parts.journal, parts.secret, callbacks_.on_joined),
      vms_(*this),
      versions_(*this),
      fence_(parts.io, *this, parts.journal, parts.fenced, [this] { return storage_context(); }) {}

AgreementRunner::~AgreementRunner() = default;

void AgreementRunner::begin(const std::string& own_name) {
    name_ = own_name;
    bus_.begin();
    disk_.update_own_state();
    // The replay of the log at the start may have met a later release's entry.
    if (const auto& release = agreement_.outdated()) carry(agreement::Outdated{*release});
    timer_.on_expiry([this] { wake(); });
    fence_.plan_probes();
    fence_.storage().step();
    wake();
}

/// A suspended agreement sets no timer, so the reports of such a node leave from here.
void AgreementRunner::tick(DiskEvidence of_run_record) {
    disk_.tick(std::move(of_run_record));
    versions_.send_if_due();
    vms_.report_missing_guard();
}

void AgreementRunner::set_self_fencing(const std::optional<Watchdog>& watchdog, RunningVms guests) {
    admission_.set_self_fencing(watchdog, guests);
    fence_.storage().step();
}

/// A node that cannot reach the storage of any VM takes none, however healthy its hypervisor is.
void AgreementRunner::take(GuardReports guard) {
    if (guard.status && guard.status->error.empty()) {
        guard.status->error = fencing::node_hold(storage_access(), agreement_.state());
        if (!guard.status->error.empty()) guard.status->error_kind = wire::HostError::other;
    }
    vms_.take(std::move(guard), storage_access());
}

std::optional<std::string> AgreementRunner::error() const {
    if (auto disk = disk_error(disk_of(identity_.self))) return disk;
    std::vector<std::string> awaited;
    for (const MemberId voter : agreement_.awaited_voters()) awaited.push_back(name_of(voter));
    if (!awaited.empty())
        return fmt::format(
            "this node's ledger comes from another machine, so it does not vote until a "
            "coordinator or all voters have answered; it waits for {}",
            listing(awaited));
    if (agreement_.is_slow_to_load_keys(identity_.self))
        return "its bus has not loaded the new key, so key changes and removals wait: if that "
               "lasts, restart inquestd";
    if (agreement_.awaits_rise() && agreement_.follows_coordinator() && !agreement_.coordinates())
        return fmt::format(
            "the cluster still follows the rules of release {}, so this node starts and fences "
            "nothing: upgrade the other nodes too",
            first_version_of(agreement_.state().level));
    return admission_.error();
}

fencing::Context AgreementRunner::storage_context() const {
    const Instant now = read_clocks().now;
    return {
        .state = agreement_.state(),
        .now = now,
        .has_recent_read_barrier = agreement_.has_recent_read_barrier(now),
        .has_coordinator = agreement_.coordinator() != no_member_id && agreement_.is_caught_up(),
        .has_lease = has_lease_(),
        .guests = admission_.guests(),
        .has_only_own_vms = vms_.reports().has_only_own_vms(agreement_.state()),
        .reachability = agreement_.reachability(),
        .wall_seconds = read_clocks().realtime / std::chrono::seconds(1)};
}

// ---- Steps --------------------------------------------------------------------------------------

void AgreementRunner::wake() {
    bus_.receive();
    step(agreement::Wake{wall_seconds(), spare_key_for(agreement_), bus_.loads_keys()});
    bus_.tick(agreement_.ledger());
    admission_.submit_next();
    fence_.submit_result();
    versions_.send_if_due();
    fence_.run_probes();
    arm_timer();
}

void AgreementRunner::receive(const bus::Message& message) {
    if (message.kind == bus::Kind::probe) return;
    if (message.kind == bus::Kind::sight) {
        if (auto text = wire::decode_history_message(message.body);
            text && history_inbox_.size() < history_inbox_max)
            history_inbox_.emplace_back(message.sender, std::move(*text));
        health_reports_.take(message, read_clocks().now);
        disk_.take_report(message);
        versions_.take_report(message);
        return fence_.take_report(message);
    }
    if (message.kind == bus::Kind::guests) {
        if (vms_.take(message)) callbacks_.on_disk_report();
        return;
    }
    step(agreement::Heard{message.sender, channel_of(message.kind), message.body});
}

void AgreementRunner::send_history(MemberId to, const std::string& text) {
    if (agreement_.state().member(to) != nullptr)
        bus_.send(to, bus::Kind::sight, wire::encode_history_message(text));
}

void AgreementRunner::submit(RequestId request, ClusterEntry::Body body, Duration time) {
    vms_.track_adoption(request, body);
    ClusterEntry entry{
        .request = request, .asked_by = identity_.self, .wall_seconds = wall_seconds()};
    entry.body = std::move(body);
    step(agreement::Ask{entry, read_clocks().now + time});
}

void AgreementRunner::step(const agreement::Event& event) {
    agreement_.step(read_clocks().now, event, actions_);
    update_core();
    carry_out();
    if (agreement_.is_caught_up() && !std::exchange(was_caught_up_, true))
        callbacks_.on_caught_up();
    arm_timer();
}

/// It runs before an acknowledgement leaves, because peers may count on the entry from then on.
void AgreementRunner::update_core() {
    const LedgerView update = agreement_.ledger_view();
    if (update == ledger_update_) return;
    ledger_update_ = update;
    callbacks_.on_ledger_update(update);
}

/// An action may cause another step, which queues actions of its own.
void AgreementRunner::carry_out() {
    agreement::Actions actions;
    actions.swap(actions_);
    for (agreement::Action& action : actions)
        std::visit([this](auto& asked) { carry(asked); }, action);
}

void AgreementRunner::arm_timer() {
    timer_.set(std::min(agreement_.next_deadline(), fence_.next_deadline()));
}

// ---- Actions ------------------------------------------------------------------------------------

void AgreementRunner::carry(ledger::Persist& persist) {
    if (disk_.write(std::move(persist))) return;
    callbacks_.on_fatal_error(
        "the ledger's disk has stalled for too long: fix the disk, then restart inquestd");
}

void AgreementRunner::carry(const agreement::SendMessage& message) {
    bus_.send(message.to, kind_of(message.channel), message.body);
}

void AgreementRunner::carry(const agreement::Applied& applied) {
    if (std::holds_alternative<NoChange>(applied.entry.body)) return fence_.storage().step();
    if (!settles_request(applied.outcome)) return;
    // A definition takes up to a thousand parts, and only its sender waits for them.
    if (std::holds_alternative<DefinitionPart>(applied.entry.body)) return vms_.submit_requests();
    if (std::holds_alternative<HardwareReported>(applied.entry.body)) return state_changed();
    // An "on" follows every boot, and is not worth an event.
    if (const auto* seen = std::get_if<PowerReported>(&applied.entry.body); seen && seen->is_on)
        return state_changed();
    Transition event = transition(Transition::Kind::agreed);
    event.peer = name_of(applied.entry.asked_by);
    event.to = word(applied.outcome);
    event.facts = fmt::format("index={}", applied.index);
    if (const std::string facts = fence_facts(agreement_.state(), applied.entry);
        !facts.empty() && applied.outcome == EntryRefusal::none)
        event.facts += " " + facts;
    if (const auto* sent = std::get_if<Notified>(&applied.entry.body))
        event.facts += fmt::format(" notified={} topics={}", sent->target, sent->topics);
    event.facts += " " + applied.facts;
    const std::int64_t now = wall_seconds() - agreement_.seconds_ahead().value_or(0);
    event.reason = applied.sentence + lateness_remark(applied.entry.wall_seconds, now);
    callbacks_.report(event);
    if (applied.outcome != EntryRefusal::none) return;
    fence_.storage().take(applied);
    const auto* assigned = std::get_if<VmAssigned>(&applied.entry.body);
    state_changed(assigned != nullptr && !assigned->has_copy ? StateChange::vm_start
                                                             : StateChange::any);
    // `inquest join` returns soon, and the node must be able to restart or fail as a member then.
    if (std::holds_alternative<Joined>(applied.entry.body) &&
        applied.entry.asked_by == identity_.self)
        admission_.submit_next();
}

void AgreementRunner::state_changed(StateChange change) {
    fence_.follow_devices();
    if (change == StateChange::any) vms_.forget_removed();
    disk_.forget_removed_members();
    fence_.storage().step();
    vms_.submit_requests();
    callbacks_.on_state(agreement_.state(), change);
}

void AgreementRunner::carry(const agreement::Answered& answered) {
    admission_.take(answered);
    key_requests_.take(answered);
    fence_.take(answered);
}

void AgreementRunner::carry(const agreement::CoordinatorChanged& changed) {
    Transition event = transition(Transition::Kind::coordinator);
    const auto shown = [&](MemberId member) {
        return member == no_member_id ? std::string("none") : name_of(member);
    };
    event.peer = name_;
    event.from = shown(coordinator_);
    event.to = shown(changed.coordinator);
    event.facts = fmt::format("term={}", changed.term);
    coordinator_ = changed.coordinator;
    callbacks_.report(event);
}

void AgreementRunner::carry(const agreement::Dismissed&) {
    callbacks_.on_removed("a committed change has removed this node from the cluster");
}

void AgreementRunner::carry(const agreement::Diverged& diverged) {
    admission_.fail(fmt::format(
        "the cluster state of {} differs from this node's at entry {}: one of the two has a faulty "
        "disk or program",
        name_of(diverged.member), diverged.index));
}

void AgreementRunner::carry(const agreement::Unreadable& unreadable) {
    callbacks_.on_fatal_error(
        fmt::format("entry {} of the ledger is not understood: a later version of "
                    "inquestd wrote it: install that version here too",
                    unreadable.index));
}

/// The VMs keep running, and the watchdog is fed, as long as the peers grant this node a lease.
void AgreementRunner::carry(const agreement::Outdated& outdated) {
    admission_.fail(fmt::format(
        "the cluster runs Inquest {} or later, and this node an older one: it takes no part until "
        "it is upgraded (its VMs keep running): install the release that the other nodes run, then "
        "`systemctl restart inquestd`",
        outdated.version));
}

}  // namespace inquest::daemon
