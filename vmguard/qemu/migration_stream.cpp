#include "vmguard/qemu/migration_stream.hpp"

#include "heartbeat/base/files/other_process.hpp"

#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <system_error>
#include <utility>

namespace inquest::qemu {
namespace {

/// libvirt and Proxmox VE both let QEMU name its threads. QEMU 9.1 has renamed this one.
bool is_migration_thread(const std::filesystem::path& thread) {
    std::string name;
    std::ifstream(thread / "comm") >> name;
    return name == "live_migration" || name == "mig/src/main";
}

/// The file has the number of the system call and its arguments, or the word "running".
std::optional<int> descriptor_being_written(const std::filesystem::path& thread) {
    long call = -1;
    int descriptor = -1;
    std::ifstream file(thread / "syscall");
    file >> call >> std::hex >> descriptor;
    if (!file || (call != SYS_sendmsg && call != SYS_writev)) return std::nullopt;
    return descriptor;
}

struct BlockedWrite {
    std::filesystem::path thread;
    int descriptor = -1;
};

std::optional<BlockedWrite> blocked_write(int pid) {
    const std::filesystem::path threads = "/proc/" + std::to_string(pid) + "/task";
    std::error_code error;
    for (std::filesystem::directory_iterator thread(threads, error);
         !error && thread != std::filesystem::directory_iterator(); thread.increment(error)) {
        if (!is_migration_thread(*thread)) continue;
        if (const auto descriptor = descriptor_being_written(*thread))
            return BlockedWrite{*thread, *descriptor};
    }
    return std::nullopt;
}

/// 0: the thread has ended.
std::uint64_t sleeps_of(const std::filesystem::path& thread) {
    std::ifstream status(thread / "status");
    std::uint64_t sleeps = 0;
    for (std::string word; status >> word;) {
        if (word == "voluntary_ctxt_switches:") status >> sleeps;
    }
    return sleeps;
}

}  // namespace

bool shut_down_stream(const Descriptor& stream) { return ::shutdown(stream.get(), SHUT_RDWR) == 0; }

bool MigrationStream::has_stalled() {
    const auto now = std::chrono::steady_clock::now();
    const std::optional<BlockedWrite> write = blocked_write(pid_);
    const std::uint64_t sleeps = write ? sleeps_of(write->thread) : 0;
    if (std::exchange(sleeps_, sleeps) != sleeps) changed_ = now;
    if (sleeps == 0 || now - changed_ < stream_stall_time) return false;
    changed_ = now;
    return true;
}

bool MigrationStream::shut_down() const {
    const std::optional<BlockedWrite> write = blocked_write(pid_);
    if (!write) return false;
    const Descriptor stream = files::copy_descriptor(pid_, write->descriptor);
    // The thread also flushes disks, but QEMU's sockets to a storage never block.
    const bool blocks = (::fcntl(stream.get(), F_GETFL) & O_NONBLOCK) == 0;
    // QEMU may have closed the stream and reused its number before the copy.
    return blocks && descriptor_being_written(write->thread) == write->descriptor &&
           shut_down_stream(stream);
}

}  // namespace inquest::qemu
