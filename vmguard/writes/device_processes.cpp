#include "vmguard/writes/device_processes.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/files/own_file.hpp"
#include "heartbeat/base/shortage.hpp"
#include "vmguard/writes/drain.hpp"
#include "vmguard/writes/unlocked_writes.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <fstream>
#include <iterator>
#include <set>
#include <sstream>
#include <sys/syscall.h>
#include <thread>
#include <unistd.h>
#include <vector>

namespace inquest::writes {
namespace {

/// The kernel keeps 15 characters of a name.
constexpr const char* storage_daemon = "qemu-storage-da";
constexpr const char* disks_suffix = ".disks";

struct Process {
    int pid = 0;
    std::string started;  ///< tells it from a later process with its pid
    std::string name;
};

std::ifstream kernel_file(const std::filesystem::path& path) {
    std::ifstream file(path);
    if (!file.is_open()) note_shortage(errno);
    return file;
}

/// Nothing once its last thread has ended. The fields are those of proc_pid_stat(5).
std::optional<Process> process_with(int pid) {
    std::string line;
    std::getline(kernel_file("/proc/" + std::to_string(pid) + "/stat"), line);
    const std::size_t name = line.find('(') + 1, name_end = line.rfind(')');
    if (name_end == std::string::npos) return std::nullopt;
    std::istringstream rest(line.substr(name_end + 1));
    const std::vector<std::string> fields(std::istream_iterator<std::string>{rest}, {});
    constexpr std::size_t threads = 17, started = 19;
    if (fields.size() <= started || (fields[0] == "Z" && fields[threads] == "1"))
        return std::nullopt;
    return Process{pid, fields[started], line.substr(name, name_end - name)};
}

bool is_still_there(const Process& process) {
    const std::optional<Process> now = process_with(process.pid);
    return now && now->started == process.started;
}

/// The group that Proxmox VE or libvirt has made for one VM, at or above `group`; else empty.
std::filesystem::path group_of_vm(std::filesystem::path group) {
    for (; group.has_relative_path(); group = group.parent_path()) {
        const std::string name = group.filename();
        if (group.parent_path().filename() == "qemu.slice" || name.ends_with(".libvirt-qemu") ||
            (name.starts_with("machine-qemu") && name.ends_with(".scope")))
            break;
    }
    return group.relative_path();
}

void add_pids(const std::filesystem::path& file, std::set<int>& pids) {
    std::ifstream list = kernel_file(file);
    for (int pid = 0; list >> pid;) pids.insert(pid);
}

/// A line is `0::PATH`, or `NUMBER:CONTROLLERS:PATH` with control groups of version 1.
std::set<int> pids_beside(int qemu, const std::filesystem::path& root) {
    std::set<int> pids;
    std::ifstream lines = kernel_file(root / "proc" / std::to_string(qemu) / "cgroup");
    for (std::string number, mount, path; std::getline(lines, number, ':') &&
                                          std::getline(lines, mount, ':') &&
                                          std::getline(lines, path);) {
        const std::filesystem::path group = group_of_vm(path);
        if (group.empty()) continue;
        const auto folder = root / "sys/fs/cgroup" / mount.substr(mount.find('=') + 1) / group;
        std::error_code error;
        for (std::filesystem::recursive_directory_iterator entry(folder, error), end;
             !error && entry != end; entry.increment(error)) {
            if (entry->path().filename() == "cgroup.procs") add_pids(entry->path(), pids);
        }
        note_shortage(error.value());
    }
    return pids;
}

std::vector<Process> helpers_among(const std::set<int>& pids) {
    std::vector<Process> helpers;
    for (const int pid : pids) {
        const std::optional<Process> one = process_with(pid);
        if (one &&
            (one->name == "swtpm" || one->name == "virtiofsd" || one->name == storage_daemon))
            helpers.push_back(*one);
    }
    return helpers;
}

/// virtiofsd may fork its sandbox before libvirt moves it into the group.
std::vector<Process> helpers_of(int qemu, const std::filesystem::path& root) {
    std::set<int> pids = pids_beside(qemu, root);
    for (const Process& helper : helpers_among(pids)) {
        const std::string pid = std::to_string(helper.pid);
        add_pids(root / "proc" / pid / "task" / pid / "children", pids);
    }
    return helpers_among(pids);
}

/// Those of an earlier QEMU stay on the record until they have ended.
void add_survivors(const std::string& record, std::vector<Process>& helpers) {
    std::istringstream lines(record.substr(record.find('\n') + 1));
    for (Process one; lines >> one.pid >> one.started >> one.name;) {
        if (std::ranges::count(helpers, one.pid, &Process::pid) == 0 && is_still_there(one))
            helpers.push_back(one);
    }
}

/// Leaves those in `helpers` that are there after `time`.
void await_helpers(std::vector<Process>& helpers, std::chrono::milliseconds time) {
    const auto end = std::chrono::steady_clock::now() + time;
    while (true) {
        std::erase_if(helpers, [](const Process& one) { return !is_still_there(one); });
        if (helpers.empty() || std::chrono::steady_clock::now() >= end) return;
        std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
}

void signal_helpers(const std::vector<Process>& helpers, int signal) {
    for (const Process& helper : helpers) {
        const Descriptor process(static_cast<int>(::syscall(SYS_pidfd_open, helper.pid, 0)));
        if (is_still_there(helper))
            ::syscall(SYS_pidfd_send_signal, process.get(), signal, nullptr, 0);
    }
}

/// Only a wait for storage outlasts SIGKILL.
std::optional<domain::PendingWrite> end_helpers(std::vector<Process> helpers,
                                                std::chrono::milliseconds grace) {
    signal_helpers(helpers, SIGTERM);
    await_helpers(helpers, 3 * grace);
    signal_helpers(helpers, SIGKILL);
    await_helpers(helpers, grace);
    if (helpers.empty()) return std::nullopt;
    return domain::kernel_has_writes("its helper " + helpers.front().name + ", process " +
                                     std::to_string(helpers.front().pid));
}

}  // namespace

/// The first line is QEMU's.
std::optional<Error> HelperRecords::update(const std::string& vm, int qemu, LendLocks lend,
                                           const std::filesystem::path& root) const {
    const std::uint64_t shortages = Shortages::count;
    const std::optional<Process> owner = process_with(qemu);
    const files::FileText before = files::read_private(folder_ / vm);
    std::vector<Process> helpers = helpers_of(qemu, root);
    add_survivors(before.value_or(""), helpers);
    if (Shortages::count != shortages)
        return Error{"cannot list the helpers of process " + std::to_string(qemu)};
    if (helpers.empty() || !owner || !is_living(qemu)) return std::nullopt;
    std::string text = std::to_string(qemu) + " " + owner->started + "\n";
    for (const Process& helper : helpers)
        text += std::to_string(helper.pid) + " " + helper.started + " " + helper.name + "\n";
    const bool is_recorded = before == text;
    if (auto error = is_recorded ? std::nullopt : files::write_private(folder_ / vm, text))
        return error;
    // Its io_uring requests outlive it, as QEMU's do.
    const auto daemon = std::ranges::find(helpers, std::string(storage_daemon), &Process::name);
    if (daemon == helpers.end()) return std::nullopt;
    return OpenDiskRecords(folder_).update(vm + disks_suffix, daemon->pid, lend);
}

std::optional<domain::PendingWrite> HelperRecords::end(const std::string& vm,
                                                       std::chrono::milliseconds grace) const {
    const files::FileText text = files::read_private(folder_ / vm);
    const std::optional<OpenDisks> disks = OpenDiskRecords(folder_).read(vm + disks_suffix);
    if (!text || !disks) return Error{"the record of its helpers cannot be read"};
    std::istringstream lines(*text);
    Process qemu;
    if (!(lines >> qemu.pid >> qemu.started)) return std::nullopt;
    // The VM counts as off while its QEMU only serves a backup.
    if (is_living(qemu.pid) && process_with(qemu.pid).value_or(qemu).started == qemu.started)
        return std::nullopt;
    std::vector<Process> clients, daemons;
    for (Process one; lines >> one.pid >> one.started >> one.name;)
        (one.name == storage_daemon ? daemons : clients).push_back(one);
    await_helpers(clients, grace);
    if (auto why = end_helpers(clients, grace)) return why;
    // The storage daemon serves swtpm, and never ends by itself.
    if (auto why = end_helpers(daemons, grace)) return why;
    if (auto why = pending_writes(*disks, {})) return why;
    std::vector<domain::Disk> unlocked;
    for (const OpenDisk& disk : *disks) {
        if (disk.locked_inode.empty())
            unlocked.push_back({.source = {.path = disk.path}, .needs_lent_lock = true});
    }
    return unlocked_writes(*disks, unlocked);
}

void HelperRecords::remove(const std::string& vm) const {
    files::remove_own_file(folder_ / vm);
    OpenDiskRecords(folder_).remove(vm + disks_suffix);
}

}  // namespace inquest::writes
