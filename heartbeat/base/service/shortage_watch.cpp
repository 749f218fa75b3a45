#include "heartbeat/base/service/shortage_watch.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/base/shortage.hpp"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fcntl.h>
#include <new>
#include <poll.h>
#include <sys/eventfd.h>
#include <system_error>
#include <thread>
#include <unistd.h>

namespace inquest::service {
namespace {

thread_local int no_waiting_depth = 0;

bool lacks_descriptors() {
    std::array<Descriptor, free_descriptors_min> taken;
    for (Descriptor& one : taken) {
        one = Descriptor(taken[0].is_open() ? ::fcntl(taken[0].get(), F_DUPFD_CLOEXEC, 0)
                                            : ::eventfd(0, EFD_CLOEXEC));
        if (!one.is_open()) return note_shortage(errno);
    }
    return false;
}

Error last_shortage() {
    return Error{fmt::format("{} is out of resources ({})", program_invocation_short_name,
                             std::generic_category().message(Shortages::last_error))};
}

}  // namespace

std::optional<Error> current_shortage() {
    return lacks_descriptors() ? std::optional(last_shortage()) : std::nullopt;
}

ShortageWatch::ShortageWatch() : count_before_(Shortages::count) { lacks_descriptors(); }

std::optional<Error> ShortageWatch::error() const {
    return has_noted() ? last_shortage() : current_shortage();
}

bool ShortageWatch::has_noted() const { return Shortages::count != count_before_; }

NoWaiting::NoWaiting() { ++no_waiting_depth; }
NoWaiting::~NoWaiting() { --no_waiting_depth; }

void await_resources() {
    if (no_waiting_depth > 0) throw Failure(last_shortage().message);
    do {
        std::this_thread::sleep_for(std::chrono::milliseconds(250));
    } while (lacks_descriptors());
}

void abort_without_memory() {
    std::set_new_handler([] {
        if (pollfd log{STDERR_FILENO, POLLOUT, 0}; ::poll(&log, 1, 0) == 1)
            std::fprintf(stderr, "%s: out of memory\n", program_invocation_short_name);
        std::abort();
    });
}

}  // namespace inquest::service
