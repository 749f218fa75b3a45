// What the guard tells inquestd of its guests.
#include "vmguard/domain/back_end.hpp"
#include "vmguard/rules/reconciler.hpp"

#include <algorithm>

namespace inquest::vmguard {
namespace {

/// What a node owns, and what runs though it owns it not.
bool is_worth_telling(const LocalVm& guest) {
    const bool runs = guest.is_active() || guest.is_draining();
    return (guest.duty && is_ours(*guest.duty)) || (guest.is_guarded() && runs);
}

/// Between two tries it runs for a moment, and its disks are as they were.
std::string silent_storage(const LocalVm& guest, Instant now) {
    const bool is_stuck = guest.domain && guest.domain->is == ListedVm::Is::stuck;
    const bool is_tried = guest.is_active() && now < after(guest.storage.seen, storage_settles);
    return is_stuck || is_tried ? guest.storage.disks : "";
}

wire::VmStatus told(const LocalVm& guest, const Decision& decision, Instant now) {
    const bool is_owned = guest.duty && !guest.is_duty_old() && is_ours(*guest.duty);
    return {.uuid = guest.uuid,
            .epoch = is_owned ? guest.duty->epoch : 0,
            .state = decision.state,
            .why = decision.progress.empty() ? decision.why : decision.progress,
            .storage = silent_storage(guest, now)};
}

std::optional<wire::MoveEnd> move_end(const LocalVm& vm, const Decision& decision) {
    if (decision.move_failed)
        return wire::MoveEnd{.uuid = vm.uuid,
                             .epoch = vm.duty->epoch,
                             .move = vm.duty->move.agreed.index,
                             .cause = decision.move_failed->cause,
                             .why = decision.move_failed->why};
    if (decision.state != wire::VmState::gone || !vm.is_noted(Noted::ended) ||
        vm.note->to_node.empty())
        return std::nullopt;
    return wire::MoveEnd{vm.uuid, vm.duty->epoch, vm.note->to_node, vm.note->is_paused};
}

}  // namespace

bool Reconciler::is_guarded(const VmUuid& uuid) const {
    const auto found = cares_.find(uuid);
    return found != cares_.end() && found->second.guest.is_guarded();
}

wire::GuardStatus Reconciler::presence(const Clocks& now) const {
    const HostContext host = host_context(now);
    wire::GuardStatus presence{.guests = RunningVms::none,
                               .error = host.in_touch ? listing_.hold : listing_.trouble,
                               .memory = listing_.memory,
                               .vcpus = listing_.vcpus};
    for (const auto& [uuid, care] : cares_) {
        if (care.guest.is_guarded() && care.guest.may_run()) presence.guests = RunningVms::some;
        const bool has_room = presence.vms.size() < guarded_vms_max;
        if (!has_room || !is_worth_telling(care.guest)) continue;
        const Decision decision = decide_on(care, host);
        presence.vms.push_back(told(care.guest, decision, now.now));
        if (auto end = move_end(care.guest, decision)) presence.moves.push_back(std::move(*end));
    }
    // Before the first DesiredState nobody knows which domains are guarded.
    if (!host.in_touch || !duty_) presence.guests = RunningVms::unknown;
    presence.has_offer = !offered_.empty();
    if (!host.in_touch && presence.error.empty()) presence.error = domain::not_answered_yet;
    if (host.in_touch && host.hook != HookState::Is::proven)
        presence.error =
            wire::hook_unproven + (listing_.hook.why.empty() ? "" : ": " + listing_.hook.why);
    presence.failures = failures_;
    presence.disk_report = news_;
    presence.shuts_down = handing_over_.has_value();
    presence.handed_back = handed_back();
    return presence;
}

}  // namespace inquest::vmguard
