#include "heartbeat/service/program_output.hpp"

#include "heartbeat/base/descriptor.hpp"

#include <array>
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

/// 256 neighbours of lldpd with all that they say of themselves are shorter.
constexpr std::size_t answer_bytes_max = 1024 * 1024;

/// A program closes its output a moment before it exits. It is killed at the deadline.
bool ends_well(pid_t child, steady_clock::time_point deadline) {
    int status = -1;
    while (::waitpid(child, &status, WNOHANG) == 0) {
        if (steady_clock::now() >= deadline) {
            ::kill(child, SIGKILL);
            ::waitpid(child, &status, 0);
            break;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    return status == 0;
}

}  // namespace

pid_t begin_program(std::vector<const char*> words, int output, Errors errors, int input) {
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    if (input >= 0) ::posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
    ::posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
    ::posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    if (errors == Errors::kept) ::posix_spawn_file_actions_adddup2(&actions, output, STDERR_FILENO);
    words.push_back(nullptr);
    pid_t child = 0;
    const int error = ::posix_spawnp(&child, words[0], &actions, nullptr,
                                     const_cast<char**>(words.data()), environ);
    ::posix_spawn_file_actions_destroy(&actions);
    return error == 0 ? child : 0;
}

ProgramOutput output_of(std::vector<const char*> words, Duration patience, Errors errors,
                        const std::string& input) {
    const Descriptor given(input.empty() ? -1 : ::memfd_create("input", MFD_CLOEXEC));
    if (!input.empty() && ::pwrite(given.get(), input.data(), input.size(), 0) != std::ssize(input))
        return {.has_failed = true};
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return {.has_failed = true};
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
    answer.has_failed = !ends_well(child, is_whole ? deadline : steady_clock::now()) || !is_whole;
    if (!is_whole) answer.text.clear();
    return answer;
}

bool succeeds(const std::vector<std::string>& words) {
    std::vector<char*> argv;
    for (const std::string& word : words) argv.push_back(const_cast<char*>(word.c_str()));
    argv.push_back(nullptr);
    pid_t child = 0;
    int status = -1;
    if (::posix_spawnp(&child, argv[0], nullptr, nullptr, argv.data(), environ) == 0)
        ::waitpid(child, &status, 0);
    return status == 0;
}

}  // namespace inquest::service
