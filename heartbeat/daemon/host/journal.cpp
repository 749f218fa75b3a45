#include "heartbeat/daemon/host/journal.hpp"

#include "heartbeat/base/printable.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"

#include <fmt/format.h>
#include <systemd/sd-daemon.h>
#include <systemd/sd-journal.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>
#include <vector>

namespace inquest::daemon {
namespace {

/// systemd.exec(5): JOURNAL_STREAM names the device and inode of the stream behind stderr.
bool stderr_is_journald() {
    const char* stream = std::getenv("JOURNAL_STREAM");
    struct stat status {};
    if (stream == nullptr || ::fstat(STDERR_FILENO, &status) != 0) return false;
    return fmt::format("{}:{}", status.st_dev, status.st_ino) == stream;
}

void send_to_journald(Level level, const std::string& text, const Transition* transition) {
    std::vector<std::string> fields{fmt::format("MESSAGE={}", text),
                                    fmt::format("PRIORITY={}", static_cast<int>(level)),
                                    "SYSLOG_IDENTIFIER=inquestd"};
    if (transition != nullptr) {
        fields.push_back(fmt::format("INQUEST_EVENT={}", word(transition->kind)));
        fields.push_back(fmt::format("INQUEST_OBSERVER={}", transition->observer));
        fields.push_back(fmt::format("INQUEST_PEER={}", transition->peer));
        fields.push_back(fmt::format("INQUEST_PATH={}", transition->path));
        fields.push_back(fmt::format("INQUEST_FROM={}", transition->from));
        fields.push_back(fmt::format("INQUEST_TO={}", transition->to));
    }
    std::vector<iovec> parts;
    for (std::string& field : fields) {
        field = escape_controls(field);
        parts.push_back({field.data(), field.size()});
    }
    ::sd_journal_sendv(parts.data(), static_cast<int>(parts.size()));
}

void send_to_stderr(const std::string& text) {
    const Clocks clocks = read_clocks();
    const std::string line =
        fmt::format("{} inquestd: {}\n", wall_time(clocks.now, clocks), escape_controls(text));
    std::size_t done = 0;
    while (done < line.size()) {
        const ssize_t written = ::write(STDERR_FILENO, line.data() + done, line.size() - done);
        if (written < 0 && errno != EINTR) return;
        if (written > 0) done += static_cast<std::size_t>(written);
    }
}

}  // namespace

Journal::Journal() : to_journald_(stderr_is_journald()) {
    if (!wake_.is_open()) throw service::Failure(fmt::format("eventfd: {}", std::strerror(errno)));
    thread_ = std::thread([this] { run(); });
}

Journal::~Journal() {
    ending_ = true;
    wake_.ring();
    thread_.join();
}

void Journal::log(Level level, const std::string& text) {
    put({Target::log, level, text, false, {}});
}

void Journal::log(Level level, const Transition& transition) {
    put({Target::log, level, log_line(transition), true, transition});
}

void Journal::notify(const std::string& state) {
    put({Target::systemd, Level::info, state, false, {}});
}

void Journal::put(Record record) {
    if (!queue_.push(std::move(record))) {
        dropped_.fetch_add(1, std::memory_order_relaxed);
        return;
    }
    wake_.ring();
}

void Journal::run() {
    std::uint64_t told = 0;
    for (;;) {
        wake_.wait(std::chrono::hours(1));
        const bool last = ending_;
        while (const auto record = queue_.pop()) write(*record);
        if (const std::uint64_t now = dropped(); now != told) {
            write({Target::log,
                   Level::warning,
                   fmt::format("log queue full: dropped {} lines", now - told),
                   false,
                   {}});
            told = now;
        }
        if (last) return;
    }
}

void Journal::write(const Record& record) const {
    if (record.target == Target::systemd) {
        ::sd_notify(0, record.text.c_str());
        return;
    }
    if (to_journald_) {
        send_to_journald(record.level, record.text,
                         record.has_transition ? &record.transition : nullptr);
    } else {
        send_to_stderr(record.text);
    }
}

}  // namespace inquest::daemon
