#include "heartbeat/cli/commands/watching.hpp"

#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/terminal.hpp"
#include "heartbeat/cli/commands/health.hpp"
#include "heartbeat/cli/text/matrix_text.hpp"
#include "heartbeat/cli/text/status_text.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <poll.h>
#include <string_view>
#include <termios.h>
#include <unistd.h>

namespace inquest::cli {
namespace {

constexpr int interval_ms = 1000;
constexpr char ctrl_c = 3;

/// The terminal's second screen, without a cursor and with keys that need no Enter; what was on the
/// first one is there again afterwards.
class SecondScreen {
 public:
    SecondScreen() : has_keys_(::tcgetattr(STDIN_FILENO, &before_) == 0) {
        print_unfiltered("\x1b[?1049h\x1b[?25l\x1b[2J");
        if (!has_keys_) return;
        termios direct = before_;
        direct.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO | ISIG);
        ::tcsetattr(STDIN_FILENO, TCSANOW, &direct);
    }
    ~SecondScreen() {
        if (has_keys_) ::tcsetattr(STDIN_FILENO, TCSANOW, &before_);
        print_unfiltered("\x1b[?25h\x1b[?1049l");
    }
    SecondScreen(const SecondScreen&) = delete;
    SecondScreen& operator=(const SecondScreen&) = delete;

    /// Until the next drawing is due; false: `q` or Ctrl-C was pressed.
    bool wait() const {
        pollfd keys{has_keys_ ? STDIN_FILENO : -1, POLLIN, 0};
        if (::poll(&keys, 1, interval_ms) <= 0) return true;
        char key = 'q';  // an input that has ended asks for no more either
        if (::read(STDIN_FILENO, &key, 1) < 0) return true;
        return key != 'q' && key != 'Q' && key != ctrl_c;
    }

 private:
    termios before_{};
    bool has_keys_;
};

/// A drawing that is longer than the screen would scroll, and the next one would not lie over it.
std::string fitted(const Screen& screen, const std::string& text) {
    const auto lines = static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n'));
    if (screen.height < 2 || lines < screen.height) return text;
    std::size_t end = 0;
    for (std::size_t i = 0; i + 2 < screen.height; ++i) end = text.find('\n', end) + 1;
    return text.substr(0, end) + "(" + std::to_string(lines + 2 - screen.height) +
           " more lines: make the window higher)\n";
}

/// From the top over the last drawing instead of clearing first, so that nothing flickers.
std::string over_the_last(std::string_view text) {
    std::string drawing = "\x1b[H";
    for (const char c : text) drawing += c == '\n' ? std::string("\x1b[K\n") : std::string(1, c);
    return drawing + "\x1b[J";
}

/// The daemon's own fields, and those that only a client can know.
std::string status_json(const health::Survey& seen) {
    Json json = parse_reply(seen.status.json).value_or(Json::object());
    json["machine_faults"] =
        Json::parse(api::to_json(seen.status.machine_faults.value_or(std::vector<api::Warning>{})));
    json["health"] = Json::parse(api::to_json(seen.list));
    return line(json);
}

std::string drawing_now(const Command& command, const Screen& screen) {
    const Or<health::Survey> seen = survey_node(command);
    return seen ? status_drawing(command, screen, *seen) : refusal_text(seen.error());
}

[[noreturn]] void go_on_printing(const Command& command) {
    for (;;) {
        const Or<health::Survey> seen = survey_node(command);
        if (seen)
            print(status_drawing(command, screen_here(), *seen) + (command.json ? "" : "\n"));
        else
            say(refusal_text(seen.error()));
        ::poll(nullptr, 0, interval_ms);
    }
}

}  // namespace

std::string status_drawing(const Command& command, const Screen& screen,
                           const health::Survey& seen) {
    if (command.json) return status_json(seen) + "\n";
    return status_text(screen, seen.status, seen.list) +
           (command.matrix ? "\n" + matrix_text(screen, seen.status) : "");
}

wire::Exit watch_status(const Command& command) {
    if (::isatty(STDOUT_FILENO) != 1 || command.json) go_on_printing(command);
    const SecondScreen second;
    do {
        const Screen screen = screen_here();
        print_unfiltered(
            over_the_last(fitted(screen, terminal_text(drawing_now(command, screen)))));
    } while (second.wait());
    return wire::Exit::healthy;
}

}  // namespace inquest::cli
