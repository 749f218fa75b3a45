// The reliable connections of a path: those over which this node reads the peers' pulses and last
// log lines, and those over which the peers read its own.
#pragma once

#include "heartbeat/base/result.hpp"
#include "heartbeat/paths/endpoint.hpp"
#include "rdma/card_line.hpp"
#include "rdma/conversation.hpp"
#include "rdma/hello.hpp"
#include "rdma/peer_list.hpp"
#include "rdma/pulse_reader.hpp"
#include "rdma/window.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

namespace inquest::rdma {

class PulseExchange {
 public:
    /// `source`: this node's address without a port. `line` and `events` outlive this.
    PulseExchange(CardLine& line, rdma_event_channel* events, const paths::Endpoint& source,
                  const Hello& hello)
        : line_(line), events_(events), source_(source), hello_(hello) {}

    /// Errors: of the card.
    [[nodiscard]] Result<void> open(ibv_context* card);
    /// Readable when a read has completed.
    int fd() const { return bell_->fd; }
    void update_from(const CardPeers& wanted);

    /// Lets a peer read this node's memory.
    void accept(MemberId reader, End request);
    /// Ignores an event that is about none of its connections.
    void take(const News& news, Instant now);

    /// Begins the connections and reads that are due.
    void begin_reads(Instant now);
    /// Passes on what the card has read. Error: EIO, and the completion queue is of no use any
    /// more.
    [[nodiscard]] Result<void> finish_reads(Instant now, bool is_readable);

 private:
    struct Read {
        std::uint64_t number = 0;  ///< 0: none is waited for
        Instant begun{};
    };
    struct Peer {
        CardPeer peer;
        PulseReader reader{};
        std::array<std::unique_ptr<Window>, connections> windows{};
        std::array<Read, connections> reads{};
        bool wants_box = false;

        void lose(std::size_t connection);
    };
    struct Exhibited {
        MemberId to;
        std::unique_ptr<Exhibit> what;
    };

    bool open_window(Peer& peer, std::size_t connection);
    bool read(Peer& peer, std::size_t connection);
    void take_window_event(Peer& peer, std::size_t connection, const News& news, Instant now);
    void finish(const ibv_wc& done, Instant now);
    void report_closed(MemberId peer, Instant now);
    void report_pulse(MemberId peer, std::span<const std::byte> seen, Instant begun, Instant now);
    void report_box(Peer& peer, std::span<const std::byte> seen);

    CardLine& line_;
    rdma_event_channel* events_;
    paths::Endpoint source_;
    Hello hello_;
    std::uint64_t read_number_ = 0;
    // The queue pairs go before their completion queue, and that before its channel.
    Completions bell_;
    Completed completed_;
    std::vector<Exhibited> exhibits_;
    PeerList<Peer> peers_;
};

}  // namespace inquest::rdma
