#include "vmguard/proxmox/move.hpp"

#include "heartbeat/service/clocks.hpp"
#include "vmguard/proxmox/config/assessment.hpp"
#include "vmguard/proxmox/config/qm_output.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/task.hpp"

#include <csignal>
#include <filesystem>
#include <fstream>
#include <optional>
#include <unistd.h>
#include <vector>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;
using Cause = FailedMove::Cause;
/// Nothing: the step has succeeded.
using Failure = std::optional<MoveFailure>;

/// qm gives up on its lock after 10 s.
constexpr Duration standstill_max = 8s;
/// After corosync has lost the target, Inquest may still hear it; ssh would wait for ever.
constexpr Duration silence_max = 2min;
/// A move waits this long for a lock or for corosync.
constexpr Duration hindrance_passes = 5s;
/// The lock of an earlier migration lasts until the Sweeper has cleared it.
constexpr Duration own_lock_passes = 15s;
/// After a cancel qm unlocks the VM and ends the target's copy, unless the target is lost.
constexpr Duration qm_cleans_up = 6s;
constexpr Duration abort_takes_max = 30s;

bool is_filed_at(const std::string& node, const std::string& id) {
    return ::access(vm_file(node, id).c_str(), F_OK) == 0;
}

/// False: qm has not moved the guest yet, or its QEMU does not end.
bool hand_over(const Context& context, const std::string& id, const std::optional<Qemu>& qemu) {
    const std::string mark = departures.text(id);
    if (!is_filed_at(mark.substr(mark.find(' ') + 1), id)) return false;
    if (qemu && !qemu->ends_within({})) {
        if (qmp(id, "query-status").value_or("") != "postmigrate" || !qemu->end()) return false;
    }
    departed.set(id, mark);
    interruptions.clear(id);
    std::ofstream file(mark_file(id));
    file << mark;
    file.close();
    // The release in the ledger names the target too, so the move has still succeeded.
    if (!file) context.log("vm=" + id + " mark=missing why=\"/etc/pve is not writable\"");
    // The target's pmxcfs should have the mark before its guard has the VM.
    std::this_thread::sleep_for(50ms);
    return true;
}

/// Returns whether the guest has moved after all.
bool end_migration(Context& context, const std::string& id) {
    kill_migration(id);
    lock_vm(id, 10s);
    const std::optional<Qemu> qemu = Qemu::of(id);
    for (;; std::this_thread::sleep_for(200ms)) {
        if (!qemu || qemu->ends_within({})) return hand_over(context, id, qemu);
        qmp(id, "migrate_cancel");
        const auto migration = migration_of(id);
        const std::string status = qmp(id, "query-status").value_or("");
        if (!migration || migration->runs || status.empty() || status == "finish-migrate") continue;
        // All memory is at the target. Only /etc/pve knows whether qm has gone further.
        if (status == "postmigrate") {
            const Surveyed cluster = context.fresh();
            if (!cluster) continue;
            if (cluster->guest(id).node != cluster->self) {
                qemu->end();
                continue;
            }
        }
        const bool is_halted = status == "paused" || status == "postmigrate";
        if (is_halted && !paused_departures.has(id)) interruptions.set(id);
        return false;
    }
}

void clear_departure(const std::string& id) {
    departures.clear(id);
    paused_departures.clear(id);
}

/// What keeps Proxmox VE from migrating the VM now, if anything does.
std::optional<Error> hindrance(const Surveyed& cluster, const std::string& id,
                               const std::string& node) {
    if (!cluster) return Error{cluster.error()};
    const Guest& guest = cluster->guest(id);
    if (!cluster->is_quorate) return Error{"corosync has no quorum; see `pvecm status`"};
    if (!cluster->online.contains(cluster->node_named(node)))
        return Error{"corosync does not reach " + node + "; see `pvecm status`"};
    if (guest.node != cluster->self) return Error{"its file is not on this node"};
    if (cluster->in_ha.contains(id)) return Error{ha_conflict(*cluster, id)};
    if (guest.settings.contains("lock"))
        return Error{"it is locked (" + guest.settings.at("lock") + "); wait for that task"};
    std::error_code error;
    std::filesystem::create_directory(std::filesystem::path(mark_file(id)).parent_path(), error);
    std::filesystem::remove(mark_file(id), error);
    if (error) return Error{mark_file(id) + ": " + error.message()};
    return std::nullopt;
}

/// One `qm migrate`.
class Move {
 public:
    Move(Context& context, const wire::DesiredVm& desired, const MoveControl& control)
        : context_(context),
          desired_(desired),
          control_(control),
          id_(desired.name),
          qemu_(Qemu::of(id_)) {}

    Failure run() {
        if (Failure failure = take_lock()) return failure;
        // qm would wake the copy of a suspended guest before the hand-over.
        if (status() == "suspended") qmp(id_, "system_wakeup");
        const std::string before = status();
        is_paused_ = before == "paused";
        if (before != "running" && !is_paused_)
            return MoveFailure{.why = before.empty() ? "its QEMU does not answer"
                                                     : "QEMU cannot migrate in the state " +
                                                           before + "; resume the VM first"};
        paused_departures.clear(id_);
        if ((is_paused_ && !paused_departures.set(id_)) ||
            !departures.set(id_, std::to_string(desired_.epoch) + " " + target_))
            return MoveFailure{.why = "/run is not writable"};
        Failure failure = migrate();
        if (failure && end_migration(context_, id_)) failure.reset();
        clear_departure(id_);
        return failure;
    }

 private:
    std::string status() const { return qmp(id_, "query-status").value_or(""); }

    bool is_requested() const {
        return context_.has_goal(id_, wire::VmGoal::leave) &&
               context_.desired_of(id_).value_or(wire::DesiredVm{}).to_node == desired_.to_node;
    }
    bool is_wanted() const {
        return is_requested() && !control_.is_aborted &&
               !context_.desired_of(id_).value_or(desired_).move.request.is_cancelled;
    }
    static MoveFailure aborted() { return {Cause::cancelled, "the migration was aborted"}; }

    /// A restart would break a backup, or fail for the same cause. So a hindrance is `cancelled`.
    Failure take_lock() {
        for (const Instant began = boot_now(); is_wanted(); std::this_thread::sleep_for(200ms)) {
            const Surveyed cluster = context_.fresh();
            std::optional<Error> why = hindrance(cluster, id_, desired_.to_node);
            if (!why) {
                target_ = cluster->node_named(desired_.to_node);
                lock_ = lock_vm(id_, 1s);
                if (lock_.is_open()) return std::nullopt;
                why = Error{"another task of Proxmox VE works on it"};
            }
            const bool is_own =
                cluster && value_of(cluster->guest(id_).settings, "lock") == "migrate";
            if (boot_now() - began >= (is_own ? own_lock_passes : hindrance_passes))
                return MoveFailure{Cause::cancelled, why->message};
        }
        return aborted();
    }

    Failure pause() const {
        if (qmp(id_, "stop") && status() == "paused") return std::nullopt;
        return MoveFailure{.why = "QEMU does not pause"};
    }

    /// Without the guard qm would get the lock, find the guest running, and resume its copy. So qm
    /// ends with the guard. systemd binds nothing to a unit that stops: then the guest pauses
    /// first.
    Failure migrate() {
        std::vector<std::string> words{"qm", "migrate", id_, target_, "--online"};
        if (!context_.is_shutting_down)
            words.insert(words.begin(), "--property=BindsTo=inquest-guardd.service");
        else if (Failure failure = pause())
            return failure;
        Task task(words);
        Failure failure = await(task, "trying to acquire lock", 30s);
        if (!failure) failure = pause();
        // qm must not get the lock while the guest runs.
        if (failure) kill_migration(id_);
        lock_.close();
        if (!failure) failure = await(task, "starting migration of VM", standstill_max);
        if (failure) return failure;
        if (!is_requested()) return aborted();
        if (!is_paused_ && !qmp(id_, "cont", 1s))
            return MoveFailure{.why = "the guest does not resume"};
        return follow(task);
    }

    MoveFailure failure_of(Task& task) const {
        task.finish();
        return is_wanted() ? migration_failure(task.output(), target_) : aborted();
    }

    Failure await(Task& task, const std::string& words, Duration patience) const {
        for (const Instant end = boot_now() + patience; !task.has_printed(words);) {
            if (!task.goes_on(50ms)) return failure_of(task);
            if (!is_wanted()) return aborted();
            if (boot_now() >= end)
                return MoveFailure{.why = "qm migrate has not said \"" + words + "\" in time"};
        }
        return std::nullopt;
    }

    Failure follow(Task& task) const {
        for (Instant last_output = boot_now(); is_wanted();) {
            const std::size_t before = task.output().size();
            const bool goes_on = task.goes_on(50ms);
            if (hand_over(context_, id_, qemu_)) return std::nullopt;
            if (!goes_on) return failure_of(task);
            if (!qemu_ || qemu_->ends_within({}))
                return MoveFailure{.why = "its QEMU has ended during the migration"};
            if (task.output().size() != before) last_output = boot_now();
            if (boot_now() - last_output >= silence_max)
                return MoveFailure{.why = target_ + " no longer answers"};
        }
        // A guest whose memory has left stands still, so it does not wait for qm.
        for (const Instant end = boot_now() + qm_cleans_up;
             is_requested() && boot_now() < end && qmp(id_, "migrate_cancel") &&
             status() != "postmigrate" && task.goes_on(200ms);)
            continue;
        return aborted();
    }

    Context& context_;
    const wire::DesiredVm& desired_;
    const MoveControl& control_;
    const std::string id_;
    const std::optional<Qemu> qemu_;
    std::string target_;  ///< as Proxmox VE spells it
    Descriptor lock_;
    bool is_paused_ = false;
};

}  // namespace

vmguard::ActionResult move_live(Context& context, const vmguard::ActionRequest& request,
                                MoveControl& control) {
    const auto desired = context.desired_of(id_of(request.uuid));
    Failure failure = desired ? Move(context, *desired, control).run()
                              : MoveFailure{Cause::cancelled, "it is no longer guarded"};
    // qm has now ended the copy that an earlier migration left at the target.
    if (desired && failure && failure->why.find("already running") != std::string::npos &&
        !interruptions.has(desired->name))
        failure = Move(context, *desired, control).run();
    control.has_ended = true;
    if (!failure) return {request.action, request.uuid};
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
        qmp(id, "migrate_cancel");
        if ((control != nullptr && !control->has_ended) || departures.has(id)) continue;
        const auto migration = migration_of(id);
        if (migration ? !migration->runs : !Qemu::of(id)) return {request.action, request.uuid};
    }
    return vmguard::result_of(request, Error{"its migration has not ended yet"},
                              vmguard::ActionError::Kind::unanswered);
}

/// qm forks a task, which leads a process group with ssh in it.
void kill_migration(const std::string& id) {
    for (const auto& [pid, words] : all_command_lines()) {
        if (!words.empty() && words[0].starts_with("task UPID:") &&
            words[0].find(":qmigrate:" + id + ":") != std::string::npos)
            ::kill(::getpgid(pid) == pid ? -pid : pid, SIGKILL);
        const std::vector<std::string> call = qm_arguments(words);
        if (call.size() >= 2 && call[0] == "migrate" && call[1] == id) ::kill(pid, SIGKILL);
    }
}

void break_off(Context& context, const std::string& id) {
    end_migration(context, id);
    clear_departure(id);
}

}  // namespace inquest::proxmox
