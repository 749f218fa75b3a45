// The card of one path, as its thread uses it: opens it, gives each part its turn, and closes it
// after a fault. Any call may block.
#pragma once

#include "heartbeat/base/time.hpp"
#include "rdma/beat_exchange.hpp"
#include "rdma/callers.hpp"
#include "rdma/card_line.hpp"
#include "rdma/conversation.hpp"
#include "rdma/port_monitor.hpp"
#include "rdma/pulse_exchange.hpp"

#include <memory>
#include <optional>

namespace inquest::rdma {

class Card {
 public:
    /// `line` outlives this.
    explicit Card(CardLine& line) : line_(line) {}

    /// Does all that is due, and opens the card first if it is closed.
    void step(Instant now);
    /// Until there is work, for at most 100 ms.
    void wait();

 private:
    /// All that exists only while the card is open. Each member needs those before it.
    struct Opened {
        Events events;
        End for_datagrams;
        End for_reads;
        std::unique_ptr<PortMonitor> port;
        std::unique_ptr<BeatExchange> beats;
        std::unique_ptr<PulseExchange> pulses;
    };

    std::optional<CardFault> open(Instant now);
    std::optional<CardFault> open_exchanges(Instant now);
    End bind(rdma_port_space space) const;
    void close(const CardFault& fault, Instant now);
    void report(const CardFault& fault);
    std::optional<CardFault> serve(Instant now);
    void follow_peers();
    void take_request(const News& news);

    CardLine& line_;
    CardPeers wanted_;
    Instant not_before_{};
    bool is_closing_ = false;  ///< `opened_` has failed, and rests until `not_before_`
    Callers callers_;
    std::unique_ptr<Opened> opened_;
};

}  // namespace inquest::rdma
