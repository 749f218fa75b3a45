#include "heartbeat/core/cluster/vm_state.hpp"

#include "heartbeat/core/cluster/lists.hpp"

#include <algorithm>

namespace inquest {

const GuardedVm* GuardedVms::vm(const VmUuid& uuid) const {
    const auto found = std::ranges::lower_bound(list, uuid, {}, &GuardedVm::uuid);
    return found != list.end() && found->uuid == uuid ? &*found : nullptr;
}

GuardedVm* GuardedVms::vm(const VmUuid& uuid) {
    const auto found = std::ranges::lower_bound(list, uuid, {}, &GuardedVm::uuid);
    return found != list.end() && found->uuid == uuid ? &*found : nullptr;
}

const GuardedVm* GuardedVms::vm(std::string_view called) const {
    return find_in(list, [&](const GuardedVm& vm) { return vm.name == called; });
}

const VmFailure* last_counted_failure(const GuardedVm& vm) {
    const auto found = std::find_if(vm.failures.rbegin(), vm.failures.rend(),
                                    [](const VmFailure& failure) { return failure.uses_restart; });
    return found == vm.failures.rend() ? nullptr : &*found;
}

std::size_t recent_failures(const GuardedVm& vm) {
    const VmFailure* last = last_counted_failure(vm);
    if (last == nullptr) return 0;
    const std::int64_t newest = last->wall_seconds;
    const std::int64_t window = vm.settings.restarts.window / std::chrono::seconds(1);
    const auto lately =
        std::count_if(vm.failures.begin(), vm.failures.end(), [&](const VmFailure& failure) {
            return failure.uses_restart && newest - failure.wall_seconds <= window;
        });
    return static_cast<std::size_t>(lately);
}

bool has_given_up(const GuardedVm& vm) { return recent_failures(vm) > vm.settings.restarts.most; }

bool has_failed_to_start(const GuardedVm& vm) {
    return std::ranges::any_of(vm.failures, [&](const VmFailure& failure) {
        return failure.epoch == vm.epoch && is_failed_start(failure.what);
    });
}

bool shall_run_at(const GuardedVm& vm, MemberId owner) {
    return vm.target_role == TargetRole::running &&
           (vm.destination == no_member_id || vm.destination == owner) &&
           !has_failed_to_start(vm) && !has_given_up(vm);
}

}  // namespace inquest
