#include "vmguard/proxmox/rules/container_states.hpp"

#include "vmguard/proxmox/rules/locks.hpp"
#include "vmguard/proxmox/rules/vm_states.hpp"
#include "vmguard/rules/local_vm.hpp"

#include <chrono>
#include <utility>

namespace inquest::proxmox {
namespace {

/// A monitor that outlives its container for this long hangs.
constexpr Duration monitor_hangs_after = std::chrono::seconds(30);

}  // namespace

bool is_orphan_starting(LocalGuest& guest) {
    if (!guest.has(Flag::orphan)) return false;
    if (guest.activity() != Activity::task) guest.clear(Flag::orphan);
    return true;
}

bool is_container_listed(LocalGuest& guest, const ContainerSight& sight) {
    if (sight.runs()) return true;
    const Duty duty = guest.duty();
    if (duty.vm != nullptr && !vmguard::is_ours(*duty.vm)) guest.clear(Flag::announced_stop);
    // A migration may take the file away before the rules have seen its stop.
    return sight.file.is_here || guest.has(Flag::announced_stop);
}

void add_container_end(const LocalGuest& guest, vmguard::ListedVm::End end, vmguard::ListedVm& vm) {
    vm.end = end;
    vm.is_start_waiting = guest.waiting_task().has_value();
    if (add_announced_end(guest, vm) || end != vmguard::ListedVm::End::rebooted) return;
    // Proxmox VE restarts the unit without the hook, which the assertion refuses. So the guard
    // makes that start, at once.
    vm.ended_by = "a reboot from inside";
    vm.is_start_waiting = true;
}

void add_container_state(const LocalGuest& guest, const ContainerSight& sight,
                         KnownContainer& known, vmguard::ListedVm& vm) {
    using State = vmguard::ListedVm::RunState;
    if (std::exchange(known.monitor, sight.monitor) != sight.monitor) known.had_processes.reset();
    if (sight.has_processes || sight.has_ended_unseen) known.had_processes = guest.now();
    const bool hangs =
        known.had_processes && guest.now() - *known.had_processes >= monitor_hangs_after;
    vm.run_state = sight.is_frozen ? State::paused : State::running;
    if (hangs) vm.run_state = State::crashed;
    vm.is_halted = !known.had_processes;
    vm.pid = sight.monitor;
    vm.live = vm.defined;
    vm.interrupted = vm.run_state == State::paused && guest.has(Flag::interruption);
    if (!sight.file.is_here && sight.has_processes) vm.registered_on = sight.file.node;
    vm.has_job = is_locked_by_task(guest, sight.file);
    if (vm.has_job) vm.restart_blocker = "it is locked (" + sight.file.lock + ")";
    if (sight.file.is_in_ha) vm.restart_blocker = "Proxmox's HA manages it";
}

}  // namespace inquest::proxmox
