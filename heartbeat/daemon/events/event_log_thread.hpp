// The thread that writes the event log and this run's record, so that no disk delays a heartbeat.
//
//     event loop ──> bounded queue ──> EventLog, on this thread ──> Sink ──> event loop
//
// Events are written in batches. A hanging disk blocks only this thread and the process's exit.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/base/threads/bell.hpp"
#include "heartbeat/base/threads/handover.hpp"
#include "heartbeat/daemon/events/event_log.hpp"
#include "heartbeat/daemon/events/history_replica.hpp"
#include "heartbeat/daemon/events/logged_event.hpp"
#include "heartbeat/daemon/events/run_file.hpp"
#include "heartbeat/daemon/host/journal.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <thread>
#include <variant>

namespace inquest::daemon {

/// Identifies a reader; each answer carries it back.
using Reader = std::uint64_t;

/// A reader wants events: from the beginning (all, or since an instant), or from a bookmark on.
struct Question {
    Reader reader = 0;
    std::optional<Wall> since;
    std::optional<Bookmark> rest;
};

struct Answer {
    Reader reader = 0;
    Page page;
};

/// A line for the log.
struct Remark {
    Level level = Level::warning;
    std::string text;
};

using EventLogOutput = std::variant<Answer, Remark, EventLog::Health, HistoryMessage>;

class EventLogThread {
 public:
    /// Runs on the event log's thread. It must only post its argument to the event loop.
    using Sink = std::function<void(EventLogOutput)>;

    EventLogThread(std::string node, std::filesystem::path state, std::filesystem::path run,
                   reboot_reason::RunRecord record, Sink sink);
    /// Writes what is left, closes the file and ends the thread. Takes as long as the disk does.
    ~EventLogThread();
    EventLogThread(const EventLogThread&) = delete;
    EventLogThread& operator=(const EventLogThread&) = delete;

    // These are called by the event loop, and never block.

    /// If the queue is full, the event is counted and reported as lost.
    void note(LoggedEvent event);
    /// Rounds have a queue of their own. If it is full, later rounds make up for this one.
    void share(HistoryRound round);
    /// False: the queue is full.
    [[nodiscard]] bool ask(const Question& question);
    /// `signal` has stopped the process. The run record shows a clean exit once the thread has
    /// ended.
    void leave(int signal);
    /// The run record is written every alive_interval, which tests the disk on a quiet day too.
    /// Returns why its last write failed.
    std::optional<Error> record_error() const;
    /// True while that write is due and has not returned.
    bool is_record_overdue() const { return std::chrono::steady_clock::now() > alive_at_.load(); }

 private:
    /// A message to the thread. Only the field for its kind is valid.
    struct Note {
        enum class Kind : std::uint8_t { event, question, leaving } kind = Kind::event;
        LoggedEvent event;
        Question question;
        int signal = 0;
    };
    using Moment = std::chrono::steady_clock::time_point;

    void put(Note note);
    void run();
    void begin_record();
    incidents::HistoryNote absence_after(const reboot_reason::RunRecord& last) const;
    void wait(Moment until) const;
    Moment next_duty() const;
    void take_notes();
    void take(const Note& note);
    void answer(const Question& question);
    void save(Moment now);
    void report_health();
    void note_alive();
    void note_ending(reboot_reason::Word word);
    void complain(const std::error_code& error);

    std::string node_;
    std::filesystem::path state_;
    std::filesystem::path run_;
    reboot_reason::RunRecord record_;
    Sink sink_;
    EventLog event_log_;
    std::optional<RunFile> run_file_;
    bool run_file_failed_ = false;
    EventLog::Health reported_health_;
    std::uint64_t overflow_reported_ = 0;
    Moment save_at_ = Moment::max();
    std::atomic<Moment> alive_at_;
    std::atomic<int> record_errno_{0};
    int signal_ = 0;  ///< that stopped the process
    threads::Queue<Note> queue_;
    threads::Queue<HistoryRound> rounds_;
    std::atomic<std::uint64_t> overflow_{0};
    threads::Bell wake_;
    std::atomic<bool> ending_{false};
    std::thread thread_;  ///< last: it uses all other members
};

}  // namespace inquest::daemon
