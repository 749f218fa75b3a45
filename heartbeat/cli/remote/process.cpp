#include "heartbeat/cli/remote/process.hpp"

#include "heartbeat/base/descriptor.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/wait.h>

namespace inquest::cli::remote {
namespace {

/// Holds a package.
constexpr std::size_t stream_bytes_max = std::size_t{256} << 20;

/// One output stream. The writing end stays open here, so only the program's exit ends the reading:
/// a daemon that it has started may keep the pipe for ever.
class Capture {
 public:
    explicit Capture(LineReader reader) : reader_(std::move(reader)) {
        std::array<int, 2> ends{};
        if (::pipe2(ends.data(), O_CLOEXEC) != 0) return;
        reads_ = Descriptor(ends[0]);
        writes_ = Descriptor(ends[1]);
        ::fcntl(reads_.get(), F_SETFL, O_NONBLOCK);
    }

    int writing_end() const { return writes_.get(); }
    pollfd awaited() const { return {.fd = reads_.get(), .events = POLLIN, .revents = 0}; }
    bool is_full() const { return text_.size() > stream_bytes_max; }

    void drain() {
        std::array<char, 16384> buffer{};
        while (!is_full()) {
            const ssize_t got = ::read(reads_.get(), buffer.data(), buffer.size());
            if (got <= 0) break;
            text_.append(buffer.data(), static_cast<std::size_t>(got));
        }
        if (!reader_) return;
        for (std::size_t end = 0; (end = text_.find('\n', passed_)) != text_.npos;
             passed_ = end + 1)
            reader_(std::string_view(text_).substr(passed_, end - passed_));
    }

    std::string finish() {
        drain();
        if (reader_ && passed_ < text_.size()) reader_(std::string_view(text_).substr(passed_));
        return std::move(text_);
    }

 private:
    LineReader reader_;
    Descriptor reads_;
    Descriptor writes_;
    std::string text_;
    std::size_t passed_ = 0;
};

Result<pid_t> start_process(const Words& words, service::Streams streams) {
    std::vector<const char*> arguments;
    for (const std::string& word : words) arguments.push_back(word.c_str());
    return service::start_program(std::move(arguments), streams);
}

/// As a shell reports it.
int exit_code(int status) {
    return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

}  // namespace

Result<Outcome> run_process(const Call& call) {
    const Descriptor input(::memfd_create("input", MFD_CLOEXEC));
    Capture output(call.on_output);
    Capture errors(call.on_errors);
    if (!input.is_open() || output.writing_end() < 0 || errors.writing_end() < 0 ||
        ::pwrite(input.get(), call.input.data(), call.input.size(), 0) != std::ssize(call.input))
        return failed(errno);
    const Result<pid_t> child =
        start_process(call.words, {input.get(), output.writing_end(), errors.writing_end()});
    if (!child) return tl::unexpected(child.error());
    const auto deadline = std::chrono::steady_clock::now() + call.timeout;
    int status = -1;
    while (::waitpid(*child, &status, WNOHANG) == 0) {
        const bool is_late = std::chrono::steady_clock::now() >= deadline;
        if (is_late || output.is_full() || errors.is_full()) {
            ::kill(*child, SIGKILL);
            ::waitpid(*child, nullptr, 0);
            return failed(is_late ? ETIMEDOUT : EFBIG);
        }
        std::array<pollfd, 2> streams{output.awaited(), errors.awaited()};
        ::poll(streams.data(), streams.size(), 20);
        output.drain();
        errors.drain();
    }
    return Outcome{exit_code(status), output.finish(), errors.finish()};
}

Result<int> run_process_on(const Words& words, service::Streams streams) {
    const Result<pid_t> child = start_process(words, streams);
    if (!child) return tl::unexpected(child.error());
    int status = -1;
    while (::waitpid(*child, &status, 0) < 0) {
        if (errno != EINTR) return failed(errno);
    }
    return exit_code(status);
}

}  // namespace inquest::cli::remote
