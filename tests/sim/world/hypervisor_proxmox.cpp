// The tasks of Proxmox VE: Stop, and a migration in the order of QemuMigrate.pm. A migration asks
// the target's hook, and no guard after that.
#include "tests/sim/world/hypervisor.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

constexpr Duration task_step = std::chrono::milliseconds(200);
constexpr Duration hook_waits = std::chrono::seconds(10);

}  // namespace

bool Hypervisor::has_task(const VmUuid& uuid) const {
    return std::ranges::any_of(
        jobs_, [&](const Job& job) { return job.order.uuid == uuid && job.task != Task::none; });
}

/// A VM that migrates is locked.
void Hypervisor::stop_by_button(Domain& domain, Moment now) {
    const VmUuid& uuid = domain.seen.uuid;
    if (has_task(uuid) || is_migrating(uuid) || is_blocked(now)) return;
    end(domain);
    domain.seen.end = vmguard::ListedVm::End::stopped;
    domain.seen.ended_by = "the task qmstop of root@pam";
}

Hypervisor::Domain* Hypervisor::incoming_copy(const vmguard::ActionRequest& order) {
    const auto found = domains_.find(order.uuid);
    const bool is_it = found != domains_.end() && found->second.seen.handover &&
                       found->second.seen.handover->epoch == order.epoch;
    return is_it ? &found->second : nullptr;
}

std::optional<std::string> Hypervisor::start_copy(Job& job, const Domain& domain, Moment now,
                                                  Hypervisor& peer) {
    if (std::string error = why_busy(job.order.uuid); !error.empty()) return error;
    if (domain.guest.backup.has(now)) return "VM is locked (backup)";
    if (std::string refusal = peer.receive(domain, job, now); !refusal.empty())
        return now - job.ordered < hook_waits ? std::nullopt : std::optional(refusal);
    job.is_copying = true;
    job.task = Task::copies;
    job.due += migration_delay_;
    return std::nullopt;
}

/// An abort kills the task, which then leaves its copy behind.
std::optional<std::string> Hypervisor::run_task(Job& job, Domain& domain, Moment now,
                                                Hypervisor* peer) {
    using State = vmguard::ListedVm::RunState;
    job.due = now + task_step;
    const bool is_reached = peer != nullptr && !peer->hangs(now);
    Domain* copy = is_reached ? peer->incoming_copy(job.order) : nullptr;
    if (job.task == Task::ends || (job.task == Task::has_moved_file && job.is_aborted)) {
        end(domain, State::migrated);
        return "";
    }
    if (job.task == Task::has_moved_file) {
        if (copy != nullptr) peer->run(*copy, now);
        job.task = Task::ends;
        return std::nullopt;
    }
    if (job.is_aborted || !has_corosync_quorum(now)) {
        domain.seen.interrupted = job.task == Task::has_halted && is_active(domain.seen.run_state);
        job.cause = FailedMove::Cause::cancelled;
        return "migration aborted";
    }
    if (job.task == Task::has_halted) {
        if (copy != nullptr) copy->has_migrated = true;
        job.task = Task::has_moved_file;
        return std::nullopt;
    }
    if (!is_reached) return "cannot connect to " + job.order.to;
    if (job.task == Task::asks_hook) return start_copy(job, domain, now, *peer);
    if (copy == nullptr) return "the copy is gone";
    if (!executes(job.order.uuid) || domain.qemu_hang.has(now) || disks_stall(domain.images, now)) {
        end(*copy);
        return "online migrate failure";
    }
    domain.seen.run_state = State::paused;
    copy->guest = domain.guest;
    copy->has_partial_memory = false;
    job.task = Task::has_halted;
    return std::nullopt;
}

}  // namespace inquest::sim
