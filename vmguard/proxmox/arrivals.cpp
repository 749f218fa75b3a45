#include "vmguard/proxmox/arrivals.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/shortage.hpp"
#include "vmguard/proxmox/config/protection.hpp"
#include "vmguard/proxmox/host_guest.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/rules/hook_answer.hpp"
#include "vmguard/proxmox/task.hpp"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <map>
#include <thread>

namespace inquest::proxmox {
namespace {

namespace fs = std::filesystem;

/// qm needs about a second to load.
constexpr auto arrival_poll = std::chrono::milliseconds(50);
/// Between its lock and its scope qm runs the hook script and several programs. If the permit comes
/// later than that, the start fails and the VM stays on its source.
constexpr auto lock_poll = std::chrono::milliseconds(2);

std::map<std::string, std::uint64_t> awaited_without_hook(const Context& context) {
    std::map<std::string, std::uint64_t> epochs;
    const auto desired = context.desired();
    std::optional<Survey> cluster;
    for (const wire::DesiredVm& vm : desired->vms) {
        const std::string id = vm.goal == wire::VmGoal::arrive ? id_of(vm.uuid) : "";
        if (id.empty() || !may_arrive(context.duty_of(id))) continue;
        if (!cluster) cluster = context.view({}, {}).cluster;
        if (!chained_script(value_of(cluster->guest(id).settings, "hookscript")))
            epochs[id] = vm.epoch;
    }
    return epochs;
}

bool is_receiver(const std::vector<std::string>& words, const std::string& id) {
    for (std::size_t i = 0; i + 2 < words.size(); ++i) {
        if (("/" + words[i]).ends_with("/qm") && words[i + 1] == "start" && words[i + 2] == id)
            return std::ranges::count(words, "--stateuri") > 0;
    }
    return false;
}

/// A descriptor's fdinfo lists the locks that it holds, and not those that it waits for.
std::string own_lock(const fs::path& process, const std::string& file) {
    std::error_code error;
    for (fs::directory_iterator fd(process / "fd", error), end; !error && fd != end;
         fd.increment(error)) {
        // Comparing inodes would touch every open file, and /etc/pve can hang.
        std::error_code gone;
        if (fs::read_symlink(fd->path(), gone) != file) continue;
        std::ifstream info(process / "fdinfo" / fd->path().filename());
        if (!info.is_open()) note_shortage(errno);
        for (std::string line; std::getline(info, line);) {
            if (line.starts_with("lock:")) return fd->path();
        }
    }
    note_shortage(error.value());
    return "";
}

/// The permit is a link to the descriptor of the lock, so it ends with that process even if the
/// guard has ended before.
void follow_lock(const Context& context, const std::string& id, std::uint64_t epoch,
                 const std::vector<int>& receivers) {
    std::string lock;
    for (const int pid : receivers) {
        if (lock.empty()) lock = held_lock(pid, lock_file(id));
    }
    if (permits.target(id) == lock) return;
    permits.clear_link(id);
    HostGuest guest(context, id);
    // The listing that precedes a release must show the admission, so the goal is checked last.
    if (!lock.empty() && !permits.has(id) && record_arrival(guest, epoch) &&
        may_arrive(context.duty_of(id)))
        permits.link(id, lock);
}

}  // namespace

std::vector<int> receivers_of(const CommandLines& processes, const std::string& id) {
    std::vector<int> receivers;
    for (const auto& [pid, words] : processes) {
        if (is_receiver(words, id)) receivers.push_back(pid);
    }
    return receivers;
}

/// qm does its work in a forked worker, which changes its title.
std::string held_lock(int pid, const std::string& file) {
    const fs::path process = "/proc/" + std::to_string(pid);
    std::string lock = own_lock(process, file);
    std::ifstream children(process / "task" / std::to_string(pid) / "children");
    for (std::string child; lock.empty() && children >> child;)
        lock = own_lock("/proc/" + child, file);
    return lock;
}

void watch_arrivals(const Context& context) {
    std::map<std::string, std::uint64_t> awaited;
    for (;;) {
        const auto before = std::exchange(awaited, awaited_without_hook(context));
        for (const auto& [id, epoch] : before) {
            if (!awaited.contains(id)) permits.clear_link(id);
        }
        if (awaited.empty()) return;
        const auto processes = all_command_lines();
        std::map<std::string, std::vector<int>> receivers;
        for (const auto& [id, epoch] : awaited) receivers[id] = receivers_of(processes, id);
        const bool is_idle =
            std::ranges::all_of(receivers, [](const auto& one) { return one.second.empty(); });
        for (const Instant next = boot_now() + arrival_poll; boot_now() < next;) {
            for (const auto& [id, epoch] : awaited) follow_lock(context, id, epoch, receivers[id]);
            std::this_thread::sleep_for(is_idle ? arrival_poll : lock_poll);
        }
    }
}

}  // namespace inquest::proxmox
