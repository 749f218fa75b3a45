#include "vmguard/rules/reconciler.hpp"

#include "vmguard/rules/format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

namespace inquest::vmguard {
namespace {

using namespace std::chrono_literals;

/// Listings come each second.
constexpr Duration touch_lasts = 3s;
constexpr Duration step_at_least_each = 1s;
constexpr Duration ask_again = 1s;
constexpr std::size_t fetched_ahead_at_once = 4;
/// After this the last listing is no evidence that a VM runs.
constexpr Duration listing_proves_for = 5s;
/// Before a domain that the ledger names no more loses its mark.
constexpr Duration mark_kept = 5s;

/// The phase that an earlier guard has left the VM in, until a listing says more.
Phase phase_of(const Note& note) {
    if (note.what == Noted::leaving)
        return phase::Migrating{.is_abandoned = true, .is_of_old_move = true};
    const bool was_running = note.what == Noted::begun || note.what == Noted::arrived;
    return was_running ? Phase(phase::Running{.is_confirmed = false}) : phase::Stopped{};
}

bool is_same_wish(const wire::DesiredVm& a, const wire::DesiredVm& b) {
    return a.since == b.since && a.part == b.part && a.to == b.to &&
           a.move.agreed.index == b.move.agreed.index;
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
        guest.phase = phase_of(note);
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
    guest.listed = in_touch_.value_or(Instant());
    for (const ListedVm& domain : listing_.domains) {
        if (domain.uuid == uuid) guest.domain = domain;
    }
    if (!guest.is_active()) return place->second;
    guest.writes.expect();
    guest.apply(event::SeenActive{});
    return place->second;
}

HostContext Reconciler::host_context(const Clocks& now) const {
    const auto lasts = [&](const wire::LeaseUpdate& lease) {
        return wire::remaining(lease, now.reading()) > Duration::zero();
    };
    const bool leased = duty_ && lasts(duty_->lease) && lasts(lease_);
    return {.format = *format_,
            .now = now.now,
            .leased = leased,
            .condemned = duty_ && duty_->condemned,
            .in_touch = in_touch_ && now.now < after(*in_touch_, touch_lasts),
            .is_silent = in_touch_ && now.now >= after(*in_touch_, listing_proves_for),
            .unwritten = write_trouble_,
            .shutdown_grace = shutdown_grace_,
            .attended = attended_,
            .hook = listing_.hook.is,
            .is_held = !listing_.hold.empty(),
            .is_tolerated = lasts(lease_) || !lease_.is_enforced,
            .duty_made = duty_ ? duty_->lease.read.now : Instant(),
            .shutdown_began = shutdown_began_,
            .migrations = static_cast<unsigned>(std::ranges::count_if(cares_, [](const auto& one) {
                return one.second.guest.pending.has(VmAction::move);
            }))};
}

// ---- What is heard ------------------------------------------------------------------------------

void Reconciler::hear(const wire::DesiredState& duty, const Clocks& now) {
    const bool is_first = !duty_;
    duty_ = duty;
    lease_ = duty.lease;
    attended_ = true;
    admits_vms_ = admits_vms(duty);
    forget_offers(now.now);
    for (auto& [uuid, care] : cares_) {
        const bool is_named =
            std::binary_search(duty.vms.begin(), duty.vms.end(), wire::DesiredVm{.uuid = uuid},
                               [](const auto& a, const auto& b) { return a.uuid < b.uuid; });
        if (is_named || !care.guest.duty) continue;
        care.guest.duty.reset();
        care.forgotten = now.now;
    }
    for (const wire::DesiredVm& vm : duty.vms) assign(vm, now);
    std::erase_if(failures_, [&](const wire::VmFailureReport& failure) {
        return failure.number <= duty.failures_acked;
    });
    for (auto& [uuid, care] : cares_) {
        if (is_first && care.guest.is_known()) observe(care, listing_, now);
    }
    next_ = now.now;
}

void Reconciler::hear(const wire::LeaseUpdate& lease, const Clocks& now) {
    lease_ = lease;
    next_ = now.now;
}

void Reconciler::assign(const wire::DesiredVm& duty, const Clocks& now) {
    Care& care = this->care(duty.uuid);
    LocalVm& guest = care.guest;
    care.forgotten.reset();
    const bool is_new = !guest.duty || guest.duty->since != duty.since;
    // The first DesiredState of a restarted guard may name the ownership that its note is of.
    if (is_new && (!guest.note || guest.note->since < duty.since))
        guest.apply(event::NewOwnership{});
    if (is_new) {
        guest.owned_since = now.now;
        care.failures_in_a_row = 0;
        // Its former owner has ended the hand-over before it gave the guest away: look again.
        const auto& handover = guest.domain ? guest.domain->handover : std::nullopt;
        // Proxmox VE sends no event, so the last listing may be older than the whole move.
        const bool was_awaited = guest.duty && guest.duty->part == wire::VmPart::arrive;
        if (handover ? !handover->complete : was_awaited) guest.changed = now.now;
    }
    if (!guest.duty || !is_same_wish(*guest.duty, duty)) {
        guest.wished_since = now.now;
        guest.apply(event::WishChanged{duty.part == wire::VmPart::run && !shutdown_began_});
        if (duty.part == wire::VmPart::arrive) care.permit = {};
    }
    if (duty.move.target == wire::MoveTarget::ready) guest.target_was_ready = now.now;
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

void Reconciler::examined(std::uint64_t number, const ExaminedFaults& found, const Clocks& now) {
    examinations_.take(number, found, now.now);
    next_ = now.now;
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
    auto* stopped = std::get_if<phase::Stopped>(&care(uuid).guest.phase);
    if (stopped != nullptr && stopped->probe.is_pending) stopped->probe = {false, now.now, life};
    next_ = now.now;
}

void Reconciler::checked_images(const VmUuid& uuid, ShutOut found, const Clocks& now) {
    StorageErrors& storage = care(uuid).guest.storage;
    storage.is_checking_images = false;
    storage.shut_out = found == ShutOut::yes ? storage.shut_out + 1 : 0;
    next_ = now.now;
}

// ---- What is done -------------------------------------------------------------------------------

Decision Reconciler::decide_on(const Care& care, const HostContext& host) const {
    const LocalVm& vm = care.guest;
    const auto may_keep_it_off = [&](const wire::VmFailureReport& report) {
        using What = VmFailure::What;
        const bool is_off = report.what == What::shut_down || report.what == What::destroyed;
        return report.uuid == vm.uuid &&
               (report.what == What::saved || (is_off && vm.duty->stays_off));
    };
    return decide(vm, host,
                  {.restart_reason = examinations_.restart_reason(vm.uuid),
                   .awaits_ledger = vm.duty && std::ranges::any_of(failures_, may_keep_it_off)});
}

Tasks Reconciler::step(const Clocks& now) {
    Tasks tasks;
    HostContext host = host_context(now);
    next_ = after(now.now, step_at_least_each);
    if (const Duration left = wire::remaining(lease_, now.reading()); left > Duration::zero())
        next_ = std::min(next_, after(now.now, left));
    if (duty_ && wire::remaining(duty_->lease, now.reading()) == Duration::zero())
        admits_vms_ = false;
    if (handing_over_ && is_handing_over(host)) handing_over_ = now.now;
    hand_back(now, tasks);
    follow_disks(now.now, tasks);
    std::vector<const LocalVm*> named;
    for (auto& [uuid, care] : cares_) {
        check_writes(care, now.now, tasks);
        const bool was_migrating = care.guest.pending.has(VmAction::move);
        const Decision decision = decide_on(care, host);
        carry_out(care, decision, now, tasks);
        if (!was_migrating && care.guest.pending.has(VmAction::move)) ++host.migrations;
        if (decision.again > now.now) next_ = std::min(next_, decision.again);
        log_state(care, decision, tasks);
        if (care.guest.duty) named.push_back(&care.guest);
    }
    examinations_.step(named, now.now, tasks);
    fetch_ahead(now, tasks);
    write_notes(now, tasks);
    return tasks;
}

void Reconciler::log_state(Care& care, const Decision& decision, Tasks& tasks) {
    const LocalVm& vm = care.guest;
    // Before the first DesiredState the guard knows neither the name nor the ledger's word.
    if (!duty_ || (care.told == decision.state && care.why == decision.why)) return;
    const bool is_owned = vm.duty && is_ours(*vm.duty);
    const bool has_space = vm.name.find(' ') != std::string::npos;
    tasks.lines.push_back(fmt::format(
        "vm={} state={}->{} epoch={}{}", has_space ? '"' + vm.name + '"' : vm.name, word(care.told),
        word(decision.state), is_owned ? vm.duty->epoch : 0, in_quotes(decision.why)));
    care.told = decision.state;
    care.why = decision.why;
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
        vms.push_back(examined_form(guest));
    }
    return vms;
}

void Reconciler::carry_out(Care& care, const Decision& decision, const Clocks& now, Tasks& tasks) {
    LocalVm& guest = care.guest;
    const std::uint64_t noted = guest.note ? guest.note->since : 0;
    if (decision.note && decision.note->since >= noted && !guest.is_ending(decision.note->since)) {
        wanted_[guest.uuid] = *decision.note;
        guest.noting = decision.note;
    }
    if (decision.fetch) fetch(care, now, tasks);
    auto* stopped = std::get_if<phase::Stopped>(&guest.phase);
    if (decision.probe && stopped != nullptr && !std::exchange(stopped->probe.is_pending, true))
        tasks.probes.push_back({guest.uuid, guest.text.probes, guest.text.definition});
    const bool is_ordered = decision.action && order(care, *decision.action, now, tasks);
    if (decision.event && (is_ordered || !decision.action)) {
        const std::size_t before = guest.phase.index();
        guest.apply(*decision.event);
        if (!is_ordered && guest.phase.index() != before) next_ = now.now;
    }
    if (decision.check_images && is_ordered &&
        !std::exchange(guest.storage.is_checking_images, true))
        tasks.image_checks[guest.uuid] = guest.domain->live;
    const bool is_forgotten = care.forgotten && now.now >= after(*care.forgotten, mark_kept);
    // A DesiredState has no room for all unguarded VMs, and a copy that is to go must keep its
    // mark.
    const bool may_unmark = is_forgotten && duty_->hand_backs.empty() && host_context(now).leased;
    if (may_unmark && guest.domain && guest.domain->marked)
        order(care, VmAction::unmark, now, tasks);
}

bool Reconciler::order(Care& care, VmAction action, const Clocks& now, Tasks& tasks) {
    LocalVm& guest = care.guest;
    if (guest.pending.has(action) || now.now < after(care.refused, ask_again)) return false;
    Order order{.action = action, .uuid = guest.uuid};
    if (action == VmAction::start) {
        order = care.follower.start(*format_, guest);
        order.restores = guest.in<phase::Saved>() != nullptr;
        const auto ready = format_->startable(order.definition, guest.uuid);
        if (!ready) {
            guest.apply(event::StartOrdered{});
            guest.apply(
                event::StartFailed{fail(care, VmFailure::What::start_failed, ready.error(), now)});
            return false;
        }
        order.definition = *ready;
        care.permit = Permit(Permit::Operation::own_start, guest.duty->since, now.now);
    }
    if (action == VmAction::move) {
        order.to = guest.duty->to;
        order.epoch = guest.duty->epoch;
    }
    if (action == VmAction::resume) guest.storage.resumed = now.now;
    guest.pending.begin(action, now.now);
    tasks.orders.push_back(std::move(order));
    return true;
}

void Reconciler::write_notes(const Clocks& now, Tasks& tasks) {
    if (writing_ || wanted_ == notes_ || now.now < write_at_) return;
    writing_ = wanted_;
    tasks.notes = wanted_;
}

}  // namespace inquest::vmguard
