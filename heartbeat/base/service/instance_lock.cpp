#include "heartbeat/base/service/instance_lock.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/base/service/failure.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <exception>
#include <fcntl.h>
#include <string>
#include <sys/file.h>
#include <unistd.h>

namespace inquest::service {
namespace {

std::string holder(int fd) {
    char text[32] = {};
    const ssize_t length = ::pread(fd, text, sizeof text - 1, 0);
    return length > 0 ? fmt::format(" (pid {})", leading_number<int>(text).value_or(0)) : "";
}

volatile std::sig_atomic_t lock_of_stop_signals = -1;

void empty_lock_and_stop(int signal) {
    static_cast<void>(!::ftruncate(lock_of_stop_signals, 0));
    std::signal(signal, SIG_DFL);
    std::raise(signal);
}

}  // namespace

InstanceLock::InstanceLock(const std::filesystem::path& file, std::string_view program) {
    std::error_code error;
    std::filesystem::create_directories(file.parent_path(), error);
    fd_ = Descriptor(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
    if (!fd_.is_open()) {
        throw Failure(fmt::format("{}: {}: make the directory writable for {}", file.string(),
                                  std::strerror(errno), program));
    }
    if (::flock(fd_.get(), LOCK_EX | LOCK_NB) != 0) {
        throw Failure(fmt::format("{}: another {} runs on this node{}: stop it first",
                                  file.string(), program, holder(fd_.get())));
    }
    const std::string pid = fmt::format("{:<{}}", ::getpid(), held_lock_bytes);
    if (::ftruncate(fd_.get(), 0) != 0 || ::pwrite(fd_.get(), pid.data(), pid.size(), 0) < 0)
        return;
}

InstanceLock::~InstanceLock() {
    if (std::uncaught_exceptions() == 0) static_cast<void>(!::ftruncate(fd_.get(), 0));
    if (lock_of_stop_signals == fd_.get()) lock_of_stop_signals = -1;
}

void InstanceLock::empty_on_stop_signals() const {
    lock_of_stop_signals = fd_.get();
    std::signal(SIGTERM, empty_lock_and_stop);
    std::signal(SIGINT, empty_lock_and_stop);
}

std::unique_ptr<InstanceLock> try_instance_lock(const std::filesystem::path& file) {
    try {
        return std::make_unique<InstanceLock>(file, "");
    } catch (const Failure&) {
        return nullptr;
    }
}

}  // namespace inquest::service
