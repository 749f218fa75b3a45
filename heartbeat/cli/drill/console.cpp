#include "heartbeat/cli/drill/console.hpp"

#include "heartbeat/base/service/program_output.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/drill/report.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/core/settings/text_format.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <poll.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

namespace inquest::cli::drill {
namespace {

constexpr int sample_interval_ms = 100;
constexpr std::size_t answer_bytes_max = 256;

volatile std::sig_atomic_t is_interrupted = 0;

void note_signal(int /*number*/) { is_interrupted = 1; }

void stop_if_interrupted() {
    if (is_interrupted != 0) throw DrillStopped{"it was interrupted"};
}

/// Adds the input that arrives within one sample interval to `typed`. True at the end of a line.
bool read_input(std::string& typed) {
    for (pollfd input{STDIN_FILENO, POLLIN, 0}; ::poll(&input, 1, sample_interval_ms) > 0;) {
        char letter = 0;
        const ssize_t count = ::read(STDIN_FILENO, &letter, 1);
        stop_if_interrupted();
        if (count < 0 && errno == EAGAIN) break;
        if (count <= 0) throw DrillStopped{"its input ended"};
        if (letter == '\n') return true;
        if (typed.size() == answer_bytes_max) throw DrillStopped{"an answer was too long"};
        typed += letter;
    }
    stop_if_interrupted();
    return false;
}

}  // namespace

void await_next_sample() {
    ::poll(nullptr, 0, sample_interval_ms);
    stop_if_interrupted();
}

Console::Console(const Command& command) : command_(command) {
    for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE})
        std::signal(number, note_signal);
}

void Console::write(const std::string& shown) const { command_.json ? say(shown) : print(shown); }

void Console::write_paragraph(const std::string& words) const {
    write(paragraph("", words, report_columns));
}

std::string Console::choose(const std::string& prompt, const std::vector<std::string>& choices,
                            const std::function<void()>& watch) const {
    for (;;) {
        ::tcflush(STDIN_FILENO, TCIFLUSH);  // an impatient Enter must not confirm the next step
        write("[" + prompt + ", q: quit] ");
        std::string typed;
        while (!read_input(typed)) watch();
        if (::isatty(STDIN_FILENO) != 1) write("\n");
        std::erase_if(typed, [](char letter) { return letter == ' ' || letter == '\r'; });
        if (typed == "q") throw DrillStopped{"you ended it"};
        watch();
        if (std::ranges::count(choices, typed) > 0) return typed;
    }
}

wire::Exit Console::run_inquest(const std::vector<std::string>& words) const {
    stop_if_interrupted();
    write("+ inquest " + join(words, " ") + "\n");
    std::vector<const char*> call{"/proc/self/exe",       "--etc", command_.etc.c_str(), "--state",
                                  command_.state.c_str(), "--run", command_.run.c_str()};
    for (const std::string& one : words) call.push_back(one.c_str());
    const auto child = service::start_program(call, {.output = command_.json ? STDERR_FILENO : -1});
    if (!child) throw DrillStopped{"inquest cannot be started (" + child.error().message() + ")"};
    int status = 0;
    pid_t ended = 0;
    while ((ended = ::waitpid(*child, &status, WNOHANG)) == 0) {
        if (is_interrupted != 0) ::kill(*child, SIGTERM);
        ::poll(nullptr, 0, sample_interval_ms);
    }
    stop_if_interrupted();
    if (ended < 0 || !WIFEXITED(status)) return wire::Exit::failed;
    return static_cast<wire::Exit>(WEXITSTATUS(status));
}

}  // namespace inquest::cli::drill
