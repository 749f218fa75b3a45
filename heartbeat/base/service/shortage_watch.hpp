// Keeps a process that lacks descriptors or memory from believing what it has read meanwhile.
#pragma once

#include "heartbeat/base/error.hpp"

#include <cstdint>
#include <optional>

namespace inquest::service {

/// A process with fewer free descriptors is short of them: one job may need several at once.
inline constexpr int free_descriptors_min = 8;

/// Why this process is short of descriptors now, if it is.
std::optional<Error> current_shortage();

/// Begin one before an observation, and discard the observation if there is an error() after it.
/// It tests for free descriptors at both ends, which covers libraries, and learns of each
/// note_shortage() in between, from any thread.
class ShortageWatch {
 public:
    ShortageWatch();
    std::optional<Error> error() const;
    /// Like error(), without a new test.
    bool has_noted() const;

 private:
    std::uint64_t count_before_;
};

/// While one exists, await_resources() throws Failure on its thread. An event loop must not wait:
/// it may be the one that holds the descriptors.
class NoWaiting {
 public:
    NoWaiting();
    ~NoWaiting();
    NoWaiting(const NoWaiting&) = delete;
    NoWaiting& operator=(const NoWaiting&) = delete;
};

/// Sleeps briefly, and then until this process has descriptors.
void await_resources();

/// Repeats `observe` until it has run without a shortage. An event loop needs NoWaiting.
template <typename Observe>
auto without_shortage(const Observe& observe) {
    for (;; await_resources()) {
        const ShortageWatch watch;
        if (watch.has_noted()) continue;
        auto result = observe();
        if (!watch.error()) return result;
    }
}

/// From now on a failed allocation logs a line and aborts. Streams would swallow std::bad_alloc,
/// and report the end of their file.
void abort_without_memory();

}  // namespace inquest::service
