#include "vmguard/proxmox/departure.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "vmguard/proxmox/arrivals.hpp"
#include "vmguard/proxmox/host_guest.hpp"
#include "vmguard/proxmox/rules/handover.hpp"
#include "vmguard/proxmox/task.hpp"
#include "vmguard/qemu/migration_stream.hpp"

#include <csignal>
#include <thread>
#include <unistd.h>
#include <vector>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;

bool is_migration_task(const std::vector<std::string>& words, const std::string& id) {
    return !words.empty() && words[0].starts_with("task UPID:") &&
           words[0].find(":qmigrate:" + id + ":") != std::string::npos;
}

}  // namespace

bool MigrationTask::runs() const {
    const auto words = files::read_start("/proc/" + std::to_string(pid) + "/cmdline");
    if (words) return words->starts_with(title);
    return words.error() != std::errc::no_such_file_or_directory &&
           words.error() != std::errc::no_such_process;
}

/// A child of the task has its title until it runs a program, and leads no process group.
std::optional<MigrationTask> migration_task(const std::string& id) {
    const auto holds_lock = [&](int pid) {
        return service::without_shortage([&] { return !held_lock(pid, lock_file(id)).empty(); });
    };
    for (const auto& [pid, words] : all_command_lines()) {
        if (is_migration_task(words, id) && ::getpgid(pid) == pid && holds_lock(pid))
            return MigrationTask{pid, words[0]};
    }
    return std::nullopt;
}

/// QEMU 7.2 aborts if a cancel is pending while the last stage of a migration waits for its disks.
bool cancel_migration(const std::string& id) {
    if (qmp(id, "query-status")) return qmp(id, "migrate_cancel").has_value();
    if (const auto silent = Qemu::of(id)) qemu::MigrationStream(silent->pid()).shut_down();
    return false;
}

void stop_task(const Context& context, const std::string& id) {
    if (has_file_left(HostGuest(context, id))) return;
    kill_migration(id);
    lock_vm(id, 10s);
}

bool end_migration(Context& context, const std::string& id) {
    const std::optional<Qemu> qemu = Qemu::of(id);
    for (HostGuest guest(context, id, &qemu);; std::this_thread::sleep_for(200ms)) {
        const Settlement settlement = settle_migration(guest);
        if (settlement != Settlement::open) return settlement == Settlement::moved;
    }
}

/// qm forks a task, which leads a process group with ssh in it.
void kill_migration(const std::string& id) {
    for (const auto& [pid, words] : all_command_lines()) {
        if (is_migration_task(words, id)) ::kill(::getpgid(pid) == pid ? -pid : pid, SIGKILL);
        const std::vector<std::string> call = qm_arguments(words);
        if (call.size() >= 2 && call[0] == "migrate" && call[1] == id) ::kill(pid, SIGKILL);
    }
}

void break_off(Context& context, const std::string& id) {
    stop_task(context, id);
    end_migration(context, id);
    HostGuest guest(context, id);
    clear_departure(guest);
}

}  // namespace inquest::proxmox
