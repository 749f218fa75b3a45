#include "heartbeat/base/service/program_output.hpp"

#include "heartbeat/base/descriptor.hpp"

#include <array>
#include <chrono>
#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/syscall.h>

namespace inquest::service {
namespace {

/// One output stream. The writing end stays open here, so only the program's exit ends the reading:
/// a daemon that it has started may keep the pipe for ever.
class Capture {
 public:
    Capture(LineReader reader, std::size_t bytes_max)
        : reader_(std::move(reader)), bytes_max_(bytes_max) {
        std::array<int, 2> ends{};
        if (::pipe2(ends.data(), O_CLOEXEC) != 0) return;
        reads_ = Descriptor(ends[0]);
        writes_ = Descriptor(ends[1]);
        ::fcntl(reads_.get(), F_SETFL, O_NONBLOCK);
    }

    int writing_end() const { return writes_.get(); }
    int reading_end() const { return reads_.get(); }

    /// False once the program has printed too much.
    bool drain() {
        std::array<char, 16384> buffer{};
        while (text_.size() <= bytes_max_) {
            const ssize_t got = ::read(reads_.get(), buffer.data(), buffer.size());
            if (got <= 0) break;
            text_.append(buffer.data(), static_cast<std::size_t>(got));
        }
        for (std::size_t end = 0; reader_ && (end = text_.find('\n', passed_)) != text_.npos;
             passed_ = end + 1)
            reader_(std::string_view(text_).substr(passed_, end - passed_));
        return text_.size() <= bytes_max_;
    }

    std::string finish() {
        if (reader_ && passed_ < text_.size()) reader_(std::string_view(text_).substr(passed_));
        return std::move(text_);
    }

 private:
    LineReader reader_;
    std::size_t bytes_max_;
    Descriptor reads_;
    Descriptor writes_;
    std::string text_;
    std::size_t passed_ = 0;
};

}  // namespace

bool ends_within(pid_t child, Duration timeout, const std::function<bool()>& may_go_on,
                 const std::vector<int>& watched) {
    const auto deadline = std::chrono::steady_clock::now() + timeout;
    // It becomes readable when the child ends, and so cuts the last wait short.
    const Descriptor process(static_cast<int>(::syscall(SYS_pidfd_open, child, 0)));
    std::vector<pollfd> awaited{{process.get(), POLLIN, 0}};
    for (const int descriptor : watched) awaited.push_back({descriptor, POLLIN, 0});
    siginfo_t ended{};
    while (::waitid(P_PID, static_cast<id_t>(child), &ended, WEXITED | WNOHANG | WNOWAIT) == 0 &&
           ended.si_pid == 0) {
        if (std::chrono::steady_clock::now() >= deadline || (may_go_on && !may_go_on()))
            return false;
        ::poll(awaited.data(), awaited.size(), 20);
    }
    return true;
}

Result<ProgramEnd> run_to_end(const ProgramCall& call) {
    const Descriptor input(::memfd_create("input", MFD_CLOEXEC));
    Capture output(call.on_output, call.bytes_max);
    Capture errors(call.on_errors, call.bytes_max);
    if (!input.is_open() || output.writing_end() < 0 || errors.writing_end() < 0 ||
        ::pwrite(input.get(), call.input.data(), call.input.size(), 0) != std::ssize(call.input)) {
        note_shortage(errno);
        return failed(errno);
    }
    const Result<pid_t> child =
        call.errors == Errors::apart
            ? start_program(call.words, {input.get(), output.writing_end(), errors.writing_end()})
            : start_writing_to(call.words, output.writing_end(), call.errors, input.get());
    if (!child) return tl::unexpected(child.error());
    const auto drain = [&] { return output.drain() && errors.drain(); };
    const bool has_ended =
        ends_within(*child, call.timeout, drain, {output.reading_end(), errors.reading_end()});
    if (!has_ended) ::kill(*child, SIGKILL);
    const int status = reap(*child);
    if (!drain()) return failed(EFBIG);
    if (!has_ended) return failed(ETIMEDOUT);
    return ProgramEnd{status, output.finish(), errors.finish()};
}

ProgramOutput output_of(std::vector<const char*> words, Duration timeout, Errors errors,
                        const std::string& input) {
    Result<ProgramEnd> end = run_to_end({std::move(words), input, timeout, errors});
    if (end) return {std::move(end->output), false, end->status != 0, WIFSIGNALED(end->status)};
    const bool is_late = end.error() == std::errc::timed_out;
    return {"", is_late, true, is_late || end.error() == std::errc::file_too_large};
}

std::vector<const char*> c_strings(const std::vector<std::string>& words) {
    std::vector<const char*> pointers;
    pointers.reserve(words.size());
    for (const std::string& word : words) pointers.push_back(word.c_str());
    return pointers;
}

bool succeeds(const std::vector<std::string>& words) {
    return start_program(c_strings(words), {}).map(reap) == 0;
}

Result<pid_t> start_writing_to(std::vector<const char*> words, int output, Errors errors,
                               int input) {
    const Descriptor null(::open("/dev/null", O_RDWR | O_CLOEXEC));
    if (!null.is_open()) {
        note_shortage(errno);
        return failed(errno);
    }
    return start_program(std::move(words),
                         {.input = input >= 0 ? input : null.get(),
                          .output = output,
                          .errors = errors == Errors::kept ? output : null.get()});
}

}  // namespace inquest::service
