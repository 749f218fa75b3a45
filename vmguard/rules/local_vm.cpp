#include "vmguard/rules/local_vm.hpp"

#include "heartbeat/core/settings/duration_text.hpp"
#include "vmguard/rules/format.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::vmguard {
namespace {

using Is = ListedVm::Is;
using State = wire::VmState;
using wire::WhenIsolated;

State state_of(const LocalVm& guest) {
    if (guest.is_in_hand(Deed::start)) return State::starting;
    if (!guest.is_active()) return State::absent;
    return guest.domain->is == Is::running ? State::running : State::paused;
}

Judgement as_it_is(const LocalVm& guest, std::string why) {
    return {.state = state_of(guest), .why = std::move(why)};
}

Judgement destroyed(std::string why) {
    return {.state = State::stopping, .why = std::move(why), .deed = Deed::destroy};
}

/// The hypervisor has not answered since the last thing that was asked of it.
Judgement unknown(const LocalVm& guest, const Ground& ground) {
    if (guest.is_in_hand(Deed::start)) return as_it_is(guest, "");
    const std::string why = ground.in_touch ? "" : "the hypervisor is silent";
    const bool began = guest.note && guest.note->what != Noted::ended;
    if (guest.was_listed() || !began) return as_it_is(guest, why);
    return {.state = State::running, .why = why.empty() ? why : why + "; it was begun here"};
}

constexpr const char* migrated_away = "somebody migrated it away, past the guard";

constexpr const char* unsure_of_disks =
    "it ended while its disks were changing: see `inquest vm start --help` for --from-agreed";

bool is_lost_sight_of(const LocalVm& guest) {
    return guest.strayed && guest.duty->vetoes == wire::Vetoes::heeded;
}

/// A volume of libvirt may lie in an RBD pool.
bool may_use_ceph(const LocalVm& guest, const Ground& ground) {
    const std::vector<domain::Disk> disks = ground.format.disks_of(guest.text.definition);
    return std::any_of(disks.begin(), disks.end(), [](const domain::Disk& disk) {
        return disk.source.protocol == "rbd" || disk.source.kind == domain::Source::Kind::volume;
    });
}

// ---- The lease has ended ------------------------------------------------------------------------

Judgement paused(const LocalVm& guest, const std::string& why) {
    Judgement judgement = as_it_is(guest, why);
    if (guest.is_in_hand(Deed::start) && !guest.is_active()) return destroyed(why);
    if (!guest.is_active() || guest.domain->is != Is::running) return judgement;
    judgement.deed = Deed::pause;
    // Who finds it paused knows by this that it is to go on. It is no reason to wait.
    judgement.note = Note{guest.duty->since, Noted::paused};
    return judgement;
}

/// What began just now may be running by the time it is listed, so it is ended unseen.
Judgement isolated(const LocalVm& guest) {
    const std::string why = "there is no lease";
    const bool runs = guest.is_active() || guest.is_in_hand(Deed::start);
    switch (guest.duty->when_isolated) {
        case WhenIsolated::keep_running: return as_it_is(guest, why);
        case WhenIsolated::pause: return paused(guest, why);
        case WhenIsolated::stop: return runs ? destroyed(why) : as_it_is(guest, why);
    }
    return as_it_is(guest, why);
}

// ---- It shall run here --------------------------------------------------------------------------

/// It came in from the node that owned it before. A copy that was not handed over may be an old
/// one: its disks have gone on, and it starts afresh.
std::optional<Judgement> taken_over(const LocalVm& guest) {
    const std::uint64_t epoch = guest.duty->epoch;
    const bool is_new = !guest.note || guest.note->since < guest.duty->since;
    const auto& handover = guest.domain->handover;
    if (!handover || guest.domain->is == Is::running) return std::nullopt;
    // The copy of a source that died may appear after this node has noted its own start.
    const bool came_late =
        handover->has_never_run && guest.note == Note{guest.duty->since, Noted::begun};
    if (!is_new && !came_late) return std::nullopt;
    if (!guest.is_known() || !handover->is_known) return as_it_is(guest, "it came in");
    if (!handover->complete || handover->epoch + 1 != epoch)
        return destroyed("it came in, and was not handed over");
    Judgement judgement = as_it_is(guest, "it was handed over");
    judgement.note = Note{guest.duty->since, Noted::paused};
    return judgement;
}

Judgement kept_running(const LocalVm& guest, const Ground& ground) {
    if (auto judgement = taken_over(guest)) return *judgement;
    const Note begun{guest.duty->since, Noted::begun};
    Judgement judgement = as_it_is(guest, "");
    if (guest.domain->is == Is::crashed) return destroyed("it has crashed");
    if (guest.domain->is == Is::stuck && guest.shut_out >= shut_out_checks)
        return destroyed("Ceph has shut it out for good, and its images answer again");
    const bool by_us = guest.note && guest.note->what == Noted::paused;
    if (guest.past_hook) judgement.why = ground.format.unasked_hook();
    if (guest.domain->is == Is::paused && !by_us) judgement.why = "somebody has paused it";
    if (guest.domain->is == Is::paused && by_us) judgement.deed = Deed::resume;
    if (guest.domain->is == Is::stuck || guest.domain->interrupted) {
        judgement.why = guest.domain->interrupted
                            ? "the hypervisor left it paused after a call that failed"
                            : "its storage did not answer";
        judgement.again = after(guest.resumed, storage_tried_again);
        if (ground.now >= judgement.again) judgement.deed = Deed::resume;
        judgement.check_images =
            judgement.deed && guest.domain->is == Is::stuck && may_use_ceph(guest, ground);
    }
    // Paused by us, it is noted as begun again only once it runs.
    const bool is_noted = guest.note == begun || (by_us && guest.domain->is == Is::paused);
    if (!is_noted) judgement.note = begun;
    return judgement;
}

Judgement brought_up(const LocalVm& guest, const Ground& ground) {
    const wire::VmDuty& duty = *guest.duty;
    if (ground.now < guest.retry_at)
        return {.state = guest.locked ? State::vetoed : State::failed,
                .why = guest.failure,
                .again = guest.retry_at};
    if (is_lost_sight_of(guest)) return {.state = State::vetoed, .why = migrated_away};
    const bool heeded = duty.vetoes == wire::Vetoes::heeded;
    if (guest.holds.unsure) return {.state = State::failed, .why = unsure_of_disks};
    if (heeded && !guest.holds.second_writer.empty())
        return {.state = State::vetoed, .why = guest.holds.second_writer};
    if (!guest.holds.start.empty()) return {.state = State::absent, .why = guest.holds.start};
    const bool has_text = guest.has_text();
    const bool answered = !guest.life_elsewhere.empty();
    const Instant worth_until =
        guest.probed ? after(*guest.probed, answered ? veto_lasts : silence_lasts) : Instant();
    Judgement judgement{.state = State::absent, .why = "it is about to start"};
    if (heeded && has_text && (!guest.text.probes.empty() || may_use_ceph(guest, ground))) {
        judgement.probe = !guest.probed || ground.now >= worth_until;
        if (guest.probed && answered) {
            judgement.state = State::vetoed;
            judgement.why = guest.life_elsewhere;
            judgement.again = worth_until;
            return judgement;
        }
    }
    const Note begun{duty.since, Noted::begun};
    if (guest.note != begun) judgement.note = begun;
    judgement.fetch = !has_text;
    if (has_text && !judgement.probe && !judgement.note) judgement.deed = Deed::start;
    return judgement;
}

// ---- It shall not run here ----------------------------------------------------------------------

/// For good under this epoch; that it says so, and only then, follows from the note. Where somebody
/// migrated it past us it may run on, and nobody else may have it until a person says so.
Judgement ended(const LocalVm& guest) {
    if (is_lost_sight_of(guest)) return {.state = State::vetoed, .why = migrated_away};
    if (!guest.holds.release.empty()) return {.state = State::stopping, .why = guest.holds.release};
    return {.state = State::stopping,
            .why = "it is off, which is being noted",
            .note = Note{guest.duty->since, Noted::ended}};
}

std::string with_move_failure(const std::string& lead, const LocalVm& guest, const Ground& ground) {
    return lead +
           ground.format.cause_in(guest.move_failure, wire::guard_why_bytes_max - lead.size());
}

constexpr const char* restart_warning = "no live migration, so it will restart: ";

/// For the ledger; empty where the guest has ended or moved as it was asked to.
std::string how_it_ended(const LocalVm& guest, const Ground& ground) {
    const std::string cut =
        fmt::format("its power was cut after {}", text(shutdown_timeout(guest, ground)));
    if (!guest.move_failure.empty())
        return with_move_failure(guest.ignored_button ? cut + "; no live migration: "
                                                      : "shut down, as live migration failed: ",
                                 guest, ground);
    return guest.ignored_button ? cut + ": it ignored the power button" : "";
}

/// Counts down in steps, since each new text is a line in the log.
std::string shutdown_progress(const LocalVm& guest, const Ground& ground, Duration left) {
    const Duration timeout = shutdown_timeout(guest, ground);
    if (timeout - left < shutdown_asked_again)
        return guest.move_failure.empty() ? "it was asked to shut down"
                                          : with_move_failure(restart_warning, guest, ground);
    constexpr Duration minute = std::chrono::minutes(1);
    const Duration step = left > minute ? minute : shutdown_asked_again;
    return fmt::format("it has not obeyed the power button yet: its power is cut in {}",
                       text((left + step - Duration(1)) / step * step));
}

Judgement shut_down(const LocalVm& guest, const Ground& ground) {
    const bool can_listen = guest.domain->is == Is::running;
    const Instant patience_ends =
        after(guest.shutdown_begun.value_or(ground.now), shutdown_timeout(guest, ground));
    if (!can_listen || ground.now >= patience_ends)
        return destroyed(can_listen ? "it did not shut down in time" : "it cannot shut down");
    Judgement judgement{.state = State::stopping,
                        .why = shutdown_progress(guest, ground, patience_ends - ground.now)};
    const Instant ask_again =
        guest.shutdown_begun ? after(guest.shutdown_asked, shutdown_asked_again) : ground.now;
    if (ground.now >= ask_again) judgement.deed = Deed::shut_down;
    judgement.again = std::min(std::max(ask_again, ground.now), patience_ends);
    return judgement;
}

Judgement stopped(const LocalVm& guest, const Ground& ground) {
    const bool keeps = guest.duty->when_isolated == WhenIsolated::keep_running;
    if (ground.is_isolated() && !keeps && (guest.is_active() || guest.is_in_hand(Deed::start)))
        return destroyed("there is no lease");
    if (guest.is_active()) return shut_down(guest, ground);
    if (guest.may_run()) return unknown(guest, ground);
    return ended(guest);
}

bool has_left(const LocalVm& guest) {
    return guest.domain && guest.domain->is == Is::migrated &&
           guest.note == Note{guest.duty->since, Noted::leaving};
}

Judgement run(const LocalVm& guest, const Ground& ground) {
    if (!ground.leased && guest.may_run())
        return ground.is_tolerated ? as_it_is(guest, "") : isolated(guest);
    if (guest.is_in_hand(Deed::move)) return as_it_is(guest, "it moves");
    if (guest.is_active()) return kept_running(guest, ground);
    if (guest.may_run()) return unknown(guest, ground);
    // Whoever is condemned starts nothing any more, so what is off here may begin elsewhere.
    if (ground.condemned || has_left(guest)) return ended(guest);
    if (!ground.leased) return {.state = State::absent, .why = "there is no lease"};
    if (!ground.attended) return {.state = State::absent, .why = "it waits for inquestd"};
    if (ground.hook == HookState::Is::failed || ground.is_held) return ended(guest);
    if (ground.hook == HookState::Is::untested)
        return {.state = State::absent, .why = wire::hook_unproven};
    return brought_up(guest, ground);
}

/// Paused by its arrival, a lost lease or a failed call. Only a running guest can move on.
bool awaits_resume(const LocalVm& guest) {
    return guest.is_active() && guest.domain->is == Is::paused &&
           (guest.domain->interrupted || taken_over(guest) ||
            guest.note == Note{guest.duty->since, Noted::paused});
}

/// As it runs, if that can be: else like one that is to stop. It is not to be resumed here in
/// between, whatever libvirt says of the move: only where it is gone here does it go on there.
Judgement left(const LocalVm& guest, const Ground& ground) {
    if (!ground.leased && ground.is_tolerated && guest.may_run())
        return guest.evicted ? stopped(guest, ground)
                             : as_it_is(guest, "its move waits for a lease");
    const bool can_move = guest.is_active() && guest.domain->is == Is::running && !guest.stays;
    if (ground.leased && guest.is_in_hand(Deed::move)) return as_it_is(guest, "it moves");
    // After a move that failed libvirt may still show it as paused, as it was for a moment.
    if (ground.leased && !guest.is_known() && guest.may_run()) return unknown(guest, ground);
    if (ground.leased && awaits_resume(guest)) return kept_running(guest, ground);
    if (!ground.leased || !can_move) return stopped(guest, ground);
    if (!guest.holds.release.empty()) return as_it_is(guest, guest.holds.release);
    const Note leaving{guest.duty->since, Noted::leaving};
    Judgement judgement = as_it_is(guest, "it moves to " + guest.duty->to);
    if (guest.move_again && ground.now < *guest.move_again) {
        judgement.again = *guest.move_again;
        judgement.why = with_move_failure(restart_warning, guest, ground);
        return judgement;
    }
    if (guest.note == leaving)
        judgement.deed = Deed::move;
    else
        judgement.note = leaving;
    return judgement;
}

Judgement foreign(const LocalVm& guest) {
    const std::string& owner = guest.duty->owner;
    if (!guest.is_active()) return as_it_is(guest, "");
    if (owner.empty()) return destroyed("a storage cut has taken it from this node");
    return destroyed(fmt::format("it runs here without a right: {} owns it", owner));
}

/// A guest that migrates in carries the mark of its hand-over. Any other was started here by hand.
Judgement arriving(const LocalVm& guest, const Ground& ground) {
    if (!guest.is_active()) return as_it_is(guest, "");
    // The copy counts as running, so the watchdog would reset the host for it.
    if (ground.is_isolated()) return destroyed("there is no lease");
    const ListedVm& domain = *guest.domain;
    const bool is_stray = domain.is == Is::running && !domain.handover && !domain.live.empty() &&
                          !ground.format.was_handed_over(domain.live);
    return is_stray ? foreign(guest) : as_it_is(guest, "it comes in");
}

Judgement unowned(const LocalVm& guest, const Ground& ground) {
    if (!guest.is_active()) return as_it_is(guest, "");
    if (ground.is_isolated()) return isolated(guest);
    return as_it_is(guest, "it runs here, and nobody owns it");
}

/// Nothing follows from whom an old ledger names. What runs ends with the lease all the same.
Judgement left_alone(const LocalVm& guest, const Ground& ground) {
    if (ground.is_isolated() && guest.may_run()) return isolated(guest);
    return as_it_is(guest, "this node's ledger lags behind what is noted here");
}

/// The machine shuts down. Nothing: the guest's ordinary rule holds.
std::optional<Judgement> evicted(const LocalVm& guest, const Ground& ground) {
    const Duration waited = ground.now - *guest.evicted;
    if (guest.duty->part == wire::VmPart::run) {
        const bool may_move = ground.attended && guest.is_active() && !guest.shutdown_begun &&
                              waited < destination_awaited;
        if (may_move || guest.is_in_hand(Deed::move)) return std::nullopt;
        return stopped(guest, ground);
    }
    const bool is_stranded =
        !is_ours(*guest.duty) && guest.duty->part != wire::VmPart::foreign && guest.is_active();
    if (is_stranded && waited >= shutdown_timeout(guest, ground)) return stopped(guest, ground);
    return std::nullopt;
}

Judgement by_part(const LocalVm& guest, const Ground& ground) {
    const wire::VmDuty& duty = *guest.duty;
    if (guest.is_draining()) return {.state = State::stopping, .why = guest.writes.reason()};
    if (guest.behind) return left_alone(guest, ground);
    if (is_ours(duty) && guest.is_ending(duty.since)) {
        if (guest.is_active()) return destroyed("it runs under an epoch that has ended");
        if (guest.has_ended(duty.since) && !guest.may_run())
            return {.state = State::gone, .why = how_it_ended(guest, ground)};
        return ended(guest);
    }
    if (auto judgement = guest.evicted ? evicted(guest, ground) : std::nullopt) return *judgement;
    switch (duty.part) {
        case wire::VmPart::run: return run(guest, ground);
        case wire::VmPart::stop: return stopped(guest, ground);
        case wire::VmPart::foreign: return foreign(guest);
        case wire::VmPart::unowned: return unowned(guest, ground);
        case wire::VmPart::leave: return left(guest, ground);
        case wire::VmPart::arrive: return arriving(guest, ground);
    }
    return {};
}

}  // namespace

std::string_view word(Deed deed) {
    switch (deed) {
        case Deed::start: return "start";
        case Deed::shut_down: return "shut-down";
        case Deed::destroy: return "destroy";
        case Deed::pause: return "pause";
        case Deed::resume: return "resume";
        case Deed::move: return "move";
        case Deed::secure: return "secure";
        case Deed::unmark: return "unmark";
        case Deed::hand_back: return "hand-back";
        case Deed::undefine: return "undefine";
    }
    return "?";
}

Duration shutdown_timeout(const LocalVm& guest, const Ground& ground) {
    const Duration own = guest.duty->shutdown_timeout;
    return own > Duration::zero() ? own : ground.shutdown_grace;
}

Judgement judge(const LocalVm& guest, const Ground& ground) {
    if (!guest.duty)
        return as_it_is(guest, "its mark says that it is guarded; the ledger does not");
    Judgement judgement = by_part(guest, ground);
    if (judgement.note && !ground.unwritten.empty()) judgement.why = ground.unwritten;
    const bool is_insecure = guest.domain && (!guest.domain->marked || guest.domain->autostart);
    if (is_insecure && !judgement.deed) judgement.deed = Deed::secure;
    return judgement;
}

std::string refusal_to_start(const LocalVm& guest, const Ground& ground) {
    if (!guest.duty) return "this node's ledger does not know it";
    const wire::VmDuty& duty = *guest.duty;
    if (guest.behind) return "this node's ledger lags: try again in a moment";
    if (guest.is_draining() && duty.part == wire::VmPart::arrive) return guest.writes.reason();
    switch (duty.part) {
        case wire::VmPart::foreign:
            return duty.owner.empty() ? "this node has lost it" : duty.owner + " owns it";
        case wire::VmPart::unowned: return "nobody owns it: see inquest vm start";
        case wire::VmPart::stop: return "it is to stay stopped: see inquest vm start";
        case wire::VmPart::leave: return "it moves to another node";
        case wire::VmPart::arrive: return "";
        case wire::VmPart::run: break;
    }
    if (guest.has_ended(duty.since)) return "this node has given it back";
    if (ground.condemned) return "this node is condemned";
    if (!ground.leased) return "this node has no lease";
    if (guest.is_in_hand(Deed::start)) return "";
    if (guest.evicted) return "this node is shutting down";
    const std::string why = judge(guest, ground).why;
    return "inquest starts it by itself" + (why.empty() ? "" : ": " + why);
}

}  // namespace inquest::vmguard
