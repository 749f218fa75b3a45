// An advisory lock on a file, taken without waiting.
#pragma once

#include "heartbeat/base/descriptor.hpp"

#include <fcntl.h>
#include <filesystem>
#include <sys/file.h>

namespace inquest::files {

/// The lock lasts as long as the descriptor. A closed one: the file is missing, or another process
/// has the lock.
inline Descriptor try_lock(const std::filesystem::path& file) {
    Descriptor fd(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
    if (fd.is_open() && ::flock(fd.get(), LOCK_EX | LOCK_NB) != 0) fd.close();
    return fd;
}

}  // namespace inquest::files
