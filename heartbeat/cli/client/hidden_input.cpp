#include "heartbeat/cli/client/hidden_input.hpp"

#include <csignal>
#include <initializer_list>
#include <termios.h>
#include <unistd.h>

namespace inquest::cli {
namespace {

void end_with_echo(int signal) {
    set_echo(true);
    std::signal(signal, SIG_DFL);
    std::raise(signal);
}

}  // namespace

void set_echo(bool is_on) {
    termios mode{};
    if (::tcgetattr(STDIN_FILENO, &mode) != 0) return;
    for (const int signal : {SIGINT, SIGTERM, SIGQUIT}) {
        if (!is_on) std::signal(signal, end_with_echo);
    }
    mode.c_lflag = is_on ? mode.c_lflag | ECHO : mode.c_lflag & ~tcflag_t{ECHO};
    ::tcsetattr(STDIN_FILENO, TCSANOW, &mode);
}

}  // namespace inquest::cli
