#include "heartbeat/core/cluster/vm_state.hpp"

#include "heartbeat/core/cluster/lists.hpp"

#include <algorithm>

namespace inquest {

const GuardedVm* GuardedVms::vm(const VmUuid& uuid) const {
    return find_in(list, [&](const GuardedVm& vm) { return vm.uuid == uuid; });
}

GuardedVm* GuardedVms::vm(const VmUuid& uuid) {
    return find_in(list, [&](const GuardedVm& vm) { return vm.uuid == uuid; });
}

const GuardedVm* GuardedVms::vm(std::string_view called) const {
    return find_in(list, [&](const GuardedVm& vm) { return vm.name == called; });
}

std::size_t failures_lately(const GuardedVm& vm) {
    if (vm.failures.empty()) return 0;
    const std::int64_t newest = vm.failures.back().wall_seconds;
    const std::int64_t window = vm.settings.restarts.window / std::chrono::seconds(1);
    const auto lately = std::count_if(
        vm.failures.begin(), vm.failures.end(),
        [&](const VmFailure& failure) { return newest - failure.wall_seconds <= window; });
    return static_cast<std::size_t>(lately);
}

bool has_given_up(const GuardedVm& vm) { return failures_lately(vm) > vm.settings.restarts.most; }

bool shall_run_at(const GuardedVm& vm, MemberId owner) {
    const bool has_not_started =
        std::any_of(vm.failures.begin(), vm.failures.end(), [&](const VmFailure& failure) {
            return failure.epoch == vm.epoch && failure.what == VmFailure::What::start_failed;
        });
    return vm.wanted == Wanted::running && (vm.at == nobody || vm.at == owner) &&
           !has_not_started && !has_given_up(vm);
}

}  // namespace inquest
