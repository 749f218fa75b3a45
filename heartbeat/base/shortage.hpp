// A call that fails for lack of descriptors or memory says nothing about what it asked for.
#pragma once

#include <atomic>
#include <cerrno>
#include <cstdint>
#include <unistd.h>

namespace inquest {

constexpr bool is_shortage(int error) {
    return error == EMFILE || error == ENFILE || error == ENOMEM || error == ENOBUFS;
}

/// Of the whole process. service::ShortageWatch reads it.
struct Shortages {
    static inline std::atomic<std::uint64_t> count = 0;
    static inline std::atomic<int> last_error = 0;

    static void add(int error) {
        last_error = error;
        ++count;
    }
};

/// Call it with the errno of a failure that a caller may take for "absent". True for a shortage.
inline bool note_shortage(int error) {
    if (is_shortage(error)) Shortages::add(error);
    return is_shortage(error);
}

/// Passes on the result of poll() or accept(). It sleeps after a failure that would repeat at once,
/// so that the loop around the call does not spin.
inline int paced(int result) {
    constexpr useconds_t pause_us = 10'000;
    if (result < 0 && errno != EINTR && errno != EAGAIN) ::usleep(pause_us);
    return result;
}

}  // namespace inquest
