#include "vmguard/rules/reconciler.hpp"

#include "vmguard/rules/format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

namespace inquest::vmguard {
namespace {

using Is = ListedVm::Is;

using namespace std::chrono_literals;

/// Listings come each second.
constexpr Duration touch_lasts = 3s;
constexpr Duration step_at_least_each = 1s;
constexpr Duration ask_again = 1s;
constexpr std::size_t fetched_ahead_at_once = 4;
/// The first time at once, then longer each time.
constexpr Duration retry_first = 1s;
constexpr Duration retry_last = 60s;
constexpr Duration lock_asked_again = 5s;
/// Who has run so long starts anew with its failures.
constexpr Duration failures_forgotten = 5min;
/// Before a domain that the ledger names no more loses its mark.
constexpr Duration mark_kept = 5s;

Duration retry_after(std::uint32_t failures) {
    constexpr std::uint32_t doublings_max = 6;
    if (failures <= 1) return Duration::zero();
    return std::min(retry_last, retry_first * (1U << std::min(failures - 2, doublings_max)));
}

/// What was seen before it was done says nothing any more.
bool changes_what_runs(Deed deed) { return deed != Deed::secure && deed != Deed::unmark; }

/// A process may begin and end between two listings.
bool may_have_run(const Outcome& outcome) {
    if (outcome.deed == Deed::start) return outcome.trouble.empty() || outcome.unanswered;
    return outcome.deed == Deed::destroy;
}

/// What follows from its success, until the next listing says so.
void believe(LocalVm& guest, Deed deed) {
    if (deed == Deed::start)
        guest.domain = {.uuid = guest.uuid, .name = guest.name, .is = Is::running, .marked = true};
    if (!guest.domain) return;
    if (deed == Deed::destroy) guest.domain->is = Is::off;
    if (deed == Deed::move) guest.domain->is = Is::migrated;
    if (deed == Deed::pause) guest.domain->is = Is::paused;
    if (deed == Deed::resume) guest.domain->is = Is::running;
}

std::string in_quotes(const std::string& why) {
    return why.empty() ? "" : fmt::format(" why=\"{}\"", why);
}

}  // namespace

Reconciler::Reconciler(const Format& format, const Notes& before, Duration shutdown_grace,
                       const Definitions& definitions, const std::vector<VmUuid>& writers)
    : format_(&format), shutdown_grace_(shutdown_grace), notes_(before), wanted_(before) {
    for (const auto& [uuid, note] : before) {
        LocalVm& guest = care(uuid).guest;
        guest.note = note;
        guest.lives = note.what == Noted::begun;
        if (note.what != Noted::ended) guest.writes.expect();
    }
    for (const VmUuid& uuid : writers) care(uuid).guest.writes.expect();
    for (const auto& [uuid, definition] : definitions) care(uuid).follower = Follower(definition);
}

Reconciler::Care& Reconciler::care(const VmUuid& uuid) {
    const auto [place, is_new] = cares_.try_emplace(uuid);
    LocalVm& guest = place->second.guest;
    if (!is_new) return place->second;
    guest.uuid = uuid;
    guest.seen = in_touch_.value_or(Instant());
    for (const ListedVm& domain : listing_.domains) {
        if (domain.uuid == uuid) guest.domain = domain;
    }
    if (guest.is_active()) guest.writes.expect();
    return place->second;
}

Ground Reconciler::ground(const Clocks& now) const {
    const auto lasts = [&](const wire::LeaseTold& lease) {
        return wire::remaining(lease, now.reading()) > Duration::zero();
    };
    const bool leased = duty_ && lasts(duty_->lease) && lasts(lease_);
    return {.format = *format_,
            .now = now.now,
            .leased = leased,
            .condemned = duty_ && duty_->condemned,
            .in_touch = in_touch_ && now.now < after(*in_touch_, touch_lasts),
            .unwritten = write_trouble_,
            .shutdown_grace = shutdown_grace_,
            .attended = attended_,
            .hook = listing_.hook.is,
            .is_held = !listing_.hold.empty(),
            .is_tolerated = lasts(lease_) || !lease_.is_enforced};
}

// ---- What is heard ------------------------------------------------------------------------------

void Reconciler::hear(const wire::Duty& duty, const Clocks& now) {
    duty_ = duty;
    lease_ = duty.lease;
    attended_ = true;
    forget_offers(now.now);
    for (auto& [uuid, care] : cares_) {
        const bool is_named =
            std::binary_search(duty.vms.begin(), duty.vms.end(), wire::VmDuty{.uuid = uuid},
                               [](const auto& a, const auto& b) { return a.uuid < b.uuid; });
        if (is_named || !care.guest.duty) continue;
        care.guest.duty.reset();
        care.forgotten = now.now;
    }
    for (const wire::VmDuty& vm : duty.vms) assign(vm, now);
    std::erase_if(failures_, [&](const wire::VmFailureSeen& failure) {
        return failure.number <= duty.failures_heard;
    });
    next_ = now.now;
}

void Reconciler::hear(const wire::LeaseTold& lease, const Clocks& now) {
    lease_ = lease;
    next_ = now.now;
}

void Reconciler::assign(const wire::VmDuty& duty, const Clocks& now) {
    Care& care = this->care(duty.uuid);
    LocalVm& guest = care.guest;
    care.forgotten.reset();
    guest.behind = guest.note && duty.since > 0 && guest.note->since > duty.since;
    const bool is_new = !guest.duty || guest.duty->since != duty.since;
    if (!guest.note || guest.note->since < duty.since) guest.strayed = false;
    if (is_new) {
        guest.retry_at = {};
        guest.stays = false;
        guest.move_again.reset();
        guest.probed.reset();
        care.failures_in_a_row = 0;
        // Its former owner has ended the hand-over before it gave the guest away: look again.
        const auto& handover = guest.domain ? guest.domain->handover : std::nullopt;
        // Proxmox VE sends no event, so the last listing may be older than the whole move.
        const bool was_awaited = guest.duty && guest.duty->part == wire::VmPart::arrive;
        if (handover ? !handover->complete : was_awaited) guest.doubted = now.now;
    }
    if (handing_over_ && is_new) guest.evicted = now.now;
    const bool shall_run = duty.part == wire::VmPart::run && !handing_over_;
    const bool goes_elsewhere = guest.duty && guest.duty->to != duty.to;
    if (is_new || shall_run) {
        guest.shutdown_begun.reset();
        guest.ignored_button = false;
        guest.move_failure.clear();
    }
    if (shall_run || goes_elsewhere) {
        guest.stays = false;
        guest.move_again.reset();
    }
    if (duty.part == wire::VmPart::arrive && (is_new || guest.duty->part != duty.part))
        care.permit = {};
    guest.name = duty.name;
    guest.duty = duty;
}

void Reconciler::hear(const wire::DefinitionPiece& piece, const Clocks& now) {
    const auto found = cares_.find(piece.uuid);
    if (found == cares_.end()) return;
    Care& care = found->second;
    StartText& text = care.guest.text;
    if (!care.guest.duty || care.guest.duty->domain != piece.domain) return;
    if (text.domain != piece.domain) text = {.domain = piece.domain, .probes = piece.probes};
    if (text.complete || piece.offset != text.definition.size()) return;
    text.definition += piece.definition;
    text.complete = text.definition.size() == piece.definition_bytes;
    // Pieces of two that differ do not fit together.
    if (text.complete && wire::definition_digest(text.definition, text.probes) != text.domain)
        text = {};
    care.fetched = {};
    next_ = now.now;
}

void Reconciler::see(const Listing& listing, const Clocks& now) {
    next_ = now.now;
    if (!listing.trouble.empty()) {
        listing_.trouble = listing.trouble;
        return;
    }
    listing_ = listing;
    in_touch_ = listing.asked;
    for (const ListedVm& domain : listing.domains) {
        if (domain.marked && is_active(domain.is)) care(domain.uuid);
    }
    for (auto& [uuid, care] : cares_) {
        LocalVm& guest = care.guest;
        if (listing.asked <= guest.doubted) continue;
        guest.seen = listing.asked;
        guest.domain.reset();
        for (const ListedVm& domain : listing.domains) {
            if (domain.uuid == uuid) guest.domain = domain;
        }
        if (guest.name.empty() && guest.domain) guest.name = guest.domain->name;
        if (guest.domain && guest.domain->is == ListedVm::Is::stuck) {
            guest.storage = guest.domain->storage;
            guest.stuck = listing.asked;
        }
        if (!guest.is_active() || listing.asked >= after(guest.stuck, storage_settles))
            guest.shut_out = 0;
        observe(care, now);
    }
}

/// It ran, and ended by itself?
void Reconciler::observe(Care& care, const Clocks& now) {
    LocalVm& guest = care.guest;
    if (guest.is_active()) {
        guest.writes.expect();
        guest.lives = guest.lives || !guest.is_in_hand(Deed::destroy);
        guest.strayed = false;
        guest.probed.reset();
        if (now.now >= after(care.failed, failures_forgotten)) care.failures_in_a_row = 0;
        return;
    }
    if (guest.is_in_hand(Deed::start) || !std::exchange(guest.lives, false)) return;
    const bool shall_run = guest.duty && guest.duty->part == wire::VmPart::run;
    const bool migrated = guest.domain && guest.domain->is == ListedVm::Is::migrated;
    guest.strayed = migrated && !(guest.note && guest.note->what == Noted::leaving);
    if (!shall_run || migrated || handing_over_) return;
    if (guest.domain && guest.domain->shut_down)
        fail(care, VmFailure::What::shut_down, "it was shut down from inside", now);
    else
        fail(care, VmFailure::What::crashed, "it ended by itself", now);
}

void Reconciler::fail(Care& care, VmFailure::What what, const std::string& why, const Clocks& now) {
    LocalVm& guest = care.guest;
    ++care.failures_in_a_row;
    care.failed = now.now;
    guest.failure = format_->cause_in(why, wire::guard_why_bytes_max);
    guest.retry_at = after(now.now, retry_after(care.failures_in_a_row));
    if (!guest.duty) return;
    const auto wall = std::chrono::duration_cast<std::chrono::seconds>(now.realtime).count();
    if (failures_.size() >= wire::vm_failures_told_max) failures_.erase(failures_.begin());
    failures_.push_back({++last_failure_, guest.uuid, guest.duty->epoch, what, wall, why});
}

void Reconciler::done(const Outcome& outcome, const Clocks& now) {
    next_ = now.now;
    Care& care = this->care(outcome.uuid);
    LocalVm& guest = care.guest;
    guest.in_hand[static_cast<std::size_t>(outcome.deed)] = false;
    if (changes_what_runs(outcome.deed)) guest.doubted = now.now;
    if (guest.duty && !outcome.defined.empty()) care.follower.written(guest, outcome.defined);
    if (outcome.deed == Deed::move && !outcome.unanswered) guest.move_failure = outcome.trouble;
    if (may_have_run(outcome)) guest.writes.expect();
    const bool has_permit_left =
        outcome.deed == Deed::start && std::exchange(care.permit, {}).is_unused();
    if (outcome.trouble.empty()) {
        believe(guest, outcome.deed);
        if (outcome.deed == Deed::hand_back || outcome.deed == Deed::undefine) {
            care.handed_back = care.handing_back;
            if (!guest.duty) care.forgotten = now.now;
        }
        if (outcome.deed == Deed::start) guest.past_hook = has_permit_left;
        return;
    }
    if (outcome.deed == Deed::move && !outcome.unanswered) {
        guest.stays = guest.move_again.has_value();
        guest.move_again = after(now.now, move_tried_again);
    }
    if (outcome.deed == Deed::start) guest.locked = outcome.locked;
    // A QEMU that was listed while it failed to start has not run.
    if (outcome.deed == Deed::start && !outcome.unanswered) {
        guest.lives = false;
        believe(guest, Deed::destroy);
    }
    // A hypervisor that is away says nothing against the guest. Whoever holds its disk may be the
    // guest itself, elsewhere: no failure either, and no other node may do better.
    if (outcome.unanswered) {
        care.refused = now.now;
    } else if (outcome.locked) {
        guest.failure = "its disk is in use: ";
        guest.failure +=
            format_->cause_in(outcome.trouble, wire::guard_why_bytes_max - guest.failure.size());
        guest.retry_at = after(now.now, lock_asked_again);
    } else if (outcome.deed == Deed::start)
        fail(care, VmFailure::What::start_failed, outcome.trouble, now);
    else
        care.refused = now.now;
}

void Reconciler::noted(const std::string& trouble, const Clocks& now) {
    next_ = now.now;
    write_trouble_ = trouble;
    if (trouble.empty() && writing_) {
        notes_ = *writing_;
        for (const auto& [uuid, note] : notes_) care(uuid).guest.note = note;
    }
    if (!trouble.empty()) write_at_ = after(now.now, ask_again);
    writing_.reset();
}

void Reconciler::probed(const VmUuid& uuid, const std::string& life, const Clocks& now) {
    LocalVm& guest = care(uuid).guest;
    guest.probing = false;
    guest.probed = now.now;
    guest.life_elsewhere = life;
    next_ = now.now;
}

void Reconciler::checked_images(const VmUuid& uuid, ShutOut found, const Clocks& now) {
    LocalVm& guest = care(uuid).guest;
    guest.checking_images = false;
    guest.shut_out = found == ShutOut::yes ? guest.shut_out + 1 : 0;
    next_ = now.now;
}

// ---- What is done -------------------------------------------------------------------------------

Tasks Reconciler::step(const Clocks& now) {
    Tasks tasks;
    const Ground ground = this->ground(now);
    next_ = after(now.now, step_at_least_each);
    if (const Duration left = wire::remaining(lease_, now.reading()); left > Duration::zero())
        next_ = std::min(next_, after(now.now, left));
    if (handing_over_ && is_handing_over(ground)) handing_over_ = now.now;
    hand_back(now, tasks);
    follow_disks(now.now, tasks);
    for (auto& [uuid, care] : cares_) {
        check_writes(care, now.now, tasks);
        const Judgement judgement = judge(care.guest, ground);
        carry_out(care, judgement, now, tasks);
        if (judgement.again > now.now) next_ = std::min(next_, judgement.again);
        if (care.told == judgement.state && care.why == judgement.why) continue;
        const bool owned = care.guest.duty && is_ours(*care.guest.duty);
        tasks.lines.push_back(fmt::format(
            "vm={} state={}->{} epoch={}{}", care.guest.name, word(care.told),
            word(judgement.state), owned ? care.guest.duty->epoch : 0, in_quotes(judgement.why)));
        care.told = judgement.state;
        care.why = judgement.why;
    }
    fetch_ahead(now, tasks);
    write_notes(now, tasks);
    return tasks;
}

void Reconciler::fetch(Care& care, const Clocks& now, Tasks& tasks) {
    const LocalVm& guest = care.guest;
    if (now.now < after(care.fetched, ask_again)) return;
    const bool goes_on = guest.text.domain == guest.duty->domain;
    const std::size_t offset = goes_on ? guest.text.definition.size() : 0;
    tasks.wants.push_back({guest.uuid, guest.duty->domain, static_cast<std::uint32_t>(offset)});
    care.fetched = now.now;
}

/// A VM of another node is started sooner if its text is here, and can be examined before. Nobody
/// waits for it, so few are asked for at a time.
void Reconciler::fetch_ahead(const Clocks& now, Tasks& tasks) {
    std::size_t room = fetched_ahead_at_once;
    for (auto& [uuid, care] : cares_) {
        if (room == 0) return;
        if (!care.guest.duty || care.guest.has_text()) continue;
        fetch(care, now, tasks);
        --room;
    }
}

std::optional<std::vector<Examined>> Reconciler::to_examine() const {
    std::vector<Examined> vms;
    for (const auto& [uuid, care] : cares_) {
        const LocalVm& guest = care.guest;
        if (!guest.duty) continue;
        if (!guest.has_text() || !guest.was_listed()) return std::nullopt;
        const bool is_secured = guest.domain && guest.domain->marked;
        vms.push_back({.uuid = uuid,
                       .definition = guest.text.definition,
                       .is_defined = guest.domain.has_value(),
                       .autostart = is_secured && guest.domain->autostart,
                       .disks = guest.duty->disks});
    }
    return vms;
}

void Reconciler::carry_out(Care& care, const Judgement& judgement, const Clocks& now,
                           Tasks& tasks) {
    LocalVm& guest = care.guest;
    const std::uint64_t noted = guest.note ? guest.note->since : 0;
    if (judgement.note && judgement.note->since >= noted &&
        !guest.is_ending(judgement.note->since)) {
        wanted_[guest.uuid] = *judgement.note;
        guest.noting = judgement.note;
    }
    if (judgement.fetch) fetch(care, now, tasks);
    if (judgement.probe && !std::exchange(guest.probing, true))
        tasks.probes.push_back({guest.uuid, guest.text.probes, guest.text.definition});
    if (judgement.deed) order(care, *judgement.deed, now, tasks);
    if (judgement.check_images && guest.resumed == now.now &&
        !std::exchange(guest.checking_images, true))
        tasks.image_checks[guest.uuid] = guest.domain->live;
    const bool is_forgotten = care.forgotten && now.now >= after(*care.forgotten, mark_kept);
    // A Duty has no room for all unguarded VMs, and a copy that is to go must keep its mark.
    const bool may_unmark = is_forgotten && duty_->hand_backs.empty() && ground(now).leased;
    if (may_unmark && guest.domain && guest.domain->marked) order(care, Deed::unmark, now, tasks);
}

void Reconciler::order(Care& care, Deed deed, const Clocks& now, Tasks& tasks) {
    LocalVm& guest = care.guest;
    if (guest.is_in_hand(deed) || now.now < after(care.refused, ask_again)) return;
    Order order{.deed = deed, .uuid = guest.uuid};
    if (deed == Deed::start) {
        order = care.follower.start(*format_, guest);
        const auto ready = format_->startable(order.definition, guest.uuid);
        if (!ready) return fail(care, VmFailure::What::start_failed, ready.error(), now);
        order.definition = *ready;
        care.permit = Permit(Permit::Operation::own_start, guest.duty->since, now.now);
    }
    if (deed == Deed::move) {
        order.to = guest.duty->to;
        order.epoch = guest.duty->epoch;
    }
    if (deed == Deed::shut_down) {
        guest.shutdown_asked = now.now;
        if (!guest.shutdown_begun) guest.shutdown_begun = now.now;
    }
    if (deed == Deed::resume) guest.resumed = now.now;
    if (deed == Deed::destroy && guest.shutdown_begun)
        guest.ignored_button =
            now.now - *guest.shutdown_begun >= shutdown_timeout(guest, ground(now));
    // What crashed and was kept as it was has ended by itself, what we end has not.
    const bool crashed = guest.domain && guest.domain->is == ListedVm::Is::crashed;
    if (deed == Deed::destroy && !crashed) guest.lives = false;
    guest.in_hand[static_cast<std::size_t>(deed)] = true;
    tasks.orders.push_back(std::move(order));
}

void Reconciler::write_notes(const Clocks& now, Tasks& tasks) {
    if (writing_ || wanted_ == notes_ || now.now < write_at_) return;
    writing_ = wanted_;
    tasks.notes = wanted_;
}

}  // namespace inquest::vmguard
