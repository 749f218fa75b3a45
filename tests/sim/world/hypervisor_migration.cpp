// Live migration between two simulated hypervisors.
#include "tests/sim/world/hypervisor.hpp"
#include "tests/sim/world/pve_node.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using RunState = vmguard::ListedVm::RunState;
using Operation = vmguard::HookRequest::Operation;
using vmguard::VmAction;

constexpr Duration migration_time = std::chrono::milliseconds(300);

}  // namespace

/// As vmguard/libvirt/move.cpp: the copy arrives paused, and is marked as complete once the guest
/// is gone here. A broken connection leaves the incomplete copy behind.
std::optional<std::string> Hypervisor::migrate(Job& job, Domain& domain, Moment now,
                                               Hypervisor* peer) {
    const VmUuid& uuid = job.order.uuid;
    if (peer == nullptr || peer->hangs(now)) {
        if (!job.is_copying) job.cause = FailedMove::Cause::needs_restart;
        return "cannot connect to " + job.order.to;
    }
    if (job.is_aborted) job.cause = FailedMove::Cause::cancelled;
    if (job.is_aborted && !job.is_copying) return "operation aborted";
    if (!job.is_copying) {
        std::string error = why_busy(uuid);
        if (domain.qemu_hang.has(now) || domain.guest.backup.has(now))
            error = "cannot acquire state change lock";
        if (error.empty()) error = peer->receive(domain, job, now);
        if (!error.empty()) return error;
        job.is_copying = true;
        job.due = now + migration_time + migration_delay_;
        return std::nullopt;
    }
    const auto copy = peer->domains_.find(uuid);
    if (copy == peer->domains_.end() ||
        copy->second.seen.handover != vmguard::Handover{job.order.epoch, false})
        return "the copy is gone";
    if (job.is_aborted || disks_stall(domain.images, now)) {
        end(copy->second);
        return job.is_aborted ? "operation aborted" : "its disks cannot be flushed";
    }
    if (domain.seen.run_state != RunState::running || domain.qemu_hang.has(now)) {
        end(copy->second);
        return "domain is not running";
    }
    copy->second.guest = domain.guest;
    end(domain, RunState::migrated);
    copy->second.has_migrated = true;
    copy->second.has_partial_memory = false;
    copy->second.seen.handover->complete = job.has_client;
    return "";
}

std::optional<std::string> Hypervisor::abort_move(Job& job, Moment now) {
    bool is_moving = false;
    for (Job& other : jobs_) {
        if (other.order.action != VmAction::move || other.order.uuid != job.order.uuid) continue;
        other.is_aborted = is_moving = true;
        other.due = std::min(other.due, now + migration_time);
    }
    job.due = now + slow_order_time;
    return is_moving ? std::nullopt : std::optional<std::string>("");
}

std::string Hypervisor::receive(const Domain& source, const Job& job, Moment now) {
    const auto known = domains_.find(source.seen.uuid);
    if (known != domains_.end() && is_active(known->second.seen.run_state))
        return "domain is already active";
    for (const Operation operation : {Operation::migrate, Operation::prepare}) {
        if (const auto refusal = admit(operation, source, now, &job)) return refusal->message;
    }
    if (std::string error = lack(source.seen.uuid); !error.empty()) return error;
    if (now < storage_.reads_at(source.images)) return "start failed: got timeout";
    Domain& copy = domains_[source.seen.uuid] = source;
    copy.seen.run_state = RunState::paused;
    copy.has_partial_memory = true;
    launch(copy, now);
    copy.seen.handover = vmguard::Handover{.epoch = job.order.epoch};
    return "";
}

bool Hypervisor::is_migrating(const VmUuid& uuid) const {
    if (pve_) return pve_->guest(uuid).has_migration_task() && active_domain(uuid) != nullptr;
    return std::ranges::any_of(
        jobs_, [&](const Job& job) { return job.order.uuid == uuid && job.is_copying; });
}

}  // namespace inquest::sim
