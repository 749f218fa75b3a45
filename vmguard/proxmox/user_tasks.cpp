#include "vmguard/proxmox/user_tasks.hpp"

#include "heartbeat/base/shortage.hpp"
#include "heartbeat/files/reading.hpp"
#include "heartbeat/service/clocks.hpp"
#include "heartbeat/service/shortage_watch.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/rules/hook_question.hpp"
#include "vmguard/rules/local_vm.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <sys/file.h>
#include <thread>

namespace inquest::proxmox {
namespace {

constexpr Duration cleanup_awaited = std::chrono::seconds(15);

/// Hibernation calls no hook. One that fails leaves its lock, but deletes `vmstate`.
bool is_hibernated(const Keys& settings) {
    const std::string lock = value_of(settings, "lock");
    return (lock == "suspending" || lock == "suspended") && settings.contains("vmstate");
}

bool is_cleanup_running(const std::string& id) {
    return std::ranges::any_of(all_command_lines(), [&](const auto& process) {
        const std::vector<std::string> call = qm_arguments(process.second);
        return call.size() >= 2 && call[0] == "cleanup" && call[1] == id;
    });
}

}  // namespace

bool is_locked_by_task(const Survey& cluster, const std::string& id) {
    const std::string lock = value_of(cluster.guest(id).settings, "lock");
    if (cluster.is_quorate || lock != "backup") return !lock.empty();
    return std::ranges::any_of(all_command_lines(), [](const auto& process) {
        return std::ranges::any_of(process.second, [](const std::string& word) {
            return word.find(":vzdump:") != std::string::npos || word.ends_with("/vzdump");
        });
    });
}

bool is_stopped_by_backup(const std::string& id) {
    const std::string backup = backup_stops.text(id);
    if (backup.empty()) return false;
    const std::string pid = backup.substr(0, backup.find(' '));
    const std::string words = service::without_shortage(
        [&] { return files::read_start("/proc/" + pid + "/cmdline").value_or(""); });
    return backup == pid + " " + words.substr(0, words.find('\0'));
}

std::optional<TaskRecord> waiting_start(const std::string& id) {
    const Descriptor file(::open((start_records + id).c_str(), O_RDONLY | O_CLOEXEC));
    if (!file.is_open()) note_shortage(errno);
    if (!file.is_open() || ::flock(file.get(), LOCK_SH | LOCK_NB) == 0) return std::nullopt;
    return parse_task_record(Flags(start_records).text(id));
}

/// The task holds the VM's lock from the hook until it has seen QEMU end, or has given up.
void forget_failed_stop(const std::string& id) {
    if (!announced_stops.has(id)) return;
    const Descriptor lock = lock_vm(id, {});
    if (lock.is_open() && Qemu::of(id)) announced_stops.clear(id);
}

void add_announced_end(const Keys& settings, vmguard::ListedVm& vm) {
    using End = vmguard::ListedVm::End;
    if (const auto stop = parse_task_record(announced_stops.text(vm.name))) {
        vm.end = stop->kind == TaskRecord::Kind::by_user ? End::stopped : End::rebooted;
        vm.ended_by = stop->text;
    } else if (is_hibernated(settings)) {
        vm.end = End::stopped;
        vm.ended_by = "it is hibernated";
    }
}

Error defer(const Context& context, const vmguard::HookRequest& question, Error refusal) {
    using Goal = wire::VmGoal;
    const std::string id = id_of(question.uuid);
    const auto desired = context.desired_of(id);
    const auto task = waiting_start(id);
    if (!task || context.is_shutting_down) return refusal;
    // A guard that has just started knows no owners yet.
    if (!context.desired()) return Error{std::string(vmguard::wait_lead) + refusal.message};
    if (!desired) return refusal;
    if (vmguard::may_inherit(*desired))
        return Error{std::string(vmguard::wait_lead) + desired->owner + " has not released it yet"};
    if (task->kind == TaskRecord::Kind::migration && desired->is_stopped)
        return Error{"it was stopped during its migration"};
    const bool is_off = desired->goal == Goal::stop || desired->goal == Goal::unowned;
    const bool is_migrating =
        task->kind == TaskRecord::Kind::migration && !is_off && desired->goal != Goal::run;
    if (!is_off && !is_migrating && desired->goal != Goal::run) return refusal;
    if (context.with_survey([&](const Survey& cluster) { return cluster.in_ha.contains(id); }))
        return refusal;
    if (!context.has_lease()) return Error{"this node has no lease: see `inquest status`"};
    if (is_migrating)
        return Error{std::string(vmguard::request_lead).append(move_lead) +
                     context.desired()->node};
    if (is_off && task->kind != TaskRecord::Kind::automatic)
        return Error{std::string(vmguard::request_lead) + context.desired()->node};
    // The backup of a stopped VM is admitted as soon as its release is committed.
    const bool is_backup = question.operation == vmguard::HookRequest::Operation::backup;
    if (is_off && !is_backup) return refusal;
    return Error{std::string(vmguard::wait_lead) + refusal.message};
}

void await_cleanup(const std::string& id) {
    const Instant end = boot_now() + cleanup_awaited;
    while (boot_now() < end && !waiting_start(id) && is_cleanup_running(id))
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
}

}  // namespace inquest::proxmox
