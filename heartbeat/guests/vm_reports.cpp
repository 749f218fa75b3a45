#include "heartbeat/guests/vm_reports.hpp"

#include "heartbeat/core/cluster/cut_off_rules.hpp"
#include "heartbeat/core/cluster/departure_rules.hpp"
#include "heartbeat/core/cluster/unguard_rules.hpp"
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/guests/start_progress.hpp"
#include "heartbeat/placement/going_down.hpp"
#include "heartbeat/wire/local/awaited_node.hpp"
#include "heartbeat/wire/local/fence_line.hpp"
#include "vmguard/domain/back_end.hpp"

#include <algorithm>
#include <map>

namespace inquest::guests {
namespace {

/// The limit on concurrent requests. A commit takes milliseconds, and others need the ledger too.
constexpr std::size_t pending_requests_max = 16;
/// A UPS shuts all nodes down at once. Wait this long for the others to report their shutdown, so
/// that no VM moves to one of them.
constexpr Duration others_report_within = std::chrono::milliseconds(900);
/// A guard reports each second.
constexpr int guard_silence_max = 3;

}  // namespace

void VmReports::take(const std::optional<wire::GuardStatus>& guard_status) {
    // A restarted guard numbers its failures from one.
    if (!guard_status) {
        if (failing_ && is_failed_start(failing_->entry.what))
            orphaned_failures_[failing_->entry.uuid] = failing_->entry.epoch;
        failures_acked_ = 0;
        failing_.reset();
    }
    if (guard_status) shuts_down_ = guard_status->shuts_down;
    if (guard_status) had_no_guests_ = guard_status->guests == RunningVms::none;
    if (guard_status) {
        silent_seconds_ = 0;
        not_running_.clear();
        for (const wire::VmStatus& seen : guard_status->vms) {
            if (seen.epoch != 0 && !wire::may_run(seen.state))
                not_running_.emplace(seen.uuid, seen.epoch);
        }
    }
    // The guard of a machine that fails may end a moment before this daemon.
    if (!guard_status && guard_status_)
        silent_seconds_ = std::max(silent_seconds_, guard_silence_max - 1);
    guard_status_ = guard_status;
}

void VmReports::watch_guard(const ClusterState& state) {
    silent_seconds_ = std::min(silent_seconds_ + 1, guard_silence_max);
    submit_unwatched(state);
}

/// The next guard ends the mark. All nodes of Proxmox VE read one definition, which needs no watch.
void VmReports::submit_unwatched(const ClusterState& state) {
    if (state.level < 5 || silent_seconds_ < guard_silence_max || had_no_guests_) return;
    std::erase_if(marking_, [&](const auto& one) { return !is_waiting(one.second); });
    std::vector<VmDrifted> marks;
    for (const GuardedVm& vm : state.vms.list) {
        if (owned_here(state.vms, vm.uuid, vm.epoch, here_) != nullptr &&
            vm.drift.what == VmDrift::What::none && !not_running_.contains({vm.uuid, vm.epoch}) &&
            domain::back_end_of(vm.settings.definition.text()).defines_on_each_node)
            marks.push_back({vm.uuid, here_.self, vm.owner->incarnation, vm.epoch,
                             VmDrift::What::unwatched, ""});
    }
    for (const VmDrifted& mark : marks) {
        if (marking_.size() >= pending_requests_max) return;
        if (!marking_.contains(mark.uuid)) marking_[mark.uuid] = requests_.ask(mark);
    }
}

void VmReports::acknowledge_failures(wire::DesiredState& desired) const {
    desired.failures_acked = failures_acked_;
    for (wire::DesiredVm& vm : desired.vms) {
        const auto failed = orphaned_failures_.find(vm.uuid);
        if (failed != orphaned_failures_.end() && failed->second == vm.epoch &&
            vm.goal == wire::VmGoal::run)
            vm.goal = wire::VmGoal::stop;
    }
}

void VmReports::submit_pending(const ClusterState& state) {
    std::erase_if(orphaned_failures_, [&](const auto& one) {
        return owned_here(state.vms, one.first, one.second, here_) == nullptr;
    });
    proposals_.submit_pending(state, requests_);
    submit_shutdown(state);
    submit_unwatched(state);
    if (!guard_status_) return;
    submit_failure(state);
    submit_releases(state);
    submit_claims(state);
    submit_failed_moves(state);
    submit_handovers(state);
    submit_unguards_done(state);
    submit_awaited_nodes(state);
}

void VmReports::evacuate(const ClusterState& state, const placement::Hosts& hosts, Instant now) {
    if (!guard_status_ || !guard_status_->shuts_down) return shuts_down_since_.reset();
    if (!shuts_down_since_) shuts_down_since_ = now;
    if (now < after(*shuts_down_since_, others_report_within)) return;
    // A reboot is postponed for as long as it is undecided.
    const bool has_time =
        !guard_status_->powers_off || now < after(*shuts_down_since_, wire::undecided_time_max);
    if (has_time && placement::is_undecided(state, hosts, here_.self)) return;
    std::erase_if(evacuating_, [&](const auto& one) { return !is_waiting(one.second); });
    for (const VmTargetSet& entry : placement::plan_evacuation(state, hosts, here_.self)) {
        if (evacuating_.size() >= pending_requests_max) return;
        if (!evacuating_.contains(entry.uuid)) evacuating_[entry.uuid] = requests_.ask(entry);
    }
}

void VmReports::submit_progress(const ClusterState& state, Instant now) {
    if (!guard_status_) return;
    submit_startups(state);
    std::erase_if(progressing_, [&](const auto& one) { return !is_waiting(one.second); });
    for (const VmProgressed& report : progress_reports(state.vms, *guard_status_, here_, now)) {
        if (progressing_.size() >= pending_requests_max) return;
        // A failure takes the progress back by itself.
        if (failing_ && failing_->entry.uuid == report.uuid) continue;
        if (!progressing_.contains(report.uuid)) progressing_[report.uuid] = requests_.ask(report);
    }
}

void VmReports::submit_startups(const ClusterState& state) {
    std::erase_if(changing_startups_, [&](const auto& one) { return !is_waiting(one.second); });
    for (const VmStartupChanged& seen : guard_status_->startups) {
        if (changing_startups_.size() >= pending_requests_max) return;
        const GuardedVm* vm = state.vms.vm(seen.uuid);
        if (vm != nullptr && vm->startup != seen.startup && !changing_startups_.contains(seen.uuid))
            changing_startups_[seen.uuid] = requests_.ask(seen);
    }
}

bool VmReports::is_waiting(RequestId request) const {
    const auto progress = requests_.progress(request);
    return progress && progress->stage == agreement::RequestStatus::Stage::waiting;
}

void VmReports::submit_shutdown(const ClusterState& state) {
    if (announcing_ && is_waiting(*announcing_)) return;
    const ShutdownSet report{here_.self, here_.incarnation, shuts_down_};
    if (is_shutdown_news(state, report)) announcing_ = requests_.ask(report);
}

void VmReports::submit_claims(const ClusterState& state) {
    if (state.level < 5) return;
    std::erase_if(claiming_, [&](const auto& one) { return !is_waiting(one.second); });
    for (const VmUuid& uuid : guard_status_->claims) {
        if (claiming_.size() >= pending_requests_max) return;
        const GuardedVm* vm = state.vms.vm(uuid);
        if (vm == nullptr || is_owned(state, *vm) || claiming_.contains(uuid) ||
            check_owner(state, *vm, here_.self, HasCopy::yes) != EntryRefusal::none)
            continue;
        claiming_[uuid] = requests_.ask(VmAssigned{.uuid = uuid,
                                                   .member = here_.self,
                                                   .incarnation = here_.incarnation,
                                                   .epoch = vm->epoch + 1,
                                                   .is_claim = true});
    }
}

/// Fencing goes on for a node that is only cut off, if a VM here cannot start until it is off.
void VmReports::submit_awaited_nodes(const ClusterState& state) {
    if (resuming_ && is_waiting(*resuming_)) return;
    for (const AgreedMember& member : state.members) {
        const auto waits = [&](const wire::VmStatus& seen) {
            const GuardedVm* vm = owned_here(state.vms, seen.uuid, seen.epoch, here_);
            return vm != nullptr && vm->target_role == TargetRole::running &&
                   seen.reason == wire::VmReason::disk_locked &&
                   seen.why == wire::awaited_node_reason(member.name);
        };
        if (may_resume_fencing(state, member) && std::ranges::any_of(guard_status_->vms, waits)) {
            resuming_ = requests_.ask(HoldSet{member.id, member.condemnation->index, Hold::none});
            return;
        }
    }
}

void VmReports::submit_releases(const ClusterState& state) {
    std::erase_if(releasing_, [&](const auto& one) { return !is_waiting(one.second); });
    for (const wire::VmStatus& seen : guard_status_->vms) {
        if (releasing_.size() >= pending_requests_max) return;
        // A release would void the report of how the VM has ended, such as a stop or a crash.
        const auto is_pending_end = [&](const wire::VmFailureReport& report) {
            return report.uuid == seen.uuid && report.number > failures_acked_;
        };
        if (releasing_.contains(seen.uuid) ||
            std::ranges::any_of(guard_status_->failures, is_pending_end))
            continue;
        auto release = release_of(state.vms, seen, here_);
        if (!release) continue;
        // The guard ends that mark first, or no other node could take the VM.
        const auto marking = marking_.find(seen.uuid);
        if (state.vms.vm(seen.uuid)->drift.what == VmDrift::What::unwatched ||
            (marking != marking_.end() && is_waiting(marking->second)))
            continue;
        release->how = wire::sanitize(seen.why, last_stop_bytes_max);
        const auto end = std::ranges::find(guard_status_->moves, seen.uuid, &wire::MoveEnd::uuid);
        const AgreedMember* destination = end == guard_status_->moves.end()
                                              ? nullptr
                                              : state.member(std::string_view(end->migrated_to));
        if (destination != nullptr) {
            release->migrated_to = destination->id;
            release->is_paused = end->is_paused;
        }
        releasing_[seen.uuid] = requests_.ask(*release);
    }
}

void VmReports::submit_failed_moves(const ClusterState& state) {
    std::erase_if(ending_moves_, [&](const auto& one) { return !is_waiting(one.second); });
    for (const wire::MoveEnd& end : guard_status_->moves) {
        if (ending_moves_.size() >= pending_requests_max) return;
        auto failed =
            ending_moves_.contains(end.uuid) ? std::nullopt : failed_move_of(state.vms, end, here_);
        if (!failed) continue;
        failed->why = wire::sanitize(failed->why, vm_failure_why_bytes_max);
        ending_moves_[end.uuid] = requests_.ask(*failed);
    }
}

void VmReports::submit_handovers(const ClusterState& state) {
    std::erase_if(handing_over_, [&](const auto& one) { return !is_waiting(one.second); });
    for (const wire::HandoverReport& report : guard_status_->handovers) {
        if (handing_over_.size() >= pending_requests_max) return;
        if (handing_over_.contains(report.uuid)) continue;
        if (const auto entry = handover_of(state, report, here_))
            handing_over_[report.uuid] = requests_.ask(*entry);
    }
}

void VmReports::submit_unguards_done(const ClusterState& state) {
    std::erase_if(finishing_unguards_, [&](const auto& one) { return !is_waiting(one.second); });
    const std::vector<std::uint64_t>& done = guard_status_->unguards_done;
    std::vector<VmUnguardDone> pending;
    for (const UnguardedVm& vm : state.vms.unguarded) {
        if (is_pending(vm, here_.self) && std::count(done.begin(), done.end(), vm.index) > 0)
            pending.push_back({vm.uuid, vm.index, here_.self});
    }
    for (const VmUnguardDone& report : pending) {
        if (finishing_unguards_.size() >= pending_requests_max) return;
        if (!finishing_unguards_.contains(report.unguarded))
            finishing_unguards_[report.unguarded] = requests_.ask(report);
    }
}

bool VmReports::has_only_own_vms(const ClusterState& state) const {
    if (!guard_status_ || guard_status_->guests == RunningVms::unknown) return false;
    return std::all_of(
        guard_status_->vms.begin(), guard_status_->vms.end(), [&](const wire::VmStatus& seen) {
            const GuardedVm* vm = owned_here(state.vms, seen.uuid, seen.epoch, here_);
            return vm != nullptr && is_owned(state, *vm);
        });
}

/// A report that timed out is sent again.
void VmReports::settle_failure() {
    using Stage = agreement::RequestStatus::Stage;
    const auto progress = requests_.progress(failing_->request);
    if (progress && progress->stage != Stage::expired) failures_acked_ = failing_->number;
    failing_.reset();
}

void VmReports::submit_failure(const ClusterState& state) {
    if (failing_ && is_waiting(failing_->request)) return;
    if (failing_) settle_failure();
    for (const wire::VmFailureReport& failure : guard_status_->failures) {
        if (failure.number <= failures_acked_) continue;
        if (auto pending = failure_of(state.vms, failure, here_)) {
            // A shutdown needs no further reason.
            if (failure.what != VmFailure::What::shut_down) pending->why = failure.why;
            failing_ = Failure{failure.number, requests_.ask(*pending), *pending};
            return;
        }
        // A failure under an ended ownership is not reported.
        failures_acked_ = failure.number;
    }
}

wire::HypervisorReport VmReports::status() const {
    wire::HypervisorReport status{.incarnation = here_.incarnation};
    if (!guard_status_) {
        status.error = wire::guard_absent;
        status.error_kind = wire::HostError::no_guard;
        return status;
    }
    status.error = guard_status_->shuts_down ? wire::shutting_down : guard_status_->error;
    status.error_kind =
        guard_status_->shuts_down ? wire::HostError::shutdown : guard_status_->error_kind;
    status.ready = status.error.empty();
    status.memory_mib = guard_status_->memory.total_mib;
    status.memory_free_mib = guard_status_->memory.available_mib;
    status.vcpus = guard_status_->vcpus;
    status.vms = guard_status_->vms;
    return status;
}

}  // namespace inquest::guests
