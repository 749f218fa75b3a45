// Turns the hypervisor's listings and results into the events of a VM's state machine, and reports
// the failures and the actions of people among them.
#include "vmguard/rules/reconciler.hpp"

#include <algorithm>
#include <chrono>

namespace inquest::vmguard {
namespace {

using namespace std::chrono_literals;
using End = ListedVm::End;
using Is = ListedVm::Is;
using Reason = phase::Waiting::Reason;
using What = VmFailure::What;

/// The first retry comes at once, and each further one later.
constexpr Duration retry_first = 1s;
constexpr Duration retry_last = 60s;
constexpr Duration lock_asked_again = 5s;
/// The ledger takes a VM away that lacks something here. This only paces the tries without it.
constexpr Duration lack_tried_again = 10s;
/// From the end of the old QEMU to the hook's question about the new one.
constexpr Duration revert_takes = 5s;
/// A VM that has run for this long begins with the shortest retry again.
constexpr Duration failures_forgotten = 5min;

Duration retry_after(std::uint32_t failures) {
    constexpr std::uint32_t doublings_max = 6;
    if (failures <= 1) return Duration::zero();
    return std::min(retry_last, retry_first * (1U << std::min(failures - 2, doublings_max)));
}

/// A process may begin and end between two listings.
bool may_have_run(const Outcome& outcome) {
    if (outcome.action == VmAction::start) return outcome.trouble.empty() || outcome.unanswered;
    return outcome.action == VmAction::destroy;
}

/// What follows from the action's success, until the next listing says so.
void assume_done(LocalVm& vm, VmAction action) {
    if (action == VmAction::start)
        vm.domain = {.uuid = vm.uuid, .name = vm.name, .is = Is::running, .marked = true};
    if (!vm.domain) return;
    if (action == VmAction::destroy) vm.domain->is = Is::off;
    if (action == VmAction::move) vm.domain->is = Is::migrated;
    if (action == VmAction::pause) vm.domain->is = Is::paused;
    if (action == VmAction::resume) vm.domain->is = Is::running;
}

End end_of(const LocalVm& vm, const Listing& listing) {
    // The guard ends a guest that was kept after its crash.
    if (vm.domain)
        return vm.has_crashed && vm.domain->end == End::destroyed ? End::unknown : vm.domain->end;
    const auto gone = std::ranges::find(listing.vanished, vm.uuid, &std::pair<VmUuid, End>::first);
    return gone == listing.vanished.end() ? End::unknown : gone->second;
}

/// The hypervisor forgets the reason of an end when it restarts, and the ledger does not.
bool is_saved_here(const LocalVm& vm, End end) {
    const bool has_run_here = vm.duty && vm.note && vm.note->since == vm.duty->since;
    return has_run_here && vm.domain && vm.domain->has_saved_memory &&
           (end == End::saved || vm.duty->is_saved);
}

/// False where an orderly end may follow from an order of the guard before this one.
bool is_by_person(const LocalVm& vm) {
    const bool may_restart =
        vm.duty && vm.duty->part == wire::VmPart::leave && !vm.duty->move.agreed.is_live_only;
    const auto* running = vm.in<phase::Running>();
    const auto* migrating = vm.in<phase::Migrating>();
    return !may_restart && (running == nullptr || running->is_confirmed) &&
           (migrating == nullptr || !migrating->is_abandoned);
}

constexpr const char* unguard_hint = "Inquest still guards it; `inquest vm unguard` ends that";

}  // namespace

// ---- Listings -----------------------------------------------------------------------------------

void Reconciler::see(const Listing& listing, const Clocks& now) {
    next_ = now.now;
    for (const auto& [uuid, what] : listing.events) {
        const auto known = cares_.find(uuid);
        if (known != cares_.end())
            report(known->second.guest, what, what == What::undefined ? unguard_hint : "", now);
    }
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
        if (listing.asked > care.guest.changed) observe(care, listing, now);
    }
}

void Reconciler::observe(Care& care, const Listing& listing, const Clocks& now) {
    LocalVm& vm = care.guest;
    const auto domain = std::ranges::find(listing.domains, vm.uuid, &ListedVm::uuid);
    vm.listed = listing.asked;
    vm.domain = domain == listing.domains.end() ? std::nullopt : std::optional(*domain);
    if (vm.name.empty() && vm.domain) vm.name = vm.domain->name;
    if (vm.domain && vm.domain->is == Is::running && !vm.domain->is_halted)
        vm.seen_running = listing.asked;
    if (vm.domain && vm.domain->is == Is::stuck) {
        vm.storage.disks = vm.domain->storage;
        vm.storage.seen = listing.asked;
    }
    if (!vm.is_active() || listing.asked >= after(vm.storage.seen, storage_settles))
        vm.storage.shut_out = 0;
    if (vm.is_active()) {
        vm.writes.expect();
        vm.apply(event::SeenActive{});
        vm.has_crashed = vm.domain->is == Is::crashed;
        if (now.now >= after(care.failed, failures_forgotten)) care.failures_in_a_row = 0;
    } else if (vm.domain && vm.domain->is == Is::migrated) {
        const bool is_by_guard = vm.note && vm.note->what == Noted::leaving;
        vm.apply(is_by_guard ? VmEvent(event::SeenMigrated{}) : event::SeenStrayed{});
    } else if (duty_ && !vm.pending.has(VmAction::start)) {
        // A new guard judges an end only when it knows whether the VM is to run.
        observe_end(care, end_of(vm, listing), now);
    }
}

void Reconciler::observe_end(Care& care, End end, const Clocks& now) {
    LocalVm& vm = care.guest;
    const bool is_news = is_expected_to_run(vm.phase) && !shutdown_began_;
    if (is_news && is_saved_here(vm, end)) {
        report(vm, What::saved, "", now);
        return vm.apply(event::SeenSaved{});
    }
    const bool is_witnessed = is_by_person(vm);
    const bool shall_run =
        vm.duty && (vm.duty->part == wire::VmPart::run || vm.duty->part == wire::VmPart::leave);
    phase::Waiting next;
    if (is_news && shall_run && end == End::reverted)
        next = {Reason::revert, "it is being reverted to a snapshot", after(now.now, revert_takes)};
    else if (is_news && shall_run && end == End::unknown)
        next = fail(care, What::crashed, "it ended by itself", now);
    else if (is_news && shall_run && is_witnessed && end == End::shut_down)
        next = fail(care, What::shut_down, "it was shut down from inside", now);
    else if (is_news && shall_run && is_witnessed)
        next = fail(care, What::destroyed,
                    end == End::saved
                        ? "its memory was saved to a file, which Inquest does not restore"
                    : vm.duty->stays_off ? ""
                                         : unguard_hint,
                    now);
    vm.apply(event::SeenEnded{std::move(next)});
}

// ---- Reports ------------------------------------------------------------------------------------

void Reconciler::report(const LocalVm& vm, What what, const std::string& why, const Clocks& now) {
    if (!vm.duty || !is_ours(*vm.duty)) return;
    const auto wall = std::chrono::duration_cast<std::chrono::seconds>(now.realtime).count();
    if (failures_.size() >= wire::vm_failures_told_max) failures_.erase(failures_.begin());
    failures_.push_back({++last_failure_, vm.uuid, vm.duty->epoch, what, wall, why});
}

phase::Waiting Reconciler::fail(Care& care, What what, const std::string& why, const Clocks& now) {
    report(care.guest, what, why, now);
    care.failed = now.now;
    const Duration pause =
        what == What::lacking ? lack_tried_again : retry_after(++care.failures_in_a_row);
    return {Reason::failure, format_->cause_in(why, wire::guard_why_bytes_max),
            after(now.now, pause)};
}

// ---- Results ------------------------------------------------------------------------------------

void Reconciler::finish_start(Care& care, const Outcome& outcome, const Clocks& now) {
    LocalVm& vm = care.guest;
    const bool has_permit_left = std::exchange(care.permit, {}).is_unused();
    if (outcome.trouble.empty()) {
        examinations_.forget_rests(vm.uuid);
        return vm.apply(event::Started{has_permit_left});
    }
    // A hypervisor that is away says nothing against the VM; the next listing tells.
    const auto* starting = vm.in<phase::Starting>();
    const bool restores = starting != nullptr && starting->restores;
    if (outcome.unanswered)
        return vm.apply(restores ? VmEvent(event::SeenSaved{}) : event::StartFailed{});
    // A QEMU that was listed while it failed to start has not run.
    assume_done(vm, VmAction::destroy);
    // A start that the guard has ended itself is no failure of the VM.
    if (starting == nullptr) return;
    // The holder of its disk may be the guest itself, elsewhere. So no other node would do better.
    if (outcome.locked) {
        const std::string lead = "its disk is in use: ";
        const std::string why =
            lead + format_->cause_in(outcome.trouble, wire::guard_why_bytes_max - lead.size());
        return vm.apply(
            event::StartFailed{{Reason::locked_disk, why, after(now.now, lock_asked_again)}});
    }
    const bool is_lacking =
        examinations_.predicts_failure(vm.uuid) || format_->names_missing_thing(outcome.trouble);
    if (is_lacking)
        examinations_.rest(vm.uuid, format_->cause_in(outcome.trouble, wire::guard_why_bytes_max),
                           now.now);
    vm.apply(event::StartFailed{
        fail(care, is_lacking ? What::lacking : What::start_failed, outcome.trouble, now)});
}

void Reconciler::finish_move(Care& care, const Outcome& outcome, const Clocks& now) {
    LocalVm& vm = care.guest;
    const auto* migrating = vm.in<phase::Migrating>();
    if (migrating == nullptr) return;
    const bool is_done = outcome.trouble.empty();
    const std::string why = format_->cause_in(outcome.trouble, vm_failure_why_bytes_max);
    if (outcome.action == VmAction::move && is_done) return vm.apply(event::SeenMigrated{});
    // The fault of this node's hypervisor is no reason for a restart.
    if (outcome.action == VmAction::move && outcome.unanswered)
        return vm.apply(event::MigrationUnanswered{{FailedMove::Cause::cancelled, why}});
    const bool is_over = outcome.action == VmAction::move ||
                         (is_done && migrating->is_abandoned && !vm.pending.has(VmAction::move));
    if (!is_over) return;
    if (migrating->is_of_old_move)
        vm.apply(event::MigrationEnded{});
    else
        vm.apply(event::MigrationFailed{{outcome.cause, why}, now.now});
}

void Reconciler::done(const Outcome& outcome, const Clocks& now) {
    next_ = now.now;
    Care& care = this->care(outcome.uuid);
    LocalVm& vm = care.guest;
    const VmAction action = outcome.action;
    vm.pending.end(action);
    if (changes_state(action)) vm.changed = now.now;
    if (vm.duty && !outcome.defined.empty()) care.follower.written(vm, outcome.defined);
    if (may_have_run(outcome)) vm.writes.expect();
    if (outcome.trouble.empty()) assume_done(vm, action);
    // A hypervisor that has refused is not asked again at once, and neither is one that aborts.
    const bool is_retried_by_phase = action == VmAction::start && !outcome.unanswered;
    const bool is_still_moving = action == VmAction::abort_move && vm.pending.has(VmAction::move);
    if ((!outcome.trouble.empty() && !is_retried_by_phase) || is_still_moving)
        care.refused = now.now;
    if (action == VmAction::start) finish_start(care, outcome, now);
    if (action == VmAction::move || action == VmAction::abort_move) finish_move(care, outcome, now);
    if (outcome.trouble.empty() &&
        (action == VmAction::hand_back || action == VmAction::undefine)) {
        care.handed_back = care.handing_back;
        if (!vm.duty) care.forgotten = now.now;
    }
}

}  // namespace inquest::vmguard
