#include "heartbeat/cli/client/terminal.hpp"

#include <clocale>
#include <cstdlib>
#include <langinfo.h>
#include <string_view>
#include <sys/ioctl.h>
#include <unistd.h>

namespace inquest::cli {

Screen screen_here() {
    constexpr std::size_t pipe_width = 120;
    Screen screen;
    screen.width = pipe_width;
    if (isatty(STDOUT_FILENO) != 1) return screen;
    winsize size{};
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0) {
        screen.width = size.ws_col;
        screen.height = size.ws_row;
    }
    const char* no_colour = std::getenv("NO_COLOR");
    const char* terminal = std::getenv("TERM");
    const bool plain = (no_colour != nullptr && *no_colour != '\0') || terminal == nullptr ||
                       std::string_view(terminal) == "dumb";
    if (plain) return screen;
    screen.colours = true;
    std::setlocale(LC_CTYPE, "");
    if (std::string_view(nl_langinfo(CODESET)) == "UTF-8") screen.signs = Screen::Signs::symbols;
    return screen;
}

std::string error_line(const std::string& line) {
    winsize size{};
    const bool is_too_long = ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 &&
                             columns(line) > size.ws_col;
    return is_too_long ? paragraph("", line, size.ws_col) : line + "\n";
}

}  // namespace inquest::cli
