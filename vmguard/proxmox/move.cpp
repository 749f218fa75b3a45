#include "vmguard/proxmox/move.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/qm_output.hpp"
#include "vmguard/proxmox/config/task_record.hpp"
#include "vmguard/proxmox/departure.hpp"
#include "vmguard/proxmox/host_guest.hpp"
#include "vmguard/proxmox/migrate_calls.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/rules/handover.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/proxmox/user_tasks.hpp"
#include "vmguard/qemu/migration_stream.hpp"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;
using Cause = FailedMove::Cause;
/// Nothing: the step has succeeded.
using Failure = std::optional<MoveFailure>;

/// ssh would wait two minutes for an address that drops its packets.
constexpr Duration connecting_takes_max = 30s;
/// qm prints this once ssh has worked, and before it changes anything.
constexpr const char* migration_begins = "starting migration of VM";
constexpr Duration abort_takes_max = 30s;

std::optional<Error> clear_mark(const std::string& id) {
    std::error_code error;
    std::filesystem::create_directory(std::filesystem::path(mark_file(id)).parent_path(), error);
    std::filesystem::remove(mark_file(id), error);
    if (error) return Error{mark_file(id) + ": " + error.message()};
    return std::nullopt;
}

/// One migration.
class Move {
 public:
    Move(Context& context, const wire::DesiredVm& desired, const MoveControl& control)
        : context_(context),
          desired_(desired),
          control_(control),
          id_(desired.name),
          qemu_(Qemu::of(id_)),
          here_(context, id_, &qemu_) {}

    Failure run() {
        if (Failure failure = desired_.move.request.is_external ? find_task() : take_lock())
            return failure;
        // qm would wake the copy of a suspended guest before the hand-over.
        if (status() == "suspended") qmp(id_, "system_wakeup");
        if (const auto error = begin_departure(here_, {desired_.epoch, target_, task_record()}))
            return MoveFailure{error->cause, error->message};
        Failure failure = users_task_ ? follow_users_task() : migrate_shared();
        // The user may have started the next task already.
        if (failure && (!users_task_ || users_task_->runs())) stop_task(context_, id_);
        if (failure && end_migration(context_, id_)) failure.reset();
        if (failure && has_stalled_ && is_wanted() && qemu_ && !qemu_->ends_within({}))
            failure = MoveFailure{.why = qemu::stall_text};
        clear_departure(here_);
        return failure;
    }

 private:
    std::string status() const { return here_.status(); }

    TaskRecord task_record() const {
        const auto title = users_task_ ? parse_task_title(users_task_->title) : std::nullopt;
        return title ? TaskRecord{TaskRecord::Kind::by_user, to_text(*title)} : TaskRecord{};
    }

    bool is_requested() const { return is_move_requested(here_.duty(), desired_.to_node); }
    bool is_wanted() const {
        return is_requested() && !control_.is_aborted &&
               !context_.desired_of(id_).value_or(desired_).move.request.is_cancelled;
    }
    wire::MigrationPaths current_paths() const {
        return context_.desired_of(id_).value_or(desired_).move.paths;
    }
    static MoveFailure aborted() { return {Cause::cancelled, "the migration was aborted"}; }

    std::optional<Error> hindrance(const Surveyed& cluster) const {
        if (!cluster) return Error{cluster.error()};
        const std::string& node = desired_.to_node;
        const MoveTarget target{node, cluster->online.contains(cluster->node_named(node))};
        if (auto why = move_hindrance(here_.file_in(*cluster), target)) return why;
        if (cluster->in_ha.contains(id_)) return Error{ha_conflict(*cluster, id_).line()};
        return clear_mark(id_);
    }

    /// A restart would break a backup, or fail for the same cause. So a hindrance is `cancelled`,
    /// unless this node lacks only the quorum.
    Failure take_lock() {
        for (const Instant began = boot_now(); is_wanted(); std::this_thread::sleep_for(200ms)) {
            const Surveyed cluster = context_.fresh();
            std::optional<Error> why = hindrance(cluster);
            if (!why) {
                target_ = cluster->node_named(desired_.to_node);
                calls_ = migrate_calls(*cluster, id_, target_, current_paths());
                if (calls_.empty())
                    return MoveFailure{Cause::needs_restart, wire::no_migration_path};
                lock_ = lock_vm(id_, 1s);
                if (lock_.is_open()) return std::nullopt;
                why = Error{"another task of Proxmox VE works on it"};
            }
            const GuestFile file = cluster ? here_.file_in(*cluster) : GuestFile{};
            if (is_migration_stuck(here_, file, boot_now() - began)) kill_migration(id_);
            if (boot_now() - began < hindrance_patience(file)) continue;
            const bool may_restart =
                cluster && may_restart_without_quorum(here_, file) && lock_vm(id_, 1s).is_open();
            return MoveFailure{may_restart ? Cause::error : Cause::cancelled, why->message};
        }
        return aborted();
    }

    /// It waits in the target's hook until that node is the co-owner.
    Failure find_task() {
        users_task_ = migration_task(id_);
        if (!users_task_) return MoveFailure{Cause::cancelled, "no task of Proxmox VE migrates it"};
        target_ = context_.with_survey(
            [&](const Survey& cluster) { return cluster.node_named(desired_.to_node); });
        if (const auto error = clear_mark(id_)) return MoveFailure{.why = error->message};
        return std::nullopt;
    }

    /// Leaves a QEMU alone that still answers, since an abort can reach it. After the shutdown qm
    /// sees a failed migration, and cleans up.
    void end_stalled_switchover(qemu::MigrationStream& stream) {
        if (stream.has_stalled() && status().empty() && stream.shut_down()) has_stalled_ = true;
    }

    Failure follow_users_task() {
        qemu::MigrationStream stream(qemu_ ? qemu_->pid() : 0);
        const auto goes_on = [&](Duration time) {
            std::this_thread::sleep_for(time);
            return users_task_->runs();
        };
        for (Instant ran = boot_now(), asked = ran; is_wanted();) {
            const bool runs = goes_on(100ms);
            if (has_left(goes_on)) return std::nullopt;
            if (!runs) return MoveFailure{.why = task_record().text + " has failed; see its log"};
            if (!qemu_ || qemu_->ends_within({}))
                return MoveFailure{.why = "its QEMU has ended during the migration"};
            end_stalled_switchover(stream);
            if (boot_now() - asked < 5s) continue;
            asked = boot_now();
            if (const std::string now = status(); now == "running" || now == "paused") ran = asked;
            if (asked - ran >= silence_max) return MoveFailure{.why = "its switch-over hangs"};
        }
        return cancel(goes_on);
    }

    /// A target without Inquest's hook script could not make qm wait for the offer.
    Failure migrate_shared() {
        const Instant end = boot_now() + offer_takes_max;
        while (context_.desired_of(id_).value_or(desired_).sharing != wire::Sharing::shared) {
            if (!is_wanted()) return aborted();
            if (boot_now() >= end)
                return MoveFailure{Cause::cancelled, "the cluster has not agreed on its hand-over"};
            std::this_thread::sleep_for(50ms);
        }
        lock_.close();
        return migrate_over_any_path();
    }

    /// Heartbeats say nothing about a firewall, or about a network that is no path of Inquest.
    Failure migrate_over_any_path() {
        for (const MigrateCall& call : calls_) {
            if (!call.path.empty()) context_.log("vm=" + id_ + " migration_path=" + call.path);
            Task task(call.words);
            const bool is_last_hope = &call == &calls_.back() && !call.is_broken;
            if (is_last_hope || !is_unreachable(task)) return follow(task, call.path);
            stop_task(context_, id_);
            // qm may have begun just before it was killed.
            task.goes_on(200ms);
            if (task.has_printed(migration_begins) || !is_wanted()) return follow(task, call.path);
        }
        return MoveFailure{.why = why_unreachable(current_paths(), target_)};
    }

    bool is_unreachable(Task& task) const {
        const Instant end = boot_now() + connecting_takes_max;
        while (is_wanted() && !task.has_printed(migration_begins)) {
            if (boot_now() >= end) return true;
            if (!task.goes_on(50ms)) return says_unreachable(task.output());
        }
        return false;
    }

    /// Waits for the task for at most that long. False: it has ended.
    using TaskWait = std::function<bool(Duration)>;

    bool has_left(const TaskWait& goes_on) const {
        if (!has_file_left(here_)) return false;
        const Instant end = boot_now() + switchover_takes_max;
        while (qemu_ && !qemu_->ends_within({}) && boot_now() < end && goes_on(50ms)) continue;
        return complete_departure(here_);
    }

    /// A guest whose memory has left stands still, so it does not wait for qm.
    MoveFailure cancel(const TaskWait& goes_on) const {
        for (const Instant end = boot_now() + qm_cleans_up;
             may_await_cleanup(here_.duty(), desired_.to_node) && boot_now() < end &&
             cancel_migration(id_) && status() != "postmigrate" && goes_on(200ms);)
            continue;
        return aborted();
    }

    MoveFailure failure_of(Task& task) const {
        task.finish();
        return is_wanted() ? migration_failure(task.output(), target_) : aborted();
    }

    Failure follow(Task& task, const std::string& path) {
        const auto wait = [&](Duration time) { return task.goes_on(time); };
        std::optional<std::uint64_t> sent_bytes;
        qemu::MigrationStream stream(qemu_ ? qemu_->pid() : 0);
        for (Instant last_output = boot_now(), path_worked = last_output; is_wanted();) {
            const std::size_t before = task.output().size();
            const bool goes_on = task.goes_on(50ms);
            if (has_left(wait)) return std::nullopt;
            if (!goes_on) return failure_of(task);
            if (!qemu_ || qemu_->ends_within({}))
                return MoveFailure{.why = "its QEMU has ended during the migration"};
            end_stalled_switchover(stream);
            if (task.output().size() != before) last_output = boot_now();
            if (boot_now() - last_output >= silence_max)
                return MoveFailure{.why = target_ + " no longer answers"};
            if (!has_failed_alone(current_paths(), path)) path_worked = boot_now();
            if (boot_now() - path_worked < broken_path_passes) continue;
            path_worked = boot_now();
            const auto job = migration_of(id_);
            if (job &&
                std::exchange(sent_bytes, job->progress.sent_bytes) == job->progress.sent_bytes)
                return MoveFailure{.why = "the path " + path + " has failed during the migration"};
        }
        return cancel(wait);
    }

    Context& context_;
    const wire::DesiredVm& desired_;
    const MoveControl& control_;
    const std::string id_;
    const std::optional<Qemu> qemu_;
    mutable HostGuest here_;  ///< its state is the host's, not this object's
    std::string target_;      ///< as Proxmox VE spells it
    std::vector<MigrateCall> calls_;
    Descriptor lock_;
    std::optional<MigrationTask> users_task_;
    bool has_stalled_ = false;
};

}  // namespace

vmguard::ActionResult move_live(Context& context, const vmguard::ActionRequest& request,
                                MoveControl& control) {
    const auto desired = context.desired_of(id_of(request.uuid));
    const Failure failure = desired ? Move(context, *desired, control).run()
                                    : MoveFailure{Cause::cancelled, "it is no longer guarded"};
    control.has_ended = true;
    if (!failure) return {request.action, request.uuid};
    if (failure->why == qemu::stall_text)
        return vmguard::result_of(request, Error{failure->why},
                                  vmguard::ActionError::Kind::stalled);
    return {.action = request.action,
            .uuid = request.uuid,
            .error = vmguard::ActionError{.message = failure->why, .cause = failure->cause}};
}

vmguard::ActionResult abort_move(const vmguard::ActionRequest& request,
                                 const MoveControl* control) {
    const std::string id = id_of(request.uuid);
    for (const Instant end = boot_now() + abort_takes_max; boot_now() < end;
         std::this_thread::sleep_for(200ms)) {
        // The move's own thread may hang in /etc/pve.
        cancel_migration(id);
        if ((control != nullptr && !control->has_ended) || departures.has(id)) continue;
        const auto migration = migration_of(id);
        if (migration ? !migration->runs : !Qemu::of(id)) return {request.action, request.uuid};
    }
    return vmguard::result_of(request, Error{"its migration has not ended yet"},
                              vmguard::ActionError::Kind::unanswered);
}

}  // namespace inquest::proxmox
