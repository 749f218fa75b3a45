// An RDMA path of this node: beats as datagrams of its card, and the pulses of the others, read
// from their memory without asking their software.
//
// All that has to do with the card is done by a thread of its own (card_thread.hpp): whatever its
// driver does, nothing here waits. The way is that of a disk path (heartbeat/paths/disk.hpp).
#pragma once

#include "heartbeat/base/result.hpp"
#include "heartbeat/base/time.hpp"
#include "rdma/black_box.hpp"
#include "rdma/card_line.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace inquest::rdma {

/// Everything since the path was opened.
struct CardCounters {
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    std::uint64_t pulses = 0;      ///< read of others
    std::uint64_t lost_unmet = 0;  ///< not sent: where the peer's datagrams go is not known yet
    std::uint64_t lost_full = 0;   ///< not sent: too much was waiting
    std::uint64_t dropped = 0;     ///< came, and were not taken in time
};

/// Can the path testify?
struct CardState {
    CardTrouble trouble = CardTrouble::starting;
    bool stuck = false;  ///< the card or its driver has not answered for a while
    std::string reason;  ///< for a person; empty when all is good

    bool good() const { return trouble == CardTrouble::none && !stuck; }
};

/// The reason for a person, with its remedy; empty for `none`. `device`: "mlx5_0 port 1".
std::string trouble_text(CardTrouble trouble, int error, const std::string& address,
                         const std::string& device);

/// Lines that are told of a peer whose software stands still.
inline constexpr std::size_t final_log_max = 20;

using PulseBytes = std::span<const std::byte, wire::pulse_bytes>;

class CardPath {
 public:
    CardPath(CardOptions options, CardPace pace);
    CardPath(CardPath&&) noexcept;
    CardPath& operator=(CardPath&&) noexcept;
    /// Does not wait for a card that does not answer: the thread ends when that does.
    ~CardPath();

    /// Begins; a card that cannot be opened now is tried again. Errors: of the thread that does it.
    [[nodiscard]] Result<void> open();
    void close();
    bool is_open() const { return line_ != nullptr; }
    const CardOptions& options() const { return options_; }
    void update_from(CardPace pace);
    void set_peers(const CardPeers& peers);

    /// To all peers, or to one. What cannot be sent now is lost, and counted.
    /// Pre: at most joined_bytes_max bytes.
    void send(std::span<const std::byte> datagram, Instant now, MemberId to = no_member_id);

    /// What the others read here from now on: the pulse, and the last of all lines.
    void show(PulseBytes pulse);
    void record_log_line(std::string_view line);
    /// Has a peer's last lines read, as soon as its memory answers.
    void request_final_log(MemberId of);

    /// Until there is something new to drain, or for `most`. For those who have nothing else to do.
    void wait(Duration most) const;

    /// Calls sink(std::span<const std::byte>, Instant arrived) for each datagram that came.
    /// Result: false where some were dropped since the last time.
    template <typename Sink>
    bool drain(Sink&& sink);
    /// Calls sink(const PulseRead&) for each look at a peer's pulse.
    template <typename Sink>
    void drain_pulses(Sink&& sink);

    /// Calls sink(MemberId, Instant) for each peer whose kernel has ended a connection.
    template <typename Sink>
    void drain_closed(Sink&& sink);

    /// Calls sink(MemberId, std::vector<std::string>) for what was wanted so, oldest line first.
    template <typename Sink>
    void drain_final_log(Sink&& sink);

    CardState state(Instant now);
    CardCounters counters() const;
    /// "mlx5_0 port 1"; empty: not known yet.
    const std::string& device() const;
    /// Of one datagram; 0: not known yet.
    std::size_t mtu_bytes() const { return line_ == nullptr ? 0 : line_->mtu_bytes.load(); }

 private:
    CardOptions options_;
    CardPace pace_;
    CardPeers peers_;
    std::shared_ptr<CardLine> line_;
    mutable std::string device_;  ///< as the thread told it last
    std::uint64_t full_ = 0;
    std::uint64_t dropped_seen_ = 0;
};

template <typename Sink>
bool CardPath::drain(Sink&& sink) {
    if (line_ == nullptr) return true;
    // No more than what fits at once: the card goes on meanwhile.
    for (std::size_t i = 0; i < card_queue_datagrams; ++i) {
        const CardDatagram* const datagram = line_->came.first();
        if (datagram == nullptr) break;
        sink(std::span(datagram->bytes).first(datagram->length), datagram->when);
        line_->came.drop();
    }
    const std::uint64_t dropped = line_->dropped;
    const bool complete = dropped == dropped_seen_;
    dropped_seen_ = dropped;
    return complete;
}

template <typename Sink>
void CardPath::drain_pulses(Sink&& sink) {
    if (line_ == nullptr) return;
    for (std::size_t i = 0; i < card_queue_datagrams; ++i) {
        const PulseRead* const read = line_->read.first();
        if (read == nullptr) break;
        sink(*read);
        line_->read.drop();
    }
}

template <typename Sink>
void CardPath::drain_closed(Sink&& sink) {
    if (line_ == nullptr) return;
    while (const PeerClosed* const closed = line_->closed.first()) {
        sink(closed->peer, closed->when);
        line_->closed.drop();
    }
}

template <typename Sink>
void CardPath::drain_final_log(Sink&& sink) {
    if (line_ == nullptr) return;
    while (const BoxRead* const read = line_->boxes.first()) {
        sink(read->peer, read_box(read->bytes, final_log_max));
        line_->boxes.drop();
    }
}

}  // namespace inquest::rdma
