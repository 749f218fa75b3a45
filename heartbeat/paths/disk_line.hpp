// Between the deciding thread and the thread of one disk path: what is to be written, what was
// read, and how the disk does. No lock: neither ever waits for the other, whatever the disk does.
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/threads/bell.hpp"
#include "heartbeat/base/threads/handover.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/wire/beats/beat_codec.hpp"
#include "heartbeat/wire/beats/disk_slot.hpp"
#include "heartbeat/wire/beats/poison_pill.hpp"

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

namespace inquest::paths {

/// Where a path's disk is, and which slot of it is this node's.
struct DiskOptions {
    std::string device;   ///< a block device, or a plain file
    std::string cluster;  ///< its name, as the disk's header has to have it
    MemberId owner;
    std::uint16_t slot = 0;  ///< 1..disk_slots

    friend bool operator==(const DiskOptions&, const DiskOptions&) = default;
};

/// What may change while it runs.
struct DiskPace {
    Duration interval{};      ///< it writes and reads about so often, > 0
    Duration patience{};      ///< an input or output that takes longer makes the path blind
    std::uint16_t slots = 0;  ///< it reads slots 1..slots
};

/// What keeps a disk from being a path. In the order of the way to it.
enum class DiskTrouble : std::uint8_t {
    starting,  ///< not read yet
    none,
    cannot_open,
    no_disk,  ///< neither a block device nor a file
    too_small,
    no_direct,   ///< takes no input and output past the page cache
    not_set_up,  ///< where the header should be, all is 0
    foreign,     ///< something else
    version,
    damaged,  ///< of the header
    other_cluster,
    cannot_read,
    cannot_write,
    slot_taken,  ///< somebody else writes this node's slot
};

enum class DiskTask : std::uint8_t { nothing, opening, reading, writing };

struct DiskDatagram {
    Instant arrived;
    std::uint16_t slot = 0;
    std::uint16_t length = 0;
    std::array<std::byte, wire::datagram_bytes_max> bytes{};
};

inline constexpr std::size_t disk_queue_datagrams = 128;

/// What is to stand in the block in which the member of this slot is told something.
struct DiskSaying {
    std::uint16_t slot = 0;
    std::array<std::byte, wire::poison_pill_bytes> word{};

    friend bool operator==(const DiskSaying&, const DiskSaying&) = default;
};
using DiskSayings = FixedVector<DiskSaying, members_max>;

/// Both threads hold it, so that neither has to outlive the other.
struct DiskLine {
    DiskLine(DiskOptions where, threads::Bell its)
        : options(std::move(where)), bell(std::move(its)) {}

    const DiskOptions options;
    const threads::Bell bell;  ///< there is something to write, or to end

    threads::NewestWins<wire::DiskSlotWriter> to_write;
    threads::NewestWins<DiskSayings> to_tell;
    threads::Queue<DiskDatagram> was_read{disk_queue_datagrams};
    threads::NewestWins<std::string> stranger;  ///< the cluster that the disk belongs to

    std::atomic<bool> ending{false};
    std::atomic<Duration::rep> interval{0};
    std::atomic<Duration::rep> patience{0};
    std::atomic<std::uint16_t> slots{0};

    std::atomic<DiskTrouble> trouble{DiskTrouble::starting};
    std::atomic<int> error{0};  ///< errno of that, where it has one
    std::atomic<DiskTask> task{DiskTask::nothing};
    std::atomic<Duration::rep> task_since{0};

    std::atomic<std::uint64_t> reads{0};
    std::atomic<std::uint64_t> writes{0};
    std::atomic<std::uint64_t> torn{0};
    std::atomic<std::uint64_t> refused{0};
    std::atomic<std::uint64_t> dropped{0};
    std::atomic<Duration::rep> read_took{0};
    std::atomic<Duration::rep> write_took{0};
};

}  // namespace inquest::paths
