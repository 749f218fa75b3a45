// Keeps a witness up while its machine shuts down and guests still need its vote. On a host the
// guard does that.
#pragma once

#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/membership/membership.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cstdint>
#include <functional>
#include <future>

namespace inquest::daemon {

class WitnessStay {
 public:
    /// Calls `leave` once the daemon may stop, and at once on a node that is no witness.
    WitnessStay(boost::asio::io_context& io, Membership& membership, Journal& journal,
                std::function<void()> leave);

 private:
    enum class Stop : std::uint8_t { daemon, power_off, reboot };

    static Stop ask_systemd();
    bool stays();
    void check_soon();

    Membership& membership_;
    Journal& journal_;
    std::function<void()> leave_;
    boost::asio::steady_timer timer_;
    std::future<Stop> answer_;  ///< valid until it is read
    Stop stop_ = Stop::daemon;
    Instant began_{};
};

}  // namespace inquest::daemon
