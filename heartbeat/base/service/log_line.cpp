#include "heartbeat/base/service/log_line.hpp"

#include "heartbeat/base/printable.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

namespace inquest::service {
namespace {

/// Children of a service inherit JOURNAL_STREAM, also with another standard error.
bool goes_to_journald() {
    const char* const stream = std::getenv("JOURNAL_STREAM");
    struct stat log {};
    return stream != nullptr && ::fstat(STDERR_FILENO, &log) == 0 &&
           fmt::format("{}:{}", log.st_dev, log.st_ino) == stream;
}

void log_at(const char* priority, std::string_view program, const std::string& text) {
    const std::string head = goes_to_journald() ? priority : fmt::format("{}: ", program);
    std::fprintf(stderr, "%s%s\n", head.c_str(), escape_controls(text, "\n").c_str());
}

}  // namespace

void log_line(std::string_view program, const std::string& text) {
    pollfd log{STDERR_FILENO, POLLOUT, 0};
    if (::poll(&log, 1, 0) != 1 || (log.revents & POLLOUT) == 0) return;
    const bool to_journald = goes_to_journald();
    const auto now =
        std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now());
    const auto fraction = now.time_since_epoch() % std::chrono::seconds(1);
    const std::string line =
        to_journald ? fmt::format("<6>{}\n", escape_controls(text))
                    : fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z {}: {}\n",
                                  fmt::gmtime(std::chrono::system_clock::to_time_t(now)),
                                  fraction.count(), program, escape_controls(text));
    if (::write(STDERR_FILENO, line.data(), line.size()) < 0) return;
}

void log_error(std::string_view program, const std::string& text) { log_at("<3>", program, text); }

void log_warning(std::string_view program, const std::string& text) {
    log_at("<4>", program, "warning: " + text);
}

}  // namespace inquest::service
