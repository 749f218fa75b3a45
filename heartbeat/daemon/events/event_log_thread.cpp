#include "heartbeat/daemon/events/event_log_thread.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/failure.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <pthread.h>
#include <unistd.h>
#include <utility>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;
using std::chrono::steady_clock;

constexpr std::size_t queue_max = 1024;
constexpr std::size_t rounds_max = 32;
/// A batch is written after this time, or when it has this many events.
constexpr Duration batch_time = 1s;
constexpr std::size_t batch_size = 256;
/// A failed write is retried after this time.
constexpr Duration retry_time = 10s;

Wall wall_now() { return Wall(read_clock(CLOCK_REALTIME)); }

/// The event loop's thread handles the daemon's signals. A fatal signal stays with its thread.
std::thread begin_without_signals(const std::function<void()>& work) {
    sigset_t all;
    sigset_t before;
    ::sigfillset(&all);
    for (const int signal : {SIGSEGV, SIGBUS, SIGILL, SIGFPE, SIGABRT}) ::sigdelset(&all, signal);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    std::thread thread(work);
    ::pthread_setname_np(thread.native_handle(), "inquest-diary");
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return thread;
}

}  // namespace

EventLogThread::EventLogThread(std::string node, std::filesystem::path state,
                               std::filesystem::path run, reboot_reason::RunRecord record,
                               Sink sink)
    : node_(std::move(node)),
      state_(std::move(state)),
      run_(std::move(run)),
      record_(std::move(record)),
      sink_(std::move(sink)),
      event_log_({.file = state_ / "events.db"}),
      alive_at_(steady_clock::now()),
      queue_(queue_max),
      rounds_(rounds_max) {
    if (!wake_.is_open()) throw service::Failure(fmt::format("eventfd: {}", std::strerror(errno)));
    thread_ = begin_without_signals([this] { this->run(); });
}

EventLogThread::~EventLogThread() {
    ending_ = true;
    wake_.ring();
    thread_.join();
}

// ---- On the event loop --------------------------------------------------------------------

void EventLogThread::note(LoggedEvent event) {
    put({.kind = Note::Kind::event, .event = std::move(event)});
}

void EventLogThread::share(HistoryRound round) {
    if (rounds_.push(std::move(round))) wake_.ring();
}

bool EventLogThread::ask(const Question& question) {
    const bool taken = queue_.push({.kind = Note::Kind::question, .question = question});
    if (taken) wake_.ring();
    return taken;
}

void EventLogThread::leave(int signal) { put({.kind = Note::Kind::leaving, .signal = signal}); }

std::optional<Error> EventLogThread::record_error() const {
    const int error = record_errno_;
    if (error == 0) return std::nullopt;
    return Error{
        fmt::format("{}: cannot be written ({})", (state_ / "run").string(), std::strerror(error))};
}

void EventLogThread::put(Note note) {
    if (queue_.push(std::move(note)))
        wake_.ring();
    else
        overflow_.fetch_add(1, std::memory_order_relaxed);
}

// ---- On the event log's thread
// ---------------------------------------------------------------------

void EventLogThread::run() {
    const std::optional<reboot_reason::RunRecord> last_run = newest_run(state_);
    note_alive();
    save(steady_clock::now());
    HistoryReplica history(state_, run_);
    if (last_run) history.take({.notes = {absence_after(*last_run)}, .time = wall_now()});
    for (;;) {
        wait(next_duty());
        const bool last = ending_;
        take_notes();
        for (std::size_t i = 0; i < rounds_max; ++i) {
            const std::optional<HistoryRound> round = rounds_.pop();
            if (!round) break;
            for (HistoryMessage& message : history.take(*round)) sink_(std::move(message));
        }
        const Moment now = steady_clock::now();
        const bool many = !reported_health_.error && event_log_.unsaved() >= batch_size;
        if (last || many || now >= save_at_) save(now);
        if (last) break;
        if (now >= alive_at_.load()) note_alive();
    }
    history.save();
    event_log_.close();
    if (signal_ != 0) note_ending(reboot_reason::Word::left);
}

incidents::HistoryNote EventLogThread::absence_after(const reboot_reason::RunRecord& last) const {
    using reboot_reason::Word;
    const bool was_off = last.boot_id != record_.boot_id &&
                         (last.ending.word == Word::running || last.ending.word == Word::died);
    return {incidents::HistoryNote::Kind::presence, node_, was_off ? "off" : "left", "",
            last.alive};
}

void EventLogThread::begin_record() {
    record_.alive = wall_now();
    auto begun = RunFile::begin(state_, record_);
    publish_run_records(state_, run_);
    if (!begun) {
        // Other errors may come from a damaged record, and say nothing of the disk.
        const int error = begun.error().value();
        record_errno_ = error == EIO || error == EROFS ? error : 0;
        return complain(begun.error());
    }
    record_errno_ = 0;
    run_file_.emplace(std::move(*begun));
    run_file_->catch_fatal_signals();
}

void EventLogThread::wait(Moment until) const {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - steady_clock::now());
    wake_.wait(std::chrono::milliseconds(std::clamp<std::int64_t>(left.count(), 0, 60'000)));
}

EventLogThread::Moment EventLogThread::next_duty() const {
    return std::min(save_at_, alive_at_.load());
}

void EventLogThread::take_notes() {
    // Bounded: what is queued meanwhile waits for the next round.
    for (std::size_t i = 0; i < queue_max; ++i) {
        std::optional<Note> note = queue_.pop();
        if (!note) break;
        take(*note);
    }
}

void EventLogThread::take(const Note& note) {
    switch (note.kind) {
        case Note::Kind::event:
            event_log_.add(note.event.wall, event_message(note.event));
            if (save_at_ == Moment::max()) save_at_ = steady_clock::now() + batch_time;
            break;
        case Note::Kind::question: answer(note.question); break;
        case Note::Kind::leaving:
            signal_ = note.signal;
            note_ending(reboot_reason::Word::told);
            break;
    }
}

void EventLogThread::answer(const Question& question) {
    const Bookmark bookmark = question.rest ? *question.rest : event_log_.begin(question.since);
    sink_(Answer{question.reader, event_log_.read(bookmark)});
    if (event_log_.health().damaged != reported_health_.damaged) report_health();
}

void EventLogThread::save(Moment now) {
    event_log_.save();
    save_at_ = event_log_.unsaved() == 0 ? Moment::max() : now + retry_time;
    if (const auto line = event_log_.take_set_aside()) {
        sink_(Remark{Level::warning, *line});
        const Transition repair{
            .observer = node_, .peer = node_, .to = "repaired", .reason = *line};
        take({.kind = Note::Kind::event, .event = {repair, wall_now(), "event-log"}});
    }
    report_health();
}

/// Logs once when writing fails and once when it resumes. The figures go to `inquest doctor`.
void EventLogThread::report_health() {
    EventLog::Health health = event_log_.health();
    health.lost += overflow_.load(std::memory_order_relaxed);
    if (health == reported_health_) return;
    if (health.error && !reported_health_.error) {
        sink_(Remark{Level::warning, fmt::format("{}; events are kept in memory meanwhile",
                                                 health.error->message)});
    }
    if (!health.error && reported_health_.error) {
        sink_(Remark{Level::notice, "writing events to disk again"});
    }
    if (health.lost != reported_health_.lost) {
        sink_(Remark{Level::warning, fmt::format("{} events are lost: they could not be written",
                                                 health.lost - reported_health_.lost)});
    }
    if (health.damaged > 0 && reported_health_.damaged == 0) {
        sink_(Remark{Level::warning,
                     "events.db has damaged events, which are skipped: check the disk"});
    }
    reported_health_ = health;
    sink_(health);
}

// ---- The record of this run --------------------------------------------------------------------

void EventLogThread::note_alive() {
    if (run_file_) {
        const auto done = run_file_->alive(wall_now());
        record_errno_ = done ? 0 : done.error().value();
        if (!done) complain(done.error());
    } else {
        begin_record();
    }
    alive_at_ = steady_clock::now() + alive_interval;
}

void EventLogThread::note_ending(reboot_reason::Word word) {
    if (!run_file_) return;
    const auto alive = run_file_->alive(wall_now());
    const auto done = alive.and_then([&] { return run_file_->ending({word, signal_}); });
    if (!done) complain(done.error());
}

void EventLogThread::complain(const std::error_code& error) {
    if (std::exchange(run_file_failed_, true)) return;
    sink_(Remark{Level::warning,
                 fmt::format("{}: cannot be written ({}): `inquest why-rebooted` will lack details "
                             "of this run: free space or fix the disk",
                             (state_ / "run").string(), error.message())});
}

}  // namespace inquest::daemon
