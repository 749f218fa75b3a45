// The store's own thread: it carries out each ledger::Persist, so that no disk ever delays a beat.
//
//     deciding thread --submit--> bounded queue --> one transaction --> answer, on this thread
//
// What waits is made durable together: a slow disk makes larger transactions, not a longer queue.
#pragma once

#include "heartbeat/base/threads/bell.hpp"
#include "heartbeat/base/threads/handover.hpp"
#include "heartbeat/ledger/event.hpp"
#include "heartbeat/store/database.hpp"

#include <atomic>
#include <chrono>
#include <functional>
#include <string>
#include <thread>
#include <variant>
#include <vector>

namespace inquest::store {

/// The reserve's word has changed; the first one is told at the start.
struct SpaceChanged {
    Space space = Space::enough;
};

/// A write failed. The writer repeats it each look_interval, and writes nothing else meanwhile.
struct Failed {
    std::string line;
};

/// The write that failed has succeeded.
struct Recovered {};

/// Persisted speaks for every number up to its own; numbers rise.
using Answer = std::variant<ledger::Persisted, SpaceChanged, Failed, Recovered>;

class LedgerWriter {
 public:
    struct Options {
        std::size_t queue_max = 1024;  ///< > 0
        std::size_t group_max = 64;    ///< transactions made durable as one, > 0
        /// Where nothing is written for so long, room on the disk is looked after all the same: a
        /// node that stands still for want of it writes nothing. Whole milliseconds, > 0.
        std::chrono::milliseconds look_interval{2000};
    };
    /// Runs on the writer's thread: it copies the answer and posts it, and does nothing else.
    using Sink = std::function<void(const Answer&)>;

    LedgerWriter(Database database, const Options& options, Sink sink);
    /// Makes durable and answers what is in the queue, closes the file and ends the thread. Takes
    /// as long as the disk does.
    ~LedgerWriter();
    LedgerWriter(const LedgerWriter&) = delete;
    LedgerWriter& operator=(const LedgerWriter&) = delete;

    /// By one thread, never waiting. False: the queue is full, so the disk has stood still for
    /// very long; the ledger cannot go on without this transaction.
    [[nodiscard]] bool submit(ledger::Persist persist);

 private:
    void run();
    void await_work();
    void work_off();
    bool take_group();
    [[nodiscard]] Result<void> write_group();
    void repeat_write();
    void tell_space();
    void fail(const std::error_code& error);

    Database database_;
    Options options_;
    Sink sink_;
    threads::Queue<ledger::Persist> queue_;
    std::vector<ledger::Persist> group_;  ///< taken from the queue, and not durable yet
    std::optional<Space> told_;
    bool failed_ = false;
    threads::Bell wake_;
    std::atomic<bool> ending_{false};
    std::thread thread_;  ///< last, so that it finds all others
};

}  // namespace inquest::store
