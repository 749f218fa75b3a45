#include "heartbeat/watchdog/feeder.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/shortage.hpp"
#include "heartbeat/base/threads/apart.hpp"
#include "heartbeat/base/threads/bell.hpp"
#include "heartbeat/watchdog/device.hpp"

#include <atomic>
#include <cerrno>
#include <fcntl.h>
#include <poll.h>
#include <thread>

namespace inquest::watchdog {

struct Feeder::Shared {
    Shared(Descriptor opened, threads::Bell made)
        : device(std::move(opened)), bell(std::move(made)) {}

    void serve() {
        for (;;) {
            pollfd rung{bell.fd(), POLLIN, 0};
            paced(::poll(&rung, 1, -1));
            if (!bell.was_rung()) continue;
            if (ended) return;
            error = feed_watchdog(device.get()) ? 0 : errno;
            busy = false;
        }
    }

    Descriptor device;
    threads::Bell bell;
    std::atomic<bool> busy{false};
    std::atomic<bool> ended{false};
    std::atomic<int> error{0};
};

Result<Feeder> Feeder::start(int fd) {
    Descriptor device(::fcntl(fd, F_DUPFD_CLOEXEC, 0));
    if (!device.is_open()) return failed(errno);
    auto bell = threads::Bell::make();
    if (!bell) return tl::unexpected(bell.error());
    auto shared = std::make_shared<Shared>(std::move(device), std::move(*bell));
    const auto started = threads::start_apart("watchdog", [shared] { shared->serve(); });
    if (!started) return tl::unexpected(started.error());
    return Feeder(std::move(shared));
}

Feeder::~Feeder() {
    if (!shared_) return;
    shared_->ended = true;
    shared_->bell.ring();
}

int Feeder::feed() {
    if (shared_->busy.exchange(true)) return EBUSY;
    const int previous = shared_->error;
    shared_->bell.ring();
    return previous;
}

bool Feeder::settle(Duration limit) const {
    const Instant end = boot_now() + limit;
    while (shared_->busy && boot_now() < end)
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    return !shared_->busy;
}

}  // namespace inquest::watchdog
