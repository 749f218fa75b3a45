// Writes the ledger on the store's thread, and tracks the health of every member's state disk.
//
// A node whose disk is full, failing or hanging stops voting and broadcasts its disk's state. Each
// member reports a change as an event. The caller must call tick() once a second, and pass on every
// status message from a peer.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/time_histogram.hpp"
#include "heartbeat/bus/carrier.hpp"
#include "heartbeat/daemon/membership/ledger_port.hpp"
#include "heartbeat/daemon/membership/state_disks.hpp"
#include "heartbeat/store/ledger_writer.hpp"

#include <boost/asio/io_context.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace inquest::daemon {

class LedgerDisk {
 public:
    /// With a `write_error`, `database` is only a copy, and this node never votes.
    /// `on_recovered` is called when this node's disk takes writes again.
    LedgerDisk(boost::asio::io_context& io, LedgerPort& port, store::Database database,
               std::optional<Error> write_error, std::function<void()> on_recovered);

    /// Queues a write. The ledger is stepped when it is durable. False: the queue is full.
    [[nodiscard]] bool write(ledger::Persist persist);
    /// `of_run_record` is what the writes of the run record show of the same disk.
    void tick(DiskEvidence of_run_record);
    void update_own_state();
    void take_report(const bus::Message& message);
    void forget_removed_members() { peer_disks_.update_from(port_.state()); }

    /// This node's state disk, or a peer's as that peer has reported it.
    wire::StateDiskReport disk_of(MemberId member) const;
    /// For how long a write has been pending; zero if none is.
    Duration pending_for(Instant now) const {
        return written_ == asked_ ? Duration::zero() : now - pending_since_;
    }
    const TimeHistogram& write_times() const { return write_times_; }

 private:
    void take_answer(const store::Answer& answer);
    void broadcast_report();
    void report_change(MemberId member, wire::StateDisk before);

    LedgerPort& port_;
    std::function<void()> on_recovered_;
    store::Space space_ = store::Space::enough;
    std::optional<Error> ledger_error_;  ///< of a write that has not succeeded since
    DiskEvidence run_record_;
    OwnDisk own_disk_;
    PeerDisks peer_disks_;
    std::uint64_t asked_ = 0;    ///< the number of the last write that was queued
    std::uint64_t written_ = 0;  ///< and of the last that is durable
    Instant pending_since_{};    ///< the oldest pending write, or the disk's last answer
    TimeHistogram write_times_;
    store::LedgerWriter writer_;
};

}  // namespace inquest::daemon
