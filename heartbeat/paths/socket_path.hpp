// A path of this node over a network: one socket that sends a beat to all peers in one system call
// and hands over what arrived, with the instant at which it did. It speaks UDP from one address,
// or bare frames on one link (frames.hpp).
//
// It decides nothing about datagrams. Whoever may speak is known by the MAC alone (heartbeat/wire);
// the source of a datagram proves nothing, is not checked here, and is good for counting only.
//
// Sources: ip(7), ipv6(7), udp(7), socket(7), sendmmsg(2), recvmmsg(2).
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/result.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/arrival.hpp"
#include "heartbeat/paths/endpoint.hpp"
#include "heartbeat/paths/error_counts.hpp"
#include "heartbeat/paths/frames.hpp"
#include "heartbeat/paths/local_interface.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

namespace inquest::paths {

/// No beat is longer, even in a frame. Of longer datagrams only full-size probes are passed on.
inline constexpr std::size_t datagram_max_bytes = 1440;
inline constexpr std::size_t receive_batch = 64;
inline constexpr std::size_t drain_limit = 4096;
inline constexpr std::size_t receive_buffer_wanted_bytes = 4 * 1024 * 1024;

struct SocketOptions {
    std::string interface;  ///< empty: the one that carries the address when the socket is opened
    std::string address;    ///< of this node on this path; empty: frames on that interface
    std::uint16_t port = port_default;
    std::uint8_t path = 0;   ///< of frames: as all members count it
    VlanId vlan = untagged;  ///< of frames

    friend bool operator==(const SocketOptions&, const SocketOptions&) = default;
};

/// Everything since the path was made; opening the socket anew does not reset it.
struct SocketCounters {
    std::uint64_t sent = 0;          ///< datagrams that the kernel took
    std::uint64_t lost_full = 0;     ///< datagrams not sent, because a queue was full
    std::uint64_t lost_closed = 0;   ///< datagrams not sent, because the socket was not open
    std::uint64_t received = 0;      ///< datagrams read, refused ones included
    std::uint64_t oversized = 0;     ///< datagrams refused, because they are too long
    std::uint64_t unstamped = 0;     ///< datagrams without the kernel's stamp
    std::uint64_t kernel_drops = 0;  ///< datagrams that the kernel dropped at this socket
    ErrorCounts send_errors;         ///< each is one datagram lost, full queues not included
    ErrorCounts receive_errors;
};

/// What one drain did.
struct Drained {
    std::size_t datagrams = 0;
    bool complete = true;  ///< the socket is empty now; false: the limit came first, or an error
    std::uint64_t kernel_drops = 0;  ///< since the drain before
};

class SocketPath {
 public:
    explicit SocketPath(SocketOptions options);
    SocketPath(SocketPath&&) noexcept;
    SocketPath& operator=(SocketPath&&) noexcept;
    ~SocketPath();

    /// Makes the socket; a former one is closed first, so this also picks up an interface that came
    /// back. Errors: EINVAL (address), ENODEV (no such interface), EADDRNOTAVAIL (address not here,
    /// or not usable yet), EADDRINUSE, and whatever socket(2) says; `complaint` has the words.
    /// Frames are opened on another thread: EINPROGRESS, and `opened` says what came of it.
    /// A UDP socket is bound to `interface`, if that has a name. It never waits.
    [[nodiscard]] Result<void> open_on(const LocalInterface& interface, Instant now);
    /// Asks the kernel for the interface first, and so waits while a driver holds the RTNL lock.
    [[nodiscard]] Result<void> open(Instant now);
    bool is_opening() const { return opening_.valid(); }
    /// Pre: it is opening. EINPROGRESS: it still is.
    [[nodiscard]] Result<void> opened(Instant now);
    /// Waits for that: at a start, while nobody waits for beats yet.
    void await_opening() const;
    void close();
    /// Another place for the path: closed, until it is opened there. The counters go on.
    void move(SocketOptions options);
    bool is_open() const { return socket_.is_open(); }

    /// Readable when something has arrived; for the event loop. -1 while closed; `open` changes it.
    int fd() const { return socket_.get(); }

    /// The same bytes to each of `to`, as one batch. Never waits, never tries again: what the
    /// kernel does not take is a lost datagram, and counted. Pre: to.size() <= members_max.
    void send(std::span<const std::byte> datagram, std::span<const Endpoint> to);
    void send(std::span<const std::byte> datagram, const Endpoint& to) {
        send(datagram, std::span(&to, 1));
    }

    /// Calls sink(std::span<const std::byte>, const Endpoint& from, Instant arrived) for every
    /// datagram that waits, until none is left or `limit` were read; both arguments live until sink
    /// returns. Sink may send, but not open or close. `clocks` are read by the caller just before.
    template <typename Sink>
    Drained drain(const Clocks& clocks, Sink&& sink, std::size_t limit = drain_limit);

    const SocketCounters& counters() const { return counters_; }
    const SocketOptions& options() const { return options_; }
    const std::string& interface() const { return interface_.name; }  ///< empty before open
    bool is_routed() const { return interface_.is_routed; }
    std::size_t receive_buffer_bytes() const { return receive_buffer_bytes_; }  ///< as read back

 private:
    struct Buffers;
    enum class Queue : std::uint8_t { empty, perhaps_more };
    struct Batch {
        std::size_t datagrams = 0;
        Queue queue = Queue::empty;
    };
    struct Datagram {
        std::span<const std::byte> bytes;
        const Endpoint& from;
        Instant arrived;
        bool is_for_us;
    };

    void begin(Descriptor socket, Instant now);
    Batch receive(std::size_t datagrams_max);
    Datagram received(std::size_t place, const Clocks& clocks);
    std::uint64_t new_kernel_drops();

    SocketOptions options_;
    LocalInterface interface_;
    std::optional<FrameHeader> frames_;  ///< nothing: it speaks UDP
    std::future<Result<FrameSocket>> opening_;
    Descriptor socket_;
    Instant emptied_{};
    std::size_t receive_buffer_bytes_ = 0;
    std::uint32_t kernel_drops_seen_ = 0;
    SocketCounters counters_;
    std::unique_ptr<Buffers> buffers_;
};

/// One sentence for a person about a failed `open`: what, why, what to do.
std::string complaint(const SocketOptions& options, std::error_code error);

template <typename Sink>
Drained SocketPath::drain(const Clocks& clocks, Sink&& sink, std::size_t limit) {
    Drained drained;
    if (!is_open()) return drained;
    drained.complete = false;
    while (!drained.complete && drained.datagrams < limit) {
        const Batch batch = receive(std::min(receive_batch, limit - drained.datagrams));
        for (std::size_t i = 0; i < batch.datagrams; ++i) {
            const Datagram datagram = received(i, clocks);
            if (datagram.is_for_us) sink(datagram.bytes, datagram.from, datagram.arrived);
        }
        drained.datagrams += batch.datagrams;
        if (batch.queue == Queue::empty)
            drained.complete = true;
        else if (batch.datagrams == 0)
            break;  // an error that does not go away
    }
    if (drained.complete) emptied_ = clocks.now;
    drained.kernel_drops = new_kernel_drops();
    return drained;
}

}  // namespace inquest::paths
