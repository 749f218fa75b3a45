// The answers to the hook. A guarded VM starts only by a permit (permit.hpp).
#include "vmguard/rules/reconciler.hpp"

namespace inquest::vmguard {
namespace {

/// The source marks the running VM with its epoch, and the mark migrates with it. A start from the
/// target's own definition has none, and a copy of the source's XML has no ticket.
bool is_awaited_migration(const HookQuestion& question, const wire::VmDuty& duty) {
    return duty.part == wire::VmPart::arrive && question.migration_epoch == duty.epoch &&
           question.ticket != 0;
}

}  // namespace

std::string Reconciler::answer(const HookQuestion& question, const Clocks& now) {
    const auto found = cares_.find(question.uuid);
    if (std::string refusal = hand_back_refusal(question.uuid); !refusal.empty()) return refusal;
    const bool is_named = found != cares_.end() && found->second.guest.duty;
    // What was known before counts until inquestd speaks.
    const bool is_guarded = question.marked || is_named || (question.listed && !duty_);
    if (!is_guarded) return "";
    switch (question.operation) {
        case HookQuestion::Operation::migrate:
            if (handing_over_) return "this node is shutting down";
            if (!attended_) return "inquestd does not run here";
            if (!is_named || !is_awaited_migration(question, *found->second.guest.duty))
                return "only inquest vm move migrates it";
            found->second.permit =
                Permit(Permit::Operation::incoming_migration, found->second.guest.duty->since,
                       now.now, question.ticket);
            return "";
        case HookQuestion::Operation::restore:
            return "its disks have gone on since its memory was saved";
        case HookQuestion::Operation::backup:
            if (attended_ && is_named && found->second.guest.duty->part == wire::VmPart::unowned)
                return "";
            return "it is not stopped: back it up in snapshot mode, or after inquest vm stop";
        case HookQuestion::Operation::prepare: break;
    }
    if (!duty_) return "inquestd has not said yet whose it is: try again in a moment";
    if (found == cares_.end())
        return "this node's ledger does not know it; if it is guarded no more: " +
               format_->unmark_command();
    return admit(found->second, question, now);
}

/// libvirt asks twice for a VM that migrates in: `migrate`, then `prepare`. A start asks only the
/// second. A start that is refused leaves the permit to the operation that it was given for.
std::string Reconciler::admit(Care& care, const HookQuestion& question, const Clocks& now) {
    const std::string refusal = refusal_to_start(care.guest, ground(now));
    if (!refusal.empty()) return refusal;
    const wire::VmDuty& duty = *care.guest.duty;
    if (duty.part == wire::VmPart::arrive) {
        const bool is_admitted = is_awaited_migration(question, duty) &&
                                 care.permit.use(Permit::Operation::incoming_migration, duty.since,
                                                 now.now, question.ticket);
        return is_admitted ? "" : duty.owner + " owns it";
    }
    const bool is_own_start = !question.precedes_own_start &&
                              care.permit.use(Permit::Operation::own_start, duty.since, now.now);
    return is_own_start ? "" : "inquest is starting it already";
}

}  // namespace inquest::vmguard
