#include "heartbeat/daemon/membership/ledger_disk.hpp"

#include "heartbeat/base/service/clocks.hpp"

#include <boost/asio/post.hpp>

#include <chrono>
#include <string_view>
#include <utility>
#include <variant>

namespace inquest::daemon {
namespace {

using DiskSpace = agreement::DiskStatus::Space;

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

LedgerDisk::LedgerDisk(boost::asio::io_context& io, LedgerPort& port, store::Database database,
                       std::optional<Error> write_error, std::function<void()> on_recovered)
    : port_(port),
      on_recovered_(std::move(on_recovered)),
      ledger_error_(std::move(write_error)),
      writer_(std::move(database), store::LedgerWriter::Options{},
              [this, &io](const store::Answer& answer) {
                  // This runs on the store's thread.
                  boost::asio::post(io, [this, answer] { take_answer(answer); });
              }) {}

bool LedgerDisk::write(ledger::Persist persist) {
    if (written_ == asked_) pending_since_ = read_clocks().now;
    asked_ = persist.number;
    return writer_.submit(std::move(persist));
}

void LedgerDisk::take_answer(const store::Answer& answer) {
    if (const auto* persisted = std::get_if<ledger::Persisted>(&answer)) {
        const Instant now = read_clocks().now;
        write_times_.add(pending_for(now));
        written_ = persisted->number;
        pending_since_ = now;
        return port_.step(*persisted);
    }
    if (const auto* update = std::get_if<store::SpaceChanged>(&answer))
        space_ = update->space;
    else if (const auto* failed = std::get_if<store::Failed>(&answer))
        ledger_error_ = Error{failed->line};
    else
        ledger_error_.reset();
    update_own_state();
}

void LedgerDisk::tick(DiskEvidence of_run_record) {
    run_record_ = std::move(of_run_record);
    update_own_state();
    if (own_disk_.report().state != wire::StateDisk::ok) broadcast_report();
}

void LedgerDisk::update_own_state() {
    const Instant now = read_clocks().now;
    const wire::StateDisk before = own_disk_.report().state;
    own_disk_.update_from(
        {.is_full = space_ == store::Space::low,
         .error = ledger_error_ ? ledger_error_ : run_record_.error,
         .is_pending = run_record_.is_pending || pending_for(now) > std::chrono::seconds(1)},
        now);
    const wire::StateDisk after = own_disk_.report().state;
    if (after == before) return;
    port_.step(agreement::DiskStatus{space_of(after)});
    broadcast_report();
    report_change(port_.identity().self, before);
    if (after == wire::StateDisk::ok) on_recovered_();
}

void LedgerDisk::broadcast_report() {
    const wire::Bytes body = wire::encode(own_disk_.report());
    port_.broadcast(bus::Kind::sight, body);
}

void LedgerDisk::take_report(const bus::Message& message) {
    const Instant now = read_clocks().now;
    const auto report = wire::decode_state_disk_report(message.body);
    if (!report && !peer_disks_.has_recovered(message.sender, now)) return;
    const wire::StateDisk before = disk_of(message.sender).state;
    peer_disks_.take(message.sender, report.value_or(wire::StateDiskReport{}), now);
    if (disk_of(message.sender).state != before) report_change(message.sender, before);
}

wire::StateDiskReport LedgerDisk::disk_of(MemberId member) const {
    return member == port_.identity().self ? own_disk_.report() : peer_disks_.report(member);
}

void LedgerDisk::report_change(MemberId member, wire::StateDisk before) {
    const wire::StateDiskReport report = disk_of(member);
    Transition event = port_.transition(Transition::Kind::space);
    if (member != port_.identity().self) event.peer = port_.name_of(member);
    event.from = event_word(before);
    event.to = event_word(report.state);
    event.reason = disk_error(report).value_or("voting again: the state disk takes writes");
    port_.report(event);
}

}  // namespace inquest::daemon
