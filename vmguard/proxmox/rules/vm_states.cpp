#include "vmguard/proxmox/rules/vm_states.hpp"

#include "heartbeat/base/numbers.hpp"
#include "vmguard/proxmox/rules/locks.hpp"
#include "vmguard/rules/local_vm.hpp"

#include <chrono>
#include <cstdint>

namespace inquest::proxmox {
namespace {

using vmguard::ListedVm;
using RunState = ListedVm::RunState;

constexpr Duration mark_lags = std::chrono::seconds(3);

/// The source ends its copy once its kernel has the last of the guest's memory. If that is lost
/// with the network or the host, the target's QEMU would wait for ever.
constexpr Duration memory_arrives = std::chrono::seconds(30);

/// qmeventd ends the QEMU of a guest that has powered off, unless a backup still reads from it.
constexpr Duration qmeventd_takes = std::chrono::seconds(3);

RunState run_state_of(const std::string& status) {
    if (status == "io-error") return RunState::io_error;
    if (status == "suspended") return RunState::suspended;
    if (status == "shutdown" || status == "guest-panicked" || status == "internal-error" ||
        status == "watchdog")
        return RunState::crashed;
    const bool is_paused = status == "paused" || status == "postmigrate" || status == "inmigrate" ||
                           status == "prelaunch";
    return is_paused ? RunState::paused : RunState::running;
}

ListedVm::Fault fault_of(const std::string& status) {
    using Fault = ListedVm::Fault;
    return status == "guest-panicked" ? Fault::panic
           : status == "watchdog"     ? Fault::watchdog
                                      : Fault::none;
}

bool owns(const Duty& duty) { return duty.vm != nullptr && vmguard::is_ours(*duty.vm); }

bool has_owned_backups(const Duty& duty) { return duty.all && duty.all->level >= 5; }

bool is_claimed(const Duty& duty) { return duty.vm != nullptr && duty.vm->is_claimed; }

vmguard::Handover incoming_copy(const std::string& epoch) {
    vmguard::Handover handover{.has_never_run = true};
    handover.epoch = leading_number<std::uint64_t>(epoch).value_or(0);
    return handover;
}

/// Hibernation calls no hook. One that fails leaves its lock, but deletes `vmstate`.
bool is_hibernated(const GuestFile& file) {
    return (file.lock == "suspending" || file.lock == "suspended") && file.has_saved_memory;
}

/// One VM in one listing.
class VmLook {
 public:
    VmLook(LocalGuest& guest, const VmSight& sight, KnownVm& known, ListedVm& vm)
        : guest_(guest), sight_(sight), duty_(guest.duty()), known_(known), vm_(vm) {}

    void take() {
        vm_.end = known_.end;
        clear_after_start(Flag::orphan);
        if (sight_.qemu.pid == 0)
            add_end();
        else if (has_owned_backups(duty_) || !is_only_backed_up())
            add_qemu();
        if (has_owned_backups(duty_)) add_backup();
        add_admission();
        add_shared_departure();
    }

 private:
    /// A start is over when its QEMU is listed, or its task has ended without one.
    void clear_after_start(Flag flag) {
        if (guest_.has(flag) && is_start_over()) guest_.clear(flag);
    }
    bool is_start_over() const {
        return sight_.qemu.pid != 0 || guest_.activity() == Activity::none;
    }

    void add_end() {
        const bool is_guarded = duty_.vm != nullptr;
        if (!owns(duty_)) known_.may_have_migrated = false;
        if (is_guarded && !owns(duty_) && !vmguard::may_inherit(*duty_.vm))
            guest_.clear(Flag::announced_stop);
        vm_.is_start_waiting = is_guarded && guest_.waiting_task();
        if (!add_announced_end(guest_, vm_) && is_hibernated(sight_.file)) {
            vm_.end = ListedVm::End::stopped;
            vm_.ended_by = "it is hibernated";
        }
        if (known_.may_have_migrated && !sight_.file.is_here) vm_.run_state = RunState::migrated;
        // The survey may be older than the move, so only the move tells a hand-over from a crash.
        if (guest_.has(Flag::orphan) || guest_.has(Flag::departure))
            vm_.run_state = RunState::running;
        else if (owns(duty_) &&
                 guest_.text(Flag::departed).starts_with(std::to_string(duty_.vm->epoch) + " "))
            vm_.run_state = RunState::migrated;
    }

    /// The backup of a stopped VM starts a QEMU whose guest never runs.
    bool is_only_backed_up() const {
        const bool is_unowned =
            is_claimed(duty_) || (duty_.vm != nullptr && duty_.vm->goal == wire::VmGoal::unowned);
        const bool is_held =
            known_.status == "prelaunch" || (known_.status.empty() && sight_.qemu.began_paused &&
                                             !sight_.qemu.is_incoming && is_unowned);
        // The file may be older than the backup's lock.
        return is_held && (sight_.file.lock == "backup" || is_claimed(duty_)) &&
               !guest_.has(Flag::restarting_backup);
    }

    /// An admitted QEMU counts before it exists. Its permit ends only once it does, so the order of
    /// these questions matters.
    void add_backup() {
        vm_.is_backup = sight_.qemu.pid != 0
                            ? is_only_backed_up()
                            : is_claimed(duty_) &&
                                  (guest_.text(Flag::permit) == backup_start || guest_.has_qemu());
        if (vm_.is_backup) vm_.run_state = RunState::paused;
    }

    void add_qemu() {
        // A stop holds the flock from the hook until it has seen QEMU end, or has given up.
        if (guest_.has(Flag::announced_stop)) guest_.clear_if_qemu_is_idle(Flag::announced_stop);
        const bool awaits_qmeventd = known_.powered_off && known_.end == ListedVm::End::unknown;
        vm_.run_state = awaits_qmeventd ? RunState::running : run_state_of(known_.status);
        vm_.pid = sight_.qemu.pid;
        vm_.live = vm_.defined;
        vm_.fault = fault_of(known_.status);
        vm_.has_job = is_locked_by_task(guest_, sight_.file) && sight_.file.lock != "migrate";
        if (vm_.has_job) vm_.restart_blocker = "it is locked (" + sight_.file.lock + ")";
        const bool has_guest_ended =
            known_.end == ListedVm::End::shut_down || vm_.fault != ListedVm::Fault::none;
        // A backup in stop mode waits for the very end of the QEMU that it has shut down.
        vm_.is_kept_for_backup = has_guest_ended && vm_.has_job && sight_.file.lock == "backup" &&
                                 !guest_.has(Flag::announced_stop);
        if (vm_.is_kept_for_backup) vm_.run_state = RunState::crashed;
        if (vm_.run_state == RunState::io_error) {
            vm_.storage = known_.errors.names;
            vm_.is_storage_full = known_.errors.is_full;
        }
        if (known_.status == "running") {
            guest_.clear(Flag::arrival);
            guest_.clear(Flag::restarting_backup);
        }
        if (sight_.qemu.is_incoming) add_arrival();
        const bool departs = guest_.has(Flag::departure);
        if (departs)
            add_departure();
        else
            add_stay();
        // A task frees the monitor between its commands, but an incoming copy may stay busy.
        if (vm_.handover) known_.answered = guest_.now();
        vm_.is_silent = known_.is_silent =
            guest_.now() - known_.answered >= vmguard::qemu_silence_timeout;
        known_.may_have_migrated =
            !vm_.handover && (sight_.file.is_here || departs || known_.status == "postmigrate");
    }

    void add_arrival() {
        const std::string epoch = guest_.text(Flag::arrival);
        if (epoch.empty()) return;
        if (!owns(duty_) || known_.unowned_at == Instant()) known_.unowned_at = guest_.now();
        vmguard::Handover& handover = vm_.handover.emplace(incoming_copy(epoch));
        handover.complete = sight_.mark == epoch + " " + sight_.self;
        // qm may have resumed a copy whose monitor is busy.
        const Duration lag = known_.status.empty() ? memory_arrives : mark_lags;
        handover.is_up_to_date = handover.complete || sight_.read > known_.unowned_at + lag;
        const bool is_memory_lost =
            known_.status == "inmigrate" && guest_.now() - known_.unowned_at >= memory_arrives;
        vm_.run_state = is_memory_lost ? RunState::crashed : RunState::paused;
    }

    void add_departure() {
        vm_.run_state = guest_.has(Flag::paused_departure) ? RunState::paused : RunState::running;
        // QEMU answers nothing while it sends the last pages.
        const bool is_busy =
            known_.status.empty() && guest_.now() - known_.answered < vmguard::qemu_silence_timeout;
        vm_.is_halted = is_busy || run_state_of(known_.status) == RunState::paused ||
                        known_.status == "finish-migrate";
    }

    void add_stay() {
        if (!sight_.file.is_here && !vm_.handover) {
            vm_.registered_on = sight_.file.node;
            // The guest may have run on the target, so this memory is of no use.
            if (known_.status == "postmigrate") vm_.run_state = RunState::crashed;
        }
        vm_.interrupted = vm_.run_state == RunState::paused && guest_.has(Flag::interruption);
    }

    /// A QEMU that is admitted, and does not exist yet, is a copy that comes in.
    void add_admission() {
        clear_after_start(Flag::admission);
        if (!guest_.has(Flag::admission)) return;
        vm_.run_state = RunState::paused;
        vm_.handover = incoming_copy(guest_.text(Flag::arrival));
    }

    void add_shared_departure() {
        if (!guest_.has(Flag::departure)) return;
        const auto task = parse_task_record(guest_.text(Flag::shared_departure));
        vm_.needs_co_owner = task.has_value();
        if (task) vm_.migrated_by = task->text;
    }

    LocalGuest& guest_;
    const VmSight& sight_;
    const Duty duty_;
    KnownVm& known_;
    ListedVm& vm_;
};

}  // namespace

/// It may have hung long before this guard started, so it counts as silent until its first answer.
void KnownVm::meet_qemu(Instant now) {
    answered = now - vmguard::qemu_silence_timeout;
    end = ListedVm::End::unknown;
    powered_off.reset();
    status.clear();
    unowned_at = {};
}

void KnownVm::hear(const std::string& answer, Instant now) {
    // A guest that was paused may have been resumed.
    if (!answer.empty() || status != "prelaunch") status = answer;
    if (answer.empty()) return;
    answered = now;
    powered_off = answer == "shutdown" ? std::optional(powered_off.value_or(now)) : std::nullopt;
    const bool is_kept = powered_off && now - *powered_off >= qmeventd_takes;
    end = is_kept ? ListedVm::End::shut_down : ListedVm::End::unknown;
}

void add_vm_state(LocalGuest& guest, const VmSight& sight, KnownVm& known, ListedVm& vm) {
    VmLook(guest, sight, known, vm).take();
}

bool add_announced_end(const LocalGuest& guest, ListedVm& vm) {
    const auto stop = parse_task_record(guest.text(Flag::announced_stop));
    if (!stop) return false;
    const bool is_by_user = stop->kind == TaskRecord::Kind::by_user;
    vm.end = is_by_user ? ListedVm::End::stopped : ListedVm::End::rebooted;
    vm.ended_by = stop->text;
    return true;
}

}  // namespace inquest::proxmox
