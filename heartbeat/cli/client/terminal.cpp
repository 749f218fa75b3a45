#include "heartbeat/cli/client/terminal.hpp"

#include "heartbeat/base/printable.hpp"

#include <clocale>
#include <cstdio>
#include <cstdlib>
#include <langinfo.h>
#include <string_view>
#include <sys/ioctl.h>
#include <unistd.h>

namespace inquest::cli {
namespace {

/// The length of the CRLF, or the colour of screen.cpp, with which `text` begins; otherwise 0.
std::size_t harmless_prefix(std::string_view text) {
    for (const std::string_view sequence :
         {"\r\n", "\x1b[0m", "\x1b[1m", "\x1b[2m", "\x1b[32m", "\x1b[33m", "\x1b[1;31m"}) {
        if (text.starts_with(sequence)) return sequence.size();
    }
    return 0;
}

}  // namespace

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

std::string terminal_text(std::string_view text) {
    std::string shown;
    while (!text.empty()) {
        const std::size_t kept = harmless_prefix(text);
        const std::string_view part =
            text.substr(0, kept > 0 ? kept : text.find_first_of("\r\x1b", 1));
        shown += kept > 0 ? std::string(part) : escape_controls(part, "\n\t");
        text.remove_prefix(part.size());
    }
    return shown;
}

void print_unfiltered(std::string_view text) {
    std::fwrite(text.data(), 1, text.size(), stdout);
    std::fflush(stdout);
}

}  // namespace inquest::cli
