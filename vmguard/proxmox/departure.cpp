#include "vmguard/proxmox/departure.hpp"

#include "heartbeat/files/reading.hpp"
#include "heartbeat/service/shortage_watch.hpp"
#include "vmguard/proxmox/arrivals.hpp"
#include "vmguard/proxmox/task.hpp"

#include <csignal>
#include <fstream>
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

bool has_file_left(const std::string& id) {
    const std::string mark = departures.text(id);
    return ::access(vm_file(mark.substr(mark.find(' ') + 1), id).c_str(), F_OK) == 0;
}

bool has_stayed(const Context& context, const std::string& id) {
    if (migration_task(id)) return false;
    const Surveyed cluster = context.fresh();
    return cluster && cluster->guest(id).node == cluster->self;
}

bool complete_departure(const Context& context, const std::string& id,
                        const std::optional<Qemu>& qemu) {
    const std::string mark = departures.text(id);
    if (!has_file_left(id)) return false;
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

/// QEMU 7.2 aborts if a cancel is pending while the last stage of a migration waits for its disks.
bool cancel_migration(const std::string& id) {
    return qmp(id, "query-status") && qmp(id, "migrate_cancel");
}

void stop_task(const std::string& id) {
    if (has_file_left(id)) return;
    kill_migration(id);
    lock_vm(id, 10s);
}

bool end_migration(Context& context, const std::string& id) {
    const std::optional<Qemu> qemu = Qemu::of(id);
    for (;; std::this_thread::sleep_for(200ms)) {
        if (!qemu || qemu->ends_within({})) return complete_departure(context, id, qemu);
        cancel_migration(id);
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
    shared_departures.clear(id);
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
    stop_task(id);
    end_migration(context, id);
    clear_departure(id);
}

}  // namespace inquest::proxmox
