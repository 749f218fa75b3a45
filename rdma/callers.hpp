// Whom the card's thread waits for, and who of them has called.
#pragma once

#include "heartbeat/base/shortage.hpp"
#include "heartbeat/base/time.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <poll.h>

namespace inquest::rdma {

/// The deciding thread, the connection manager, what the card has received and read, the card.
enum class Caller : std::uint8_t { owner, manager, datagrams, reads, card };

class Callers {
 public:
    /// Their descriptors, in the order of Caller; -1: not there yet.
    using Descriptors = std::array<int, 5>;

    /// Until one calls, or for `most`, which is less than a second.
    void wait(const Descriptors& all, Duration most) {
        for (std::size_t i = 0; i < all.size(); ++i) waited_[i] = {all[i], POLLIN, 0};
        const timespec time{0, static_cast<long>(most.count())};
        paced(::ppoll(waited_.data(), waited_.size(), &time, nullptr));
    }

    /// Begins a round. Now and then all count as having called: a driver may forget to.
    void begin_round(Instant now) {
        constexpr Duration all_at_least_every = std::chrono::milliseconds(100);
        all_count_ = now - all_counted_ >= all_at_least_every;
        if (all_count_) all_counted_ = now;
    }

    /// To ask one who has not called costs a call of the kernel for nothing.
    bool has_called(Caller caller) const {
        return all_count_ || waited_[static_cast<std::size_t>(caller)].revents != 0;
    }

 private:
    std::array<pollfd, std::tuple_size_v<Descriptors>> waited_{};
    bool all_count_ = true;
    Instant all_counted_{};
};

}  // namespace inquest::rdma
