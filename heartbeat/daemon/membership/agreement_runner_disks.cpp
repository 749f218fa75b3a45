// The runner's part in a bad state disk: this node stops voting, and all members report it.
#include "heartbeat/daemon/membership/agreement_runner.hpp"
#include "heartbeat/service/clocks.hpp"

namespace inquest::daemon {
namespace {

using DiskSpace = agreement::SpaceTold::Space;

DiskSpace space_of(wire::StateDisk state) {
    if (state == wire::StateDisk::ok) return DiskSpace::enough;
    return state == wire::StateDisk::full ? DiskSpace::low : DiskSpace::failing;
}

/// The event `space` has had `enough` and `low` since the first release.
std::string_view event_word(wire::StateDisk state) {
    if (state == wire::StateDisk::ok) return "enough";
    return state == wire::StateDisk::full ? "low" : word(state);
}

}  // namespace

void AgreementRunner::take_answer(const store::Answer& answer) {
    if (const auto* persisted = std::get_if<ledger::Persisted>(&answer)) {
        const Instant now = read_clocks().now;
        write_times_.add(disk_owes(now));
        written_ = persisted->number;
        owed_since_ = now;
        return step(*persisted);
    }
    if (const auto* told = std::get_if<store::SpaceTold>(&answer))
        space_ = told->space;
    else if (const auto* failed = std::get_if<store::Failed>(&answer))
        ledger_error_ = failed->line;
    else
        ledger_error_.clear();
    judge_disk();
}

/// A frozen agreement sets no timer, so the reports of such a node leave from here.
void AgreementRunner::tend(DiskEvidence of_run_record) {
    run_record_ = std::move(of_run_record);
    judge_disk();
    if (own_disk_.report().state != wire::StateDisk::ok) send_disk_report();
    tell_version();
    report_missing_guard();
}

void AgreementRunner::judge_disk() {
    const Instant now = read_clocks().now;
    const wire::StateDisk before = own_disk_.report().state;
    own_disk_.follow(
        {.is_full = space_ == store::Space::low,
         .error = ledger_error_.empty() ? run_record_.error : ledger_error_,
         .is_pending = run_record_.is_pending || disk_owes(now) > std::chrono::seconds(1)},
        now);
    const wire::StateDisk after = own_disk_.report().state;
    if (after == before) return;
    step(agreement::SpaceTold{space_of(after)});
    send_disk_report();
    tell_disk(identity_.self, before);
    if (after == wire::StateDisk::ok) followers_.disk_recovered();
}

void AgreementRunner::send_disk_report() {
    const wire::Bytes body = wire::encode(own_disk_.report());
    for (const AgreedMember& member : agreement_.state().members) {
        if (member.id != identity_.self) bus_->send(member.id, bus::Kind::sight, body);
    }
}

void AgreementRunner::take_disk_report(const bus::Message& message) {
    const Instant now = read_clocks().now;
    const auto report = wire::decode_state_disk_report(message.body);
    if (!report && !peer_disks_.has_recovered(message.sender, now)) return;
    const wire::StateDisk before = disk_of(message.sender).state;
    peer_disks_.take(message.sender, report.value_or(wire::StateDiskReport{}), now);
    if (disk_of(message.sender).state != before) tell_disk(message.sender, before);
}

wire::StateDiskReport AgreementRunner::disk_of(MemberId member) const {
    return member == identity_.self ? own_disk_.report() : peer_disks_.report(member);
}

void AgreementRunner::tell_disk(MemberId member, wire::StateDisk before) {
    const wire::StateDiskReport report = disk_of(member);
    Transition told = transition(Transition::Kind::space);
    if (member != identity_.self) told.peer = name_of(member);
    told.from = event_word(before);
    told.to = event_word(report.state);
    told.reason = report.state == wire::StateDisk::ok ? "voting again: the state disk takes writes"
                                                      : disk_trouble(report);
    followers_.report(told);
}

}  // namespace inquest::daemon
