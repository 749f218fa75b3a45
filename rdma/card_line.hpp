// Between the deciding thread and the thread of one RDMA path. No lock: neither ever waits for the
// other, whatever the card, its driver or its firmware does.
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/threads/bell.hpp"
#include "heartbeat/base/threads/handover.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/paths/endpoint.hpp"
#include "heartbeat/wire/beats/pulse.hpp"
#include "heartbeat/wire/bytes/digest.hpp"
#include "rdma/parts.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>

namespace inquest::rdma {

struct CardOptions {
    wire::ClusterTag cluster;
    MemberId self;
    std::string address;  ///< of this node, on a link of the card
    std::uint16_t port = 0;

    friend bool operator==(const CardOptions&, const CardOptions&) = default;
};

struct CardPeer {
    MemberId id;
    paths::Endpoint at;

    friend bool operator==(const CardPeer&, const CardPeer&) = default;
};
using CardPeers = FixedVector<CardPeer, members_max>;

/// What may change while it runs.
struct CardPace {
    Duration patience{};     ///< what waited here for longer is not sent any more
    Duration pulse_every{};  ///< a peer's pulse is read so often
};

/// What keeps a card from being a path.
enum class CardTrouble : std::uint8_t {
    starting,  ///< not opened yet
    none,
    no_library,  ///< this program was built without RDMA
    no_device,   ///< libibverbs finds no card that it has a provider for
    no_driver,   ///< the kernel has no connection manager for it
    no_card,     ///< the address is on no link of an RDMA card
    port_down,
    no_subnet_manager,  ///< the link is up, and the port is not active
    card_lost,          ///< it reported a fatal error, or was taken away
    refused,            ///< by the kernel or the card: see `error`
};

struct CardDatagram {
    Instant when;   ///< it arrived, or was handed over
    MemberId peer;  ///< whom it goes to (nobody: all), or who it says it is from
    std::uint16_t length = 0;
    std::array<std::byte, joined_bytes_max> bytes{};
};

/// A peer's memory as it was read; it may be anything.
struct PulseRead {
    Instant begun;  ///< when the read was: what it found is no older
    Instant ended;
    MemberId peer;
    std::array<std::byte, wire::pulse_bytes> bytes{};
};

/// A peer's kernel has ended a connection: the process that had it is gone.
struct PeerClosed {
    MemberId peer;
    Instant when;
};

/// What others may read here, and nothing else is on its pages: the pulse, and the black box.
inline constexpr std::size_t shown_bytes = 16384;
struct alignas(4096) ShownMemory {
    std::array<std::byte, shown_bytes> bytes{};

    std::span<std::byte> box() { return std::span(bytes).subspan(wire::pulse_bytes); }
};

/// A peer's black box as it was read; it may be anything.
struct BoxRead {
    MemberId peer;
    std::array<std::byte, shown_bytes - wire::pulse_bytes> bytes{};
};

inline constexpr std::size_t card_queue_datagrams = 128;

/// Both threads hold it, so that neither has to outlive the other.
struct CardLine {
    CardLine(CardOptions where, threads::Bell its, threads::Bell back)
        : options(std::move(where)), bell(std::move(its)), bell_back(std::move(back)) {}

    const CardOptions options;
    const threads::Bell bell;       ///< there is something to send, or to end
    const threads::Bell bell_back;  ///< something came, was read or was closed

    ShownMemory shown;  ///< written by the deciding thread alone
    threads::NewestWins<CardPeers> peers;
    threads::Queue<CardDatagram> to_send{card_queue_datagrams};
    threads::Queue<CardDatagram> came{card_queue_datagrams};
    threads::Queue<PulseRead> read{card_queue_datagrams};
    threads::Queue<PeerClosed> closed{members_max};
    threads::Queue<MemberId> boxes_wanted{members_max};
    threads::Queue<BoxRead> boxes{4};
    threads::NewestWins<std::string> device;  ///< "mlx5_0 port 1"

    std::atomic<bool> ending{false};
    std::atomic<Duration::rep> patience{0};
    std::atomic<Duration::rep> pulse_every{0};

    std::atomic<CardTrouble> trouble{CardTrouble::starting};
    std::atomic<int> error{0};               ///< errno of that, where it has one
    std::atomic<Duration::rep> alive_at{0};  ///< when its thread last went round

    std::atomic<std::uint64_t> sent{0};
    std::atomic<std::uint64_t> received{0};
    std::atomic<std::uint64_t> pulses{0};      ///< read
    std::atomic<std::uint64_t> lost_unmet{0};  ///< not sent: the peer's place is not known yet
    std::atomic<std::uint64_t> lost_full{0};   ///< not sent: too much was waiting
    std::atomic<std::uint64_t> dropped{0};     ///< came, and nobody took it in time
    std::atomic<std::uint32_t> mtu_bytes{0};   ///< of one datagram; 0: not known yet
};

}  // namespace inquest::rdma
