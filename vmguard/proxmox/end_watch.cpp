#include "vmguard/proxmox/end_watch.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "vmguard/domain/summary.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/task.hpp"

#include <cstring>
#include <filesystem>
#include <sys/inotify.h>
#include <vector>

namespace inquest::proxmox {
namespace {

using namespace std::chrono_literals;

/// From the removal of the pid file to qmeventd's `qm cleanup`.
constexpr Duration cleanup_begins = 1500ms;
constexpr Duration verdict_takes = 2s;
constexpr Duration verdict_kept = 24h;

/// The IDs whose pid files these events of inotify name.
std::vector<std::string> ids_in(const std::string& events) {
    std::vector<std::string> ids;
    inotify_event event{};
    for (std::size_t at = 0; at + sizeof event <= events.size(); at += sizeof event + event.len) {
        std::memcpy(&event, events.data() + at, sizeof event);
        const std::string padded = events.substr(at + sizeof event, event.len);
        const std::filesystem::path name = padded.substr(0, padded.find('\0'));
        if (name.extension() == ".pid" && domain::is_vm_id(name.stem().string()))
            ids.push_back(name.stem());
    }
    return ids;
}

}  // namespace

EndWatch::End EndWatch::end_of(const std::string& id, Instant seen) {
    // A QEMU that was killed, or has crashed, leaves its pid file.
    if (std::error_code ignored; std::filesystem::exists(qemu_folder + id + ".pid", ignored))
        return End::unknown;
    std::unique_lock lock(mutex_);
    const bool is_recorded =
        recorded_.wait_for(lock, verdict_takes, [&] { return verdicts_[id].at >= seen; });
    return is_recorded ? verdicts_[id].end : End::unknown;
}

void EndWatch::record(const std::string& id, End end) {
    const std::lock_guard lock(mutex_);
    const Instant now = boot_now();
    std::erase_if(verdicts_, [&](const auto& one) { return now - one.second.at > verdict_kept; });
    verdicts_[id] = {now, end};
    recorded_.notify_all();
}

void EndWatch::watch(const std::stop_token& stop) {
    const Descriptor changes(::inotify_init1(IN_CLOEXEC));
    std::map<std::string, Instant> awaited;
    while (changes.is_open() && !stop.stop_requested()) {
        // The folder appears with the first VM.
        ::inotify_add_watch(changes.get(), qemu_folder, IN_DELETE);
        std::string events;
        read_within(changes, awaited.empty() ? 250ms : 25ms, events);
        for (const std::string& id : ids_in(events)) {
            // A shutdown, reboot or backup by Proxmox VE looks the same to qmeventd, but its task
            // holds the VM's lock.
            if (lock_vm(id, {}).is_open())
                awaited[id] = boot_now() + cleanup_begins;
            else
                record(id, End::unknown);
        }
        if (awaited.empty()) continue;
        for (const auto& [pid, words] : all_command_lines()) {
            const std::vector<std::string> call = qm_arguments(words);
            if (call.size() == 4 && call[0] == "cleanup" && awaited.erase(call[1]) > 0)
                record(call[1], call[2] == "1" && call[3] == "1" ? End::shut_down : End::unknown);
        }
        std::erase_if(awaited, [&](const auto& one) {
            if (boot_now() < one.second) return false;
            record(one.first, End::unknown);
            return true;
        });
    }
}

}  // namespace inquest::proxmox
