// One daemon of a kind a node: the second one is turned away before it touches anything.
#pragma once

#include "heartbeat/base/descriptor.hpp"

#include <cstddef>
#include <filesystem>
#include <memory>
#include <string_view>

namespace inquest::service {

/// The pid is padded to this size, which every user can see. Releases before 0.4 left a shorter
/// file behind after an orderly exit too.
inline constexpr std::size_t held_lock_bytes = 16;

class InstanceLock {
 public:
    /// Holds `file` until the process ends, however it ends (flock(2)), and writes its pid there.
    /// Throws Failure where another `program` holds it, or the file cannot be made.
    InstanceLock(const std::filesystem::path& file, std::string_view program);
    /// An orderly exit empties the file, so a pid without a process shows a death.
    ~InstanceLock();
    InstanceLock(const InstanceLock&) = delete;
    InstanceLock& operator=(const InstanceLock&) = delete;

    /// For a program that SIGTERM and SIGINT end at once: they count as an orderly exit.
    void empty_on_stop_signals() const;

 private:
    Descriptor fd_;
};

/// For a program that may run twice or unprivileged, and only wants its death to show. Null: the
/// lock is not available.
std::unique_ptr<InstanceLock> try_instance_lock(const std::filesystem::path& file);

}  // namespace inquest::service
