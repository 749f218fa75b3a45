#include "heartbeat/health/host/machine.hpp"

#include "heartbeat/base/files/failed_step.hpp"
#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/base/printable.hpp"
#include "heartbeat/base/service/instance_lock.hpp"
#include "heartbeat/base/service/shortage_watch.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/health/code.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <sys/stat.h>
#include <sys/statvfs.h>

namespace inquest::health {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t kib = 1024;
constexpr std::uint64_t run_free_bytes_min = 512 * kib;
constexpr std::uint64_t available_kib_min = 32 * kib;
constexpr std::uint64_t address_space_free_bytes_min = kib * kib;
constexpr std::size_t comm_bytes_max = 15;

struct Program {
    std::string_view name;
    std::string_view lock{};  ///< a file that only an orderly exit empties
};

constexpr std::array<Program, 9> programs{{{"inquestd"},
                                           {"inquest-keeper"},
                                           {"inquest-holder"},
                                           {"inquest-guardd", "guardd.lock"},
                                           {"inquest-fenced", "fenced.lock"},
                                           {"inquest-notifyd", "notifyd.lock"},
                                           {"inquest-webd", "/run/inquest-webd/lock"},
                                           {"inquest-netconsole", "netconsole.lock"},
                                           {"inquest-migration", "migration.lock"}}};

struct Faults {
    const std::string& node;
    std::vector<Finding> all{};

    void add(Code code, std::string_view daemon, const std::string& what,
             const std::string& remedy) {
        all.push_back(
            finding_of(code, {.subject = daemon.empty() ? node : fmt::format("{}/{}", node, daemon),
                              .node = node,
                              .what = fmt::format("on {}, {}", node, what),
                              .cause = what,
                              .remedy = fmt::format("On {}, {}.", node, remedy)}));
    }
};

std::string proc_text(const fs::path& file) { return files::read_start(file).value_or(""); }

/// The rest of the line that begins with `key`, which is not the first line.
std::string field(const std::string& text, const std::string& key) {
    const std::size_t at = text.find("\n" + key);
    std::string rest;
    if (at != std::string::npos)
        std::getline(std::istringstream(text.substr(at + 1 + key.size())) >> std::ws, rest);
    return rest;
}

/// Nothing: the field is missing, or `unlimited`.
std::optional<std::uint64_t> figure(const std::string& text, const std::string& key) {
    std::uint64_t number = 0;
    if (std::istringstream(field(text, key)) >> number) return number;
    return std::nullopt;
}

/// A drop-in may give a unit another user. Without the file: root.
std::uint64_t owner_of(const fs::path& lock) {
    struct stat found {};
    return ::lstat(lock.c_str(), &found) == 0 ? found.st_uid : 0;
}

/// Any user, and any container, can give a process one of our names.
bool is_live_system_process(const std::string& status, std::uint64_t lock_owner = 0) {
    constexpr std::uint64_t dynamic_user_min = 61184, dynamic_user_max = 65519;
    const auto user = figure(status, "Uid:");
    const bool is_system =
        user == 0U || user == lock_owner || (user >= dynamic_user_min && user <= dynamic_user_max);
    return is_system && field(status, "NSpid:").find('\t') == std::string::npos &&
           !field(status, "State:").starts_with('Z');
}

/// Only root can list the open ones.
std::uint64_t free_descriptors(const fs::path& process, std::uint64_t limit) {
    std::uint64_t left = limit;
    std::error_code error;
    for (fs::directory_iterator fd(process / "fd", error), end; !error && fd != end;
         fd.increment(error)) {
        if (std::strtoull(fd->path().filename().c_str(), nullptr, 10) < limit) --left;
    }
    return left;
}

void add_process_faults(std::string_view name, const fs::path& process, const std::string& status,
                        Faults& faults) {
    const std::string pid = process.filename(), limits = proc_text(process / "limits");
    if (field(status, "State:").starts_with('T'))
        faults.add("daemon-paused", name, fmt::format("{} is stopped by a signal", name),
                   fmt::format("resume it with `kill -CONT {}`", pid));
    if (const auto limit = figure(limits, "Max open files");
        limit && free_descriptors(process, *limit) < service::free_descriptors_min)
        faults.add("daemon-at-limit", name,
                   fmt::format("{} has run out of file descriptors (limit {})", name, *limit),
                   fmt::format("raise the limit with `prlimit --pid {} --nofile={}`", pid,
                               std::max<std::uint64_t>(2 * *limit, 4096)));
    const std::uint64_t mapped = figure(status, "VmSize:").value_or(0) * kib;
    if (const auto limit = figure(limits, "Max address space");
        limit && mapped + address_space_free_bytes_min > *limit)
        faults.add("daemon-at-limit", name,
                   fmt::format("{} has run out of memory (limit {} MiB)", name, *limit / kib / kib),
                   fmt::format("lift the limit with `prlimit --pid {} --as=unlimited`", pid));
}

/// A program leaves its failures beside its lock.
void add_failed_steps(const Program& program, const fs::path& run, Faults& faults) {
    std::vector<std::string> steps, causes;
    for (const auto& one :
         files::failed_steps_of((run / program.lock).parent_path(), program.name)) {
        steps.push_back(mask_controls(one.what));
        causes.push_back(mask_controls(one.cause));
    }
    if (steps.empty()) return;
    faults.add("step-failed", program.name, fmt::format("{} {}", program.name, listing(steps)),
               fmt::format("correct the cause; `journalctl -u {}` has more", program.name));
    faults.all.back().cause = join(causes, "; ");
}

/// inquest-guardd asks corosync (vmguard/proxmox/spare_vote.hpp).
void add_missing_vote(const fs::path& run, Faults& faults) {
    for (const files::StepFailure& one : files::failed_steps_of(run, "corosync")) {
        faults.add("qdevice-no-vote", "", "corosync " + one.what,
                   "check `pvecm status` and `systemctl status corosync-qdevice`, and "
                   "corosync-qnetd on the QDevice");
        faults.all.back().cause = one.cause;
    }
}

bool is_marked_running(const fs::path& lock) {
    std::error_code error;
    return fs::file_size(lock, error) == service::held_lock_bytes;
}

void add_daemon_faults(const fs::path& run, Faults& faults) {
    // The locks are read before and after the processes, as a daemon may start or exit meanwhile.
    std::set<const Program*> missing, running;
    for (const Program& one : programs) {
        if (!one.lock.empty() && is_marked_running(run / one.lock)) missing.insert(&one);
    }
    std::error_code error;
    for (fs::directory_iterator entry("/proc", error), end; !error && entry != end;
         entry.increment(error)) {
        const std::string comm = proc_text(entry->path() / "comm");
        const auto* program = std::ranges::find_if(programs, [&](const Program& one) {
            return comm == std::string(one.name.substr(0, comm_bytes_max)) + "\n";
        });
        if (program == programs.end()) continue;
        const std::string status = proc_text(entry->path() / "status");
        if (!is_live_system_process(status, owner_of(run / program->lock))) continue;
        missing.erase(program);
        running.insert(program);
        add_process_faults(program->name, entry->path(), status, faults);
    }
    for (const Program* one : running) {
        add_failed_steps(*one, run, faults);
        if (one->name == "inquest-guardd") add_missing_vote(run, faults);
    }
    // With `hidepid` an ordinary user sees none of them.
    if (error || proc_text("/proc/1/comm").empty()) return;
    for (const Program* one : missing) {
        if (is_marked_running(run / one->lock))
            faults.add(
                "daemon-died", one->name, fmt::format("{} has died", one->name),
                fmt::format("see `journalctl -u {0}`, and run `systemctl start {0}`. If it is not "
                            "meant to run, `truncate -s 0 {1}` ends this item",
                            one->name, (run / one->lock).string()));
    }
}

void add_host_faults(const fs::path& run, Faults& faults) {
    if (struct statvfs space{};
        ::statvfs(run.c_str(), &space) == 0 &&
        ((space.f_blocks > 0 && space.f_bavail * space.f_frsize < run_free_bytes_min) ||
         (space.f_files > 0 && space.f_favail == 0)))
        faults.add("run-full", "", "/run is full, so VMs may fail to start or move",
                   "find the cause with `du -xh /run`, and free space");
    if (const auto left = figure(proc_text("/proc/meminfo"), "MemAvailable:");
        left && *left < available_kib_min)
        faults.add("memory-low", "",
                   fmt::format("the host has only {} MiB of memory left", *left / kib),
                   "end a large process, or move a VM away");
}

}  // namespace

std::vector<Finding> machine_findings(const std::filesystem::path& run, const std::string& node) {
    if (std::error_code error; !std::filesystem::equivalent(run, "/run/inquest", error)) return {};
    Faults faults{node};
    add_daemon_faults(run, faults);
    add_host_faults(run, faults);
    return faults.all;
}

}  // namespace inquest::health
