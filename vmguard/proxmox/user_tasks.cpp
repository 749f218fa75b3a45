#include "vmguard/proxmox/user_tasks.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/base/shortage.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/task.hpp"

#include <algorithm>
#include <cerrno>
#include <fcntl.h>
#include <sys/file.h>
#include <thread>

namespace inquest::proxmox {
namespace {

constexpr Duration cleanup_awaited = std::chrono::seconds(15);

bool is_cleanup_running(const std::string& id) {
    return std::ranges::any_of(all_command_lines(), [&](const auto& process) {
        const std::vector<std::string> call = qm_arguments(process.second);
        return call.size() >= 2 && call[0] == "cleanup" && call[1] == id;
    });
}

}  // namespace

bool is_backup_running() {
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

bool await_cleanup(const std::string& id) {
    const Instant end = boot_now() + cleanup_awaited;
    bool has_waited = false;
    for (; boot_now() < end && !waiting_start(id) && is_cleanup_running(id); has_waited = true)
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    return has_waited;
}

}  // namespace inquest::proxmox
