// Why a write of an ended VM may still land.
#pragma once

#include "heartbeat/base/error.hpp"

#include <string>
#include <utility>

namespace inquest::domain {

struct PendingWrite {
    /// A check that fails proves nothing, so every error is such a reason.
    // NOLINTNEXTLINE(google-explicit-constructor)
    PendingWrite(Error error) : message(std::move(error.message)) {}

    std::string message;
    /// If that lasts, the storage hangs. The other reasons end by themselves, such as the mounts of
    /// a container during its backup.
    bool is_held_by_kernel = false;

    friend bool operator==(const PendingWrite&, const PendingWrite&) = default;
};

inline PendingWrite held_by_kernel(std::string message) {
    PendingWrite pending(Error{std::move(message)});
    pending.is_held_by_kernel = true;
    return pending;
}

inline PendingWrite kernel_has_writes(const std::string& target) {
    return held_by_kernel("the kernel still has writes for " + target);
}

}  // namespace inquest::domain
