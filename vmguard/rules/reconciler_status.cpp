// The guard's status report to inquestd.
#include "vmguard/rules/reconciler.hpp"

#include <algorithm>

namespace inquest::vmguard {
namespace {

/// The VMs that this node owns, and guarded VMs that run here without ownership.
bool is_reportable(const LocalVm& vm) {
    const bool runs = vm.is_active() || vm.may_have_writes_in_flight();
    return (vm.desired && is_ours(*vm.desired)) || (vm.is_guarded() && runs);
}

/// Between two tries it runs for a moment, and its disks are as they were.
std::string silent_storage(const LocalVm& vm, Instant now) {
    const bool is_stuck = vm.actual && vm.actual->run_state == ListedVm::RunState::io_error;
    const bool is_tried = vm.is_active() && now < after(vm.storage.seen, storage_recovery_time);
    return is_stuck || is_tried ? vm.storage.disks : "";
}

/// Such a moment must not end the VM's outage, or its alert would never be due.
Decision as_reported(Decision decision, const LocalVm& vm, Instant now) {
    if (decision.state != wire::VmState::running || silent_storage(vm, now).empty())
        return decision;
    decision.state = wire::VmState::paused;
    if (decision.why.empty()) decision.why = vm.storage.reason();
    return decision;
}

wire::VmStatus vm_report(const LocalVm& vm, const Decision& decision, Instant now) {
    const bool is_owned = vm.desired && !vm.is_desired_stale() && is_ours(*vm.desired);
    return {.uuid = vm.uuid,
            .epoch = is_owned ? vm.desired->epoch : 0,
            .state = decision.state,
            .why = decision.progress.empty() ? decision.why : decision.progress,
            .storage = silent_storage(vm, now),
            .reason = decision.reason,
            .is_storage_full = vm.storage.is_full && !silent_storage(vm, now).empty()};
}

wire::VmService service_of(const LocalVm& vm, const Decision& decision, const HealthWatch& health) {
    const bool runs = decision.state == wire::VmState::running;
    return {.uuid = vm.uuid,
            .owned_since = vm.owned_since,
            .running_since = runs ? vm.running_since : std::nullopt,
            .is_healthy = runs && health.is_healthy(),
            .awaits_start_turn = vm.awaits_start_turn,
            .has_job = vm.is_active() && vm.actual->has_job};
}

std::optional<wire::MoveEnd> move_end(const LocalVm& vm, const Decision& decision) {
    if (decision.move_failed)
        return wire::MoveEnd{.uuid = vm.uuid,
                             .epoch = vm.desired->epoch,
                             .move = vm.desired->move.request.index,
                             .cause = decision.move_failed->cause,
                             .why = decision.move_failed->why};
    if (decision.state != wire::VmState::gone || !vm.is_recorded(RecordedState::ended) ||
        vm.record->to_node.empty())
        return std::nullopt;
    return wire::MoveEnd{vm.uuid, vm.desired->epoch, vm.record->to_node, vm.record->is_paused};
}

bool is_in_handover(const LocalVm& vm) {
    return vm.is_shared() || (vm.desired && vm.desired->sharing != wire::Sharing::none);
}

wire::HandoverReport handover_report(const LocalVm& vm, HandoverStep step) {
    return {vm.uuid, vm.desired->epoch, step, vm.desired->move.request.index,
            vm.actual ? vm.actual->migrated_by : ""};
}

void add_host_error(wire::GuardStatus& status, const HostContext& host, const Listing& listing) {
    using wire::HostError;
    status.error = host.is_responsive ? listing.start_blocker : message_or_empty(listing.error);
    status.error_kind = status.error.empty() ? HostError::none : HostError::other;
    if (!host.is_responsive && status.error.empty()) {
        status.error = "the hypervisor has not answered yet";
        status.error_kind = HostError::slow_hypervisor;
    }
    if (host.is_responsive && host.hook != HookState::Status::proven) {
        const std::string& why = listing.hook.why;
        status.error = "the hook is not proven" + (why.empty() ? "" : ": " + why);
        status.error_kind = why.empty() ? HostError::untested_hook : HostError::failed_hook;
    }
}

/// inquestd reserves a VM's memory until its start begins, and the host counts it only once it has
/// a process. Proxmox VE takes seconds from the one to the other.
void reserve_for_start(HostMemory& memory, const LocalVm& vm, const DriverTraits& driver) {
    if (!vm.pending.has(VmAction::start) || vm.is_active() || !vm.has_definition()) return;
    const std::uint32_t needed_mib = driver.size_of(vm.text.definition).memory_mib;
    memory.available_mib -= std::min(needed_mib, memory.available_mib);
}

}  // namespace

bool Reconciler::is_guarded(const VmUuid& uuid) const {
    const auto found = entries_.find(uuid);
    return found != entries_.end() && found->second.vm.is_guarded();
}

wire::GuardStatus Reconciler::status(const Clocks& now) const {
    const HostContext host = host_context(now);
    wire::GuardStatus status{.guests = RunningVms::none,
                             .error = "",
                             .memory = listing_.memory,
                             .vcpus = listing_.vcpus};
    for (const auto& [uuid, entry] : entries_) {
        if (entry.vm.is_guarded() && entry.vm.might_be_active()) status.guests = RunningVms::some;
        reserve_for_start(status.memory, entry.vm, *driver_);
        if (needs_claim(entry.vm, host)) status.claims.push_back(uuid);
        if (const auto step =
                is_in_handover(entry.vm) ? decide_on(entry, host).handover : std::nullopt)
            status.handovers.push_back(handover_report(entry.vm, *step));
        const bool has_room = status.vms.size() < guarded_vms_max;
        if (!has_room || !is_reportable(entry.vm)) continue;
        const Decision decision = as_reported(decide_on(entry, host), entry.vm, now.now);
        status.vms.push_back(vm_report(entry.vm, decision, now.now));
        if (auto end = move_end(entry.vm, decision)) status.moves.push_back(std::move(*end));
        if (status.vms.back().epoch != 0)
            status.services.push_back(service_of(entry.vm, decision, entry.health));
    }
    for (const ListedVm& vm : listing_.vms) {
        if (!is_active(vm.run_state) || is_guarded(vm.uuid)) continue;
        if (++status.unguarded_vms <= guarded_vms_max) status.unguarded.push_back(vm.uuid);
    }
    // What is unknown counts as running.
    if (!last_listed_) status.unguarded_vms = 1;
    // Before the first DesiredState the guard does not know which VMs are guarded.
    if (!host.is_responsive || !desired_) status.guests = RunningVms::unknown;
    status.is_enrolling = !enrolling_.empty();
    add_host_error(status, host, listing_);
    status.failures = failures_;
    status.failures.resize(std::min(failures_.size(), wire::reported_failures_max));
    add_storage_status(status, now.now);
    status.corosync_wait = listing_.corosync_wait;
    status.starts_at_once = listing_.starts_at_once;
    status.startups = listing_.startups;
    status.disk_report = disk_report_;
    status.shuts_down = shutdown_busy_at_.has_value();
    status.powers_off = status.shuts_down && !machine_stop_.is_reboot;
    // A guest whose timeout could never fit must not cost the others their wait.
    const auto needs_the_rest = [&](const auto& one) {
        const std::optional<wire::DesiredVm>& vm = one.second.vm.desired;
        return vm && !vm->is_stopped && vm->shutdown_timeout >= machine_stop_.guards_share() &&
               vm->shutdown_timeout < first_share_;
    };
    status.is_hurried = status.shuts_down && (machine_stop_.is_hurried() ||
                                              std::ranges::any_of(entries_, needs_the_rest));
    status.owes_unguarded_stops = owes_unguarded_stops(now.now);
    status.unguards_done = unguards_done();
    return status;
}

}  // namespace inquest::vmguard
