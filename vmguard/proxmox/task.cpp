#include "vmguard/proxmox/task.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/base/shortage.hpp"
#include "vmguard/proxmox/config/qm_output.hpp"
#include "vmguard/proxmox/qemu.hpp"
#include "vmguard/proxmox/refusals.hpp"

#include <array>
#include <atomic>
#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <sys/file.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

namespace inquest::proxmox {
namespace {

std::atomic<unsigned> detached_tasks = 0;

}  // namespace

bool has_detached_tasks() { return detached_tasks > 0; }

Task::Task(const std::vector<std::string>& words, int input) {
    // With its default dependencies systemd starts no unit while the machine shuts down.
    std::vector<const char*> call{"systemd-run", "--quiet",   "--pipe",
                                  "--wait",      "--collect", "--property=DefaultDependencies=no"};
    for (const std::string& word : words) call.push_back(word.c_str());
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
        note_shortage(errno);
        return;
    }
    pipe_ = Descriptor(ends[0]);
    const Descriptor writes(ends[1]);
    child_ =
        service::start_writing_to(call, writes.get(), service::Errors::kept, input).value_or(0);
}

Task::~Task() {
    if (child_ == 0) return;
    ++detached_tasks;
    std::thread([child = child_, pipe = std::move(pipe_)] {
        for (std::string dropped; read_within(pipe, std::chrono::minutes(1), dropped);)
            dropped.clear();
        ::waitpid(child, nullptr, 0);
        --detached_tasks;
    }).detach();
}

bool Task::goes_on(Duration time) {
    constexpr std::size_t kept_bytes = 64 * 1024;
    if (child_ == 0) return false;
    if (output_.size() > 2 * kept_bytes) output_.erase(0, kept_bytes);
    const std::size_t before = output_.size();
    const bool is_open = read_within(pipe_, time, output_);
    // A daemon that it has started may keep the pipe open.
    if (output_.size() == before && ::waitpid(child_, &status_, is_open ? WNOHANG : 0) != 0)
        child_ = 0;
    return child_ != 0;
}

std::optional<Error> Task::finish() {
    while (goes_on(std::chrono::milliseconds(200))) continue;
    if (status_ == 0) return std::nullopt;
    return Error{task_failure(output_)};
}

std::string lock_file(const std::string& id) {
    const GuestKind& kind = has_container_assertion(id) ? container_kind : vm_kind;
    return kind.lock_prefix + id + kind.lock_suffix;
}

Descriptor lock_vm(const std::string& id, Duration patience) {
    return lock_guest(has_container_assertion(id) ? container_kind : vm_kind, id, patience);
}

Descriptor lock_guest(const GuestKind& kind, const std::string& id, Duration patience) {
    std::error_code ignored;
    const std::filesystem::path file = kind.lock_prefix + id + kind.lock_suffix;
    std::filesystem::create_directories(file.parent_path(), ignored);
    Descriptor lock(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (!lock.is_open()) note_shortage(errno);
    const Instant end = boot_now() + patience;
    while (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
        if (boot_now() >= end) return {};
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
    return lock;
}

}  // namespace inquest::proxmox
