// Wakes a thread that waits for descriptors: one thread rings, the other one waits for fd() as
// well.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/result.hpp"
#include "heartbeat/base/shortage.hpp"

#include <cerrno>
#include <chrono>
#include <poll.h>
#include <sys/eventfd.h>

namespace inquest::threads {

class Bell {
 public:
    /// Not open where no descriptor is left; errno says so.
    Bell() : fd_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {}
    /// Errors: no descriptor is left.
    [[nodiscard]] static Result<Bell> make() {
        Bell bell;
        if (!bell.is_open()) return failed(errno);
        return bell;
    }

    bool is_open() const { return fd_.is_open(); }
    int fd() const { return fd_.get(); }
    void ring() const { ::eventfd_write(fd_.get(), 1); }
    /// Was it rung since the last look?
    bool was_rung() const {
        eventfd_t rings = 0;
        return ::eventfd_read(fd_.get(), &rings) == 0;
    }
    /// The same, after waiting for a ring for at most `most`.
    bool wait(std::chrono::milliseconds most) const {
        pollfd ready{.fd = fd_.get(), .events = POLLIN};
        paced(::poll(&ready, 1, static_cast<int>(most.count())));
        return was_rung();
    }

 private:
    Descriptor fd_;
};

}  // namespace inquest::threads
