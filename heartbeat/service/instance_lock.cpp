#include "heartbeat/service/instance_lock.hpp"

#include "heartbeat/service/failure.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstdlib>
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
    return length > 0 ? fmt::format(" (pid {})", std::atoi(text)) : "";
}

}  // namespace

InstanceLock::InstanceLock(const std::filesystem::path& file, std::string_view program) {
    std::error_code error;
    std::filesystem::create_directories(file.parent_path(), error);
    fd_ = Descriptor(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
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
}

}  // namespace inquest::service
