// The parts of decide(), for its own source files. Each needs a VM with a desired state.
#pragma once

#include "vmguard/rules/decision.hpp"

namespace inquest::vmguard::rule {

using RunState = ListedVm::RunState;
using State = wire::VmState;

// decision.cpp
Decision no_action(const LocalVm& vm, std::string why);
/// The hypervisor has not listed the VM since the last action on it.
Decision not_listed_yet(const LocalVm& vm, const HostContext& host);
/// `how`: as in phase::Stopped.
Decision power_off(std::string why, std::string how = "");
/// The lease has ended.
Decision on_lease_lost(const LocalVm& vm);

// decision_run.cpp
Decision run(const LocalVm& vm, const HostContext& host, const VmContext& context);
Decision keep_running(const LocalVm& vm, const HostContext& host);
/// True if an incoming migration, a lost lease or a failed call has paused the VM, and not an
/// administrator.
bool awaits_resume(const LocalVm& vm);

// decision_pause.cpp
/// Pauses a guest that must stand still until the lease is renewed, and keeps it paused.
Decision pause_if_cut_off(Decision decision, const LocalVm& vm, const HostContext& host);

// decision_stop.cpp
/// `move_error`: why the VM restarts in place of a migration.
Decision stop(const LocalVm& vm, const HostContext& host, const std::string& move_error = "");
/// For a QEMU that is kept for a backup, and whose guest is to stay off.
Decision await_backup();
/// Ends the ownership for good. Pre: the VM has no process.
Decision release(const LocalVm& vm);
/// The veto against a VM that migrated outside the cluster; nothing: it did not, or the veto is
/// overridden.
std::optional<Decision> outside_migration_veto(const LocalVm& vm);

// decision_claim.cpp
Decision claimed(const LocalVm& vm, const HostContext& host);

// decision_move.cpp
Decision leave(const LocalVm& vm, const HostContext& host, const VmContext& context);
/// Watches a migration until it ends, whatever the VM's goal. Pre: the phase is Migrating.
Decision watch_migration(const LocalVm& vm, const HostContext& host);
/// The guard's own migration has completed.
bool has_migrated(const LocalVm& vm);

// decision_handover.cpp
/// Adds the record and the offer that a migration waits for. Pre: the phase is Migrating.
void add_offer(Decision& decision, const LocalVm& vm);
/// Limits the decision of an owner whose migration has ended. Pre: LocalVm::is_shared().
Decision while_shared(Decision decision, const LocalVm& vm, const VmContext& context);
Decision as_co_owner(const LocalVm& vm, const HostContext& host);
/// Pre: LocalVm::is_shared().
std::string unsettled_text(const LocalVm& vm);

}  // namespace inquest::vmguard::rule
