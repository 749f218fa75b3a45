// Steps the Raft log, applies its commits and snapshots to the state, and notifies the parts.
#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/agreement/levels.hpp"
#include "heartbeat/base/assert.hpp"
#include "heartbeat/core/cluster/entry_facts.hpp"
#include "heartbeat/wire/bus/cluster_codec.hpp"
#include "heartbeat/wire/bus/ledger_codec.hpp"

#include <utility>

namespace inquest::agreement {
namespace {

SendMessage encoded(const ledger::Message& message) {
    wire::Bytes body(wire::body_bytes(message));
    body.resize(wire::encode(message, body));
    const bool is_chunk = wire::sort_of(message) == wire::LedgerSort::chunk;
    return {message.to, is_chunk ? Channel::snapshot : Channel::ledger, std::move(body)};
}

}  // namespace

void Agreement::step_raft(Step& step, const ledger::Event& event) {
    ledger::Ledger& raft = replica_.raft;
    const ledger::Standing before{raft.role(), raft.term(), raft.leader()};
    ledger::Actions actions;
    raft.step(step.now(), event, actions);
    if (LedgerObserver* observer = replica_.settings.observer)
        observer->stepped(event, before, raft, actions);
    std::optional<ledger::Index> snapshot_at;
    for (ledger::Action& action : actions) {
        if (const auto* snapshot = std::get_if<ledger::TakeSnapshot>(&action))
            snapshot_at = snapshot->index;
        else
            take(step, action);
    }
    if (!snapshot_at || replica_.status == Replica::Status::failed || version_needed_) return;
    INQUEST_ASSERT(snapshot_at->value == state().index);
    step_raft(step, ledger::SnapshotTaken{*snapshot_at, wire::encode(state())});
}

void Agreement::take(Step& step, ledger::Action& action) {
    if (replica_.status == Replica::Status::failed) return;
    if (auto* persist = std::get_if<ledger::Persist>(&action)) {
        replica_.last_write_requested = persist->number;
        const auto gone_from = persist->truncate_from;
        step.emit(std::move(*persist));
        if (!gone_from || gone_from->value > replica_.restored_last) return;
        replica_.restored_last = gone_from->value - 1;
        step.emit(KeysChanged{});
    } else if (const auto* send = std::get_if<ledger::Send>(&action)) {
        step.emit(encoded(send->message));
    } else if (const auto* committed = std::get_if<ledger::Committed>(&action)) {
        apply_entry(step, committed->entry);
    } else if (const auto* restore = std::get_if<ledger::Restore>(&action)) {
        install(step, restore->snapshot);
    } else if (const auto* proposed = std::get_if<ledger::Proposed>(&action)) {
        in_flight_.on_proposed(*proposed);
    } else if (std::holds_alternative<ledger::Dismissed>(action)) {
        dismiss(step);
    }
}

void Agreement::apply_entry(Step& step, const ledger::Entry& entry) {
    // A restored log may hold a later release's entry further on. The entries before it count.
    auto needed = version_needed(entry.bytes);
    const bool is_skipped = needed || (version_needed_ && entry.index.value != state().index + 1);
    if (!version_needed_) version_needed_ = std::move(needed);
    if (is_skipped) return;
    if (entry.bytes.empty()) {
        skip_entry(replica_.state, entry.index.value, {});
        followers_.on_applied(state());
        return finish_removal(step, entry.index);
    }
    const auto read = wire::decode_entry(entry.bytes);
    if (!read) return fail(step, entry.index.value);
    Applied applied{entry.index.value, *read, EntryRefusal::none, sentence(*read, state()),
                    entry_facts(*read, state())};
    const KeyNumber key_waiting = state().key_waiting;
    applied.outcome = apply(replica_.state, entry.index.value, *read, entry.bytes);
    if (state().key_waiting != key_waiting) {
        replica_.bus_loads_keys = true;
        keys_.keys_changed(replica_);
        reporter_.hurry();
    }
    notify_parts(entry, applied);
    step.emit(std::move(applied));
    finish_removal(step, entry.index);
}

void Agreement::notify_parts(const ledger::Entry& entry, const Applied& applied) {
    const ClusterEntry& read = applied.entry;
    followers_.on_applied(state());
    in_flight_.on_applied(read.request);
    if (const auto submitted = requests_.on_applied(state(), read.request))
        orders_.confirm(replica_, *submitted);
    orders_.on_applied(replica_, entry, read);
    const auto* boot = std::get_if<IncarnationBegun>(&read.body);
    if (boot != nullptr && applied.outcome == EntryRefusal::none) {
        condemnations_.on_boot_applied(boot->member, replica_.now);
        power_.booting().on_boot_applied(replica_, boot->member);
    }
    if (std::holds_alternative<FenceBegun>(read.body) ||
        std::holds_alternative<Condemned>(read.body))
        attempts_.holds().update_from(state(), replica_.now);
    const auto* move = std::get_if<VmTargetSet>(&read.body);
    if (move != nullptr && move->destination == replica_.self()) reporter_.hurry();
    const auto* order = std::get_if<VmMoveOrdered>(&read.body);
    if (order != nullptr && order->move.to == replica_.self()) reporter_.hurry();
    vms_.on_applied(state(), read);
    forget_removed();
    if (state().vms.list.empty()) return;
    // The entry may have freed a VM, which must not wait for the next round.
    coordinate_due_ = replica_.now;
    // A condemned node is acquitted once it has reported which VMs it has lost.
    const AgreedMember* self = state().member(replica_.self());
    if (self != nullptr && self->condemnation) reporter_.hurry();
}

void Agreement::install(Step& step, const ledger::Snapshot& snapshot) {
    auto read = wire::decode_state(snapshot.bytes);
    if (!read || read->index != snapshot.index.value) return fail(step, snapshot.index.value);
    const std::uint64_t applied_before = state().index;
    replica_.state = std::move(*read);
    if (const auto submitted = requests_.on_snapshot(replica_, applied_before))
        orders_.confirm(replica_, *submitted);
    keys_.keys_changed(replica_);
    vms_.on_snapshot(state());
    condemnations_.on_snapshot(step.now());
    attempts_.holds().update_from(state(), step.now());
    orders_.find_own_boot(replica_);
    forget_removed();
    followers_.on_applied(state());
    step.emit(StateReplaced{});
}

void Agreement::forget_removed() {
    followers_.forget_removed(state());
    grant_ages_.forget_removed(state());
    condemnations_.forget_removed(state());
    vms_.forget_removed(state());
    attempts_.forget_removed(state());
}

/// The others may need a removed node's vote until they know that the removal is settled. A later
/// entry proves that they do (heartbeat/ledger/README.md).
void Agreement::finish_removal(Step& step, ledger::Index applied) {
    if (state().tombstone(replica_.self()) == nullptr) return;
    const ledger::Membership& membership = replica_.raft.membership();
    if (membership.settled_by(replica_.raft.committed()) && applied > membership.settled)
        dismiss(step);
}

void Agreement::dismiss(Step& step) {
    if (replica_.status != Replica::Status::member) return;
    replica_.status = Replica::Status::dismissed;
    step.emit(Dismissed{});
}

void Agreement::fail(Step& step, std::uint64_t index) {
    replica_.status = Replica::Status::failed;
    step.emit(Unreadable{index});
}

}  // namespace inquest::agreement
