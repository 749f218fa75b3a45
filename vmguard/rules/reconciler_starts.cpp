// A node starts a few VMs at a time, since many starts on one storage would time out together.
//
// A VM waits before its start is recorded or requested, so no time limit runs for it. The turns
// go by priority, and then by the order in which the node got its VMs.
#include "vmguard/rules/reconciler.hpp"

#include <algorithm>
#include <tuple>
#include <vector>

namespace inquest::vmguard {
namespace {

/// A VM goes to the end after each try, and while its storage fails here, so that it keeps no
/// other from starting.
auto place_in_line(const LocalVm* vm) {
    const bool was_tried = vm->start_ended && *vm->start_ended >= vm->owned_since;
    return std::tuple(vm->disk_fault.has_value(), was_tried ? vm->start_ended : std::nullopt,
                      vm->desired ? -vm->desired->priority : 0,
                      vm->desired ? vm->desired->ownership_index : 0);
}

}  // namespace

void Reconciler::plan_starts(const HostContext& host) {
    unsigned starting = 0;
    std::vector<LocalVm*> line;
    for (auto& [uuid, entry] : entries_) {
        LocalVm& vm = entry.vm;
        vm.awaits_start_turn = false;
        // A start that hangs loses its turn.
        if (vm.pending.has(VmAction::start) && !vm.pending.overdue(host.now)) ++starting;
        // The platform's own task would time out in the hook.
        const bool is_awaited = vm.actual && vm.actual->is_start_waiting;
        if (!is_awaited && !vm.might_be_active() && decide_on(entry, host).needs_start_turn)
            line.push_back(&vm);
    }
    std::ranges::sort(line, {}, place_in_line);
    for (LocalVm* vm : line) {
        vm->awaits_start_turn = starting >= listing_.starts_at_once;
        // A start that cannot be recorded takes no turn from a VM that has its record.
        if (!host.write_error || vm->is_recorded(RecordedState::started)) ++starting;
    }
}

}  // namespace inquest::vmguard
