#include "heartbeat/notify/daemon/program.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/config/program_file.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/bytes/sanitize.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <sys/mman.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

namespace inquest::notify {
namespace {

std::string last_output(const Descriptor& file) {
    constexpr off_t bytes_max = 300;
    std::string text(bytes_max, '\0');
    const off_t from = std::max<off_t>(::lseek(file.get(), 0, SEEK_END) - bytes_max, 0);
    const ssize_t length = ::pread(file.get(), text.data(), text.size(), from);
    text.resize(static_cast<std::size_t>(std::max<ssize_t>(length, 0)));
    text.erase(text.find_last_not_of(" \r\n") + 1);
    return text.empty() ? "" : ": " + wire::sanitize(text, bytes_max);
}

/// Its wait status; nothing if it was killed at the timeout.
std::optional<int> await_exit(pid_t child, const Descriptor& output, Duration timeout) {
    const bool has_ended = service::ends_within(child, timeout, [&] {
        // Only the end of the output is shown, so a flood need not fill the memory.
        if (::lseek(output.get(), 0, SEEK_END) > 1 << 20 && ::ftruncate(output.get(), 0) == 0)
            ::lseek(output.get(), 0, SEEK_SET);
        return true;
    });
    if (!has_ended) ::kill(-child, SIGKILL);
    const int status = service::reap(child);
    return has_ended ? std::optional(status) : std::nullopt;
}

}  // namespace

std::optional<Error> run_program(const std::vector<std::string>& words,
                                 const std::vector<std::string>& variables,
                                 const std::string& input, Duration timeout) {
    const std::string& program = words.front();
    if (const auto fault = config::program_fault(program))
        return Error{program + ": " + fault->what +
                     (fault->remedy.empty() ? "" : "; " + fault->remedy)};
    const Descriptor given(::memfd_create("input", MFD_CLOEXEC));
    const Descriptor output(::memfd_create("output", MFD_CLOEXEC));
    if (!output.is_open() ||
        ::pwrite(given.get(), input.data(), input.size(), 0) != std::ssize(input))
        return Error{"cannot run " + program + ": " + std::generic_category().message(errno)};
    std::vector<const char*> line{"/usr/bin/env",     "--ignore-environment",
                                  "--default-signal", "PATH=/usr/sbin:/usr/bin:/sbin:/bin",
                                  "LANG=C",           "LC_ALL=C"};
    for (const std::string& variable : variables) line.push_back(variable.c_str());
    line.push_back("nice");
    for (const std::string& word : words) line.push_back(word.c_str());
    const auto child = service::start_program(line, {given.get(), output.get(), output.get()},
                                              service::Session::own);
    if (!child) return Error{"cannot run " + program + ": " + child.error().message()};
    const std::optional<int> status = await_exit(*child, output, timeout);
    if (status == 0) return std::nullopt;
    const std::string how = !status ? "did not end within " + format_duration(timeout)
                            : WIFEXITED(*status)
                                ? fmt::format("exited with {}", WEXITSTATUS(*status))
                                : fmt::format("died of signal {}", WTERMSIG(*status));
    return Error{program + " " + how + last_output(output)};
}

}  // namespace inquest::notify
