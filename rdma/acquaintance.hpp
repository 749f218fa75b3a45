// When to ask a peer where its datagrams go. Pure.
//
// A queue pair has a number that changes with each run of its program, so an address that was
// learnt once may lead nowhere. A peer that asks has begun anew, and one that is silent may have.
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
        return !knows_ || has_started_over_ || now - heard_ >= pause;
    }
    /// Has nobody answered for too long?
    bool should_give_up(Instant now) const { return asks_ && now - asked_ >= patience; }

    void asked(Instant now) {
        asks_ = true;
        asked_ = now;
        has_started_over_ = false;
    }
    void answered() {
        asks_ = false;
        knows_ = true;
    }
    /// What was known before stays good for as long as the peer is heard.
    void not_answered() { asks_ = false; }
    void heard(Instant now) { heard_ = now; }
    void has_asked() { has_started_over_ = true; }

 private:
    bool asks_ = false;
    bool knows_ = false;
    bool has_started_over_ = false;
    Instant asked_{};
    Instant heard_{};
};

}  // namespace inquest::rdma
