#include "vmguard/rules/local_vm.hpp"

namespace inquest::vmguard {
namespace {

/// A start may have to activate volumes and to allocate much memory.
constexpr Duration start_deadline = std::chrono::seconds(60);
constexpr Duration action_deadline = std::chrono::seconds(30);

}  // namespace

std::string_view word(VmAction action) {
    switch (action) {
        case VmAction::start: return "start";
        case VmAction::shut_down: return "shut-down";
        case VmAction::destroy: return "destroy";
        case VmAction::pause: return "pause";
        case VmAction::resume: return "resume";
        case VmAction::move: return "move";
        case VmAction::mark: return "secure";
        case VmAction::unmark: return "unmark";
        case VmAction::finish_unguard: return "hand-back";
        case VmAction::undefine: return "undefine";
        case VmAction::abort_move: return "abort-move";
    }
    return "?";
}

bool PendingActions::may_change_state() const {
    for (std::size_t i = 0; i < vm_actions; ++i) {
        if (since_[i] && changes_state(static_cast<VmAction>(i))) return true;
    }
    return false;
}

std::optional<VmAction> PendingActions::overdue(Instant now) const {
    for (std::size_t i = 0; i < vm_actions; ++i) {
        const auto action = static_cast<VmAction>(i);
        const Duration deadline = action == VmAction::start ? start_deadline : action_deadline;
        if (since_[i] && action != VmAction::move && now >= after(*since_[i], deadline))
            return action;
    }
    return std::nullopt;
}

bool may_have_begun(const LocalVm& vm) {
    const auto is_current = [&](const std::optional<VmRecord>& record) {
        return record && record->ownership_index >= vm.desired->ownership_index;
    };
    return vm.might_be_active() || is_current(vm.record) || is_current(vm.pending_record) ||
           vm.copy_permitted_at || vm.desired->migrated_in != wire::MigratedIn::no;
}

}  // namespace inquest::vmguard
