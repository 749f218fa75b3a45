// When to resolve the datagram address of a peer. Pure.
//
// The address is a LID or MAC and a queue pair number, and each may change when the peer restarts.
// An unchanged number proves nothing: mlx4 counts them up from the same start at each boot.
#pragma once

#include "heartbeat/base/time.hpp"

namespace inquest::rdma {

class Acquaintance {
 public:
    /// An answer that has not come by then will not come.
    static constexpr Duration patience = std::chrono::seconds(2);
    /// Between two questions, and of silence before one.
    static constexpr Duration pause = std::chrono::seconds(1);

    bool should_ask(Instant now) const {
        if (asks_ || now < asked_ + pause) return false;
        return is_in_doubt_ || now - heard_ >= pause;
    }
    bool should_give_up(Instant now) const { return asks_ && now - asked_ >= patience; }

    void asked(Instant now) {
        asks_ = true;
        asked_ = now;
        is_in_doubt_ = false;
    }
    void answered() { asks_ = false; }
    /// The question is repeated even if the peer is heard, which proves only the other direction.
    /// The old address stays in use meanwhile.
    void not_answered() {
        asks_ = false;
        doubt();
    }
    /// A peer that returns after a silence may have rebooted.
    void heard(Instant now) {
        if (heard_ != Instant{} && now - heard_ >= pause) doubt();
        heard_ = now;
    }
    /// The address may have changed.
    void doubt() { is_in_doubt_ = true; }

 private:
    bool asks_ = false;
    bool is_in_doubt_ = true;
    Instant asked_{};
    Instant heard_{};
};

}  // namespace inquest::rdma
