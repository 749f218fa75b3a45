#include "vmguard/hook/caller.hpp"

#include "heartbeat/base/service/child.hpp"
#include "vmguard/hook/asking.hpp"

#include <algorithm>
#include <cstdlib>
#include <unistd.h>
#include <vector>

namespace inquest::hook {
namespace {

using namespace std::string_literals;
using proxmox::TaskRecord;

struct Process {
    long pid = 0;
    std::string words;  ///< each ends with a zero byte
};

/// The nearest first.
std::vector<Process> ancestors() {
    constexpr std::size_t ancestors_max = 8;
    std::vector<Process> all;
    for (long pid = ::getppid(); all.size() < ancestors_max && pid > 1;) {
        const std::string process = "/proc/" + std::to_string(pid);
        all.push_back({pid, text_in(process + "/cmdline").value_or("")});
        const std::string status = text_in(process + "/status").value_or("");
        const std::size_t place = status.find("\nPPid:");
        if (place == std::string::npos) break;
        pid = std::strtol(status.c_str() + status.find(':', place) + 1, nullptr, 10);
    }
    return all;
}

bool is_called_by(const std::string& text) {
    return std::ranges::any_of(ancestors(), [&](const Process& process) {
        return process.words.find(text) != std::string::npos;
    });
}

/// That service starts and stops all guests with their node.
bool is_called_by_pve_guests() {
    const char* const log_id = std::getenv("PVE_LOG_ID");
    if (log_id != nullptr && log_id == "pve-guests"s) return true;
    return text_in("/proc/self/cgroup").value_or("").find("/pve-guests.service") !=
           std::string::npos;
}

/// The datacenter's bulk action calls the API, so only the cluster's task list shows it.
bool is_datacenter_shutting_down() {
    constexpr const char* script =
        "alarm 5; PVE::Cluster::cfs_update(); exit !grep { $_->{upid} =~ /:bulk-shutdown:/ && "
        "!$_->{endtime} } @{PVE::Cluster::get_tasklist()}";
    return service::start_program({"perl", "-MPVE::Cluster", "-e", script}, {})
               .map(service::reap) == 0;
}

TaskRecord record_of(bool is_automatic) {
    const auto kind = is_automatic ? TaskRecord::Kind::automatic : TaskRecord::Kind::by_user;
    for (const Process& process : ancestors()) {
        const auto title = proxmox::parse_task_title(process.words);
        if (!title) continue;
        return {kind, to_text(*title)};
    }
    return {kind, "a call to Proxmox VE"};
}

}  // namespace

/// Proxmox VE leaves the variable empty for any other start.
bool is_from_other_node() {
    const char* const node = std::getenv("PVE_MIGRATED_FROM");
    return node != nullptr && *node != '\0';
}

/// `qm start --migratedfrom` alone would boot the guest. Only with --stateuri does QEMU wait for
/// its memory, and only the command line of the calling qm shows that.
bool is_incoming_migration() { return is_from_other_node() && is_called_by("\0--stateuri\0"s); }

/// The lock outlives a backup that has died, and `qm start --skiplock` would then boot the guest.
/// So the caller must be vzdump, or its task: `task UPID:n1:...:vzdump:101:root@pam:`.
bool is_backup(const std::string& id) {
    const std::string file = "\n" + text_in("/etc/pve/qemu-server/" + id + ".conf").value_or("");
    return file.find("\nlock: backup\n") < file.find("\n[") && !backup_name().empty();
}

std::string backup_name() {
    for (const auto& [pid, words] : ancestors()) {
        if (words.find(":vzdump:") != std::string::npos ||
            words.find("/vzdump\0"s) != std::string::npos)
            return std::to_string(pid) + " " + words.substr(0, words.find('\0'));
    }
    return "";
}

std::string calling_task_type() {
    for (const Process& process : ancestors()) {
        if (const auto title = proxmox::parse_task_title(process.words)) return title->type;
    }
    return "";
}

bool is_bulk_shutdown() {
    if (!calling_task_type().ends_with("shutdown")) return false;
    return is_called_by(":stopall:") || is_datacenter_shutting_down();
}

/// `qm cleanup` makes the second half of a reboot. A backup in stop mode that has failed unlocks
/// the VM, and then starts it with --skiplock; any other start below vzdump is from a user's
/// script.
TaskRecord starting_task(const std::string& id) {
    const bool ends_backup =
        !backup_name().empty() && is_called_by("\0start\0"s + id + "\0--skiplock\0"s);
    // After a Bulk Shutdown the node's boot requests the start, as a user does.
    const bool is_bulk_stopped = ::access((proxmox::bulk_stop_marks + id).c_str(), F_OK) == 0;
    return record_of(is_backup(id) || ends_backup || is_called_by("\0cleanup\0"s + id + '\0') ||
                     (is_called_by_pve_guests() && !is_bulk_stopped));
}

TaskRecord stopping_task(const std::string& id) {
    const bool is_reboot = ::access(("/run/qemu-server/" + id + ".reboot").c_str(), F_OK) == 0;
    return record_of(is_reboot || is_backup(id) || is_called_by_pve_guests());
}

}  // namespace inquest::hook
