#include "heartbeat/base/service/program_output.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/shortage.hpp"

#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

namespace inquest::service {
namespace {

using std::chrono::steady_clock;

/// Holds a large CIB, or all the events that a node keeps.
constexpr std::size_t answer_bytes_max = std::size_t{32} << 20;

/// A program closes its output a moment before it exits. It is killed at the deadline.
int wait_status_of(pid_t child, steady_clock::time_point deadline) {
    int status = -1;
    while (::waitpid(child, &status, WNOHANG) == 0) {
        if (steady_clock::now() >= deadline) {
            ::kill(child, SIGKILL);
            ::waitpid(child, &status, 0);
            break;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return status;
}

}  // namespace

tl::expected<pid_t, std::error_code> start_program(std::vector<const char*> words, Streams streams,
                                                   Session session) {
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    if (streams.input >= 0)
        ::posix_spawn_file_actions_adddup2(&actions, streams.input, STDIN_FILENO);
    if (streams.output >= 0)
        ::posix_spawn_file_actions_adddup2(&actions, streams.output, STDOUT_FILENO);
    if (streams.errors >= 0)
        ::posix_spawn_file_actions_adddup2(&actions, streams.errors, STDERR_FILENO);
    posix_spawnattr_t attributes;
    ::posix_spawnattr_init(&attributes);
    if (session == Session::own) ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);
    words.push_back(nullptr);
    pid_t child = 0;
    const int error = ::posix_spawnp(&child, words[0], &actions, &attributes,
                                     const_cast<char**>(words.data()), environ);
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&actions);
    // EAGAIN is the limit of processes.
    if (is_shortage(error) || error == EAGAIN) Shortages::add(error);
    if (error != 0) return tl::unexpected(std::error_code(error, std::generic_category()));
    return child;
}

pid_t begin_program(std::vector<const char*> words, int output, Errors errors, int input) {
    const Descriptor null(::open("/dev/null", O_RDWR | O_CLOEXEC));
    if (!null.is_open()) {
        note_shortage(errno);
        return 0;
    }
    const Streams streams{.input = input >= 0 ? input : null.get(),
                          .output = output,
                          .errors = errors == Errors::kept ? output : null.get()};
    return start_program(std::move(words), streams).value_or(0);
}

ProgramOutput output_of(std::vector<const char*> words, Duration patience, Errors errors,
                        const std::string& input) {
    const Descriptor given(input.empty() ? -1 : ::memfd_create("input", MFD_CLOEXEC));
    if (!input.empty() && !given.is_open()) note_shortage(errno);
    if (!input.empty() && ::pwrite(given.get(), input.data(), input.size(), 0) != std::ssize(input))
        return {.has_failed = true};
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
        note_shortage(errno);
        return {.has_failed = true};
    }
    const Descriptor reads(ends[0]);
    Descriptor writes(ends[1]);
    const pid_t child = begin_program(std::move(words), writes.get(), errors, given.get());
    writes.close();
    if (child == 0) return {.has_failed = true};
    ProgramOutput answer;
    const auto deadline = steady_clock::now() + patience;
    std::array<char, 4096> buffer{};
    while (answer.text.size() <= answer_bytes_max) {
        const auto left =
            std::chrono::ceil<std::chrono::milliseconds>(deadline - steady_clock::now());
        pollfd ready{.fd = reads.get(), .events = POLLIN, .revents = 0};
        answer.is_late =
            left.count() <= 0 || ::poll(&ready, 1, static_cast<int>(left.count())) == 0;
        if (answer.is_late) break;
        const ssize_t got = ::read(reads.get(), buffer.data(), buffer.size());
        if (got <= 0) break;
        answer.text.append(buffer.data(), static_cast<std::size_t>(got));
    }
    const bool is_whole = !answer.is_late && answer.text.size() <= answer_bytes_max;
    const int status = wait_status_of(child, is_whole ? deadline : steady_clock::now());
    answer.has_failed = status != 0 || !is_whole;
    answer.was_killed = WIFSIGNALED(status);
    if (!is_whole) answer.text.clear();
    return answer;
}

bool succeeds(const std::vector<std::string>& words) {
    std::vector<const char*> argv;
    for (const std::string& word : words) argv.push_back(word.c_str());
    int status = -1;
    if (const auto child = start_program(std::move(argv), {})) ::waitpid(*child, &status, 0);
    return status == 0;
}

}  // namespace inquest::service
