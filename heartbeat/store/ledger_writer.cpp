#include "heartbeat/store/ledger_writer.hpp"

#include "heartbeat/base/assert.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <csignal>
#include <pthread.h>
#include <utility>

namespace inquest::store {
namespace {

/// The daemon's signals are the deciding thread's affair. Its priority is not inherited: see
/// daemon/host/privileges.cpp.
std::thread begin_without_signals(const std::function<void()>& work) {
    sigset_t all;
    sigset_t before;
    ::sigfillset(&all);
    ::pthread_sigmask(SIG_SETMASK, &all, &before);
    std::thread thread(work);
    ::pthread_setname_np(thread.native_handle(), "inquest-store");
    ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return thread;
}

}  // namespace

LedgerWriter::LedgerWriter(Database database, const Options& options, Sink sink)
    : database_(std::move(database)),
      options_(options),
      sink_(std::move(sink)),
      queue_(options.queue_max) {
    INQUEST_ASSERT(wake_.is_open());
    group_.reserve(options_.group_max);
    thread_ = begin_without_signals([this] { run(); });
}

LedgerWriter::~LedgerWriter() {
    ending_ = true;
    wake_.ring();
    thread_.join();
}

bool LedgerWriter::submit(ledger::Persist persist) {
    if (!queue_.push(std::move(persist))) return false;
    wake_.ring();
    return true;
}

void LedgerWriter::run() {
    tell_space();
    for (;;) {
        await_work();
        const bool last = ending_;
        work_off();
        if (last) break;
    }
    if (!failed_) database_.close();
}

void LedgerWriter::await_work() {
    while (!wake_.wait(options_.look_interval)) {
        database_.look_for_space();
        tell_space();
        if (failed_) repeat_write();
    }
}

void LedgerWriter::repeat_write() {
    database_.forget_failure();
    if (!write_group()) return;
    failed_ = false;
    sink_(Recovered{});
    work_off();
}

/// The group is empty where only the checkpoint after it has failed.
Result<void> LedgerWriter::write_group() {
    if (!group_.empty()) {
        if (auto done = database_.commit(group_); !done) return done;
        sink_(ledger::Persisted{group_.back().number});
        group_.clear();
    }
    return database_.tick();
}

/// What arrives meanwhile is the next group.
void LedgerWriter::work_off() {
    while (!failed_ && take_group()) {
        const Result<void> done = write_group();
        tell_space();
        if (!done) fail(done.error());
    }
}

bool LedgerWriter::take_group() {
    while (group_.size() < options_.group_max) {
        std::optional<ledger::Persist> next = queue_.pop();
        if (!next) break;
        group_.push_back(std::move(*next));
    }
    return !group_.empty();
}

void LedgerWriter::tell_space() {
    if (told_ == database_.space()) return;
    told_ = database_.space();
    sink_(SpaceChanged{*told_});
}

void LedgerWriter::fail(const std::error_code& error) {
    failed_ = true;
    sink_(Failed{
        fmt::format("{}: cannot be written ({})", database_.file().string(), error.message())});
}

}  // namespace inquest::store
