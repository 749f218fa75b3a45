#include "heartbeat/cli/client/confirming.hpp"

#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/core/cluster/cluster_terms.hpp"

#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <pwd.h>
#include <unistd.h>

namespace inquest::cli {

std::optional<std::string> input_line() {
    constexpr std::size_t line_bytes_max = std::size_t{1} << 20;
    std::string text;
    for (char letter = 0; std::cin.get(letter); text += letter) {
        if (letter == '\n') return text;
        if (text.size() == line_bytes_max) return std::nullopt;
    }
    if (text.empty()) return std::nullopt;
    return text;
}

bool is_typed(const std::string& prompt, const std::string& word) {
    say(prompt);
    const std::string typed = input_line().value_or("");
    return typed == word;
}

bool can_ask() { return ::isatty(STDIN_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1; }

bool may_go_on(const std::string& question) {
    if (!can_ask()) return true;
    say(question + " [y/N] ");
    const std::string typed = input_line().value_or("");
    return typed == "y" || typed == "Y" || typed == "yes";
}

bool is_confirmed(const Command& command, const std::string& cluster) {
    const std::string& given = command.life.confirm;
    if (!given.empty()) return given == cluster;
    return is_typed(
        "\nThis cannot be undone. Type the cluster's name (" + cluster + ") to confirm: ", cluster);
}

wire::Exit not_confirmed() {
    return refused("nothing was changed", "the name of another cluster was typed",
                   "type the cluster's name, or give it with --confirm");
}

std::string user() {
    const char* behind_sudo = std::getenv("SUDO_USER");
    const passwd* known = ::getpwuid(::getuid());
    std::string name = behind_sudo != nullptr ? behind_sudo
                       : known != nullptr     ? known->pw_name
                                              : "";
    const auto is_odd = [](char letter) {
        const auto byte = static_cast<unsigned char>(letter);
        return byte <= 0x20 || byte >= 0x7f;
    };
    name.erase(std::remove_if(name.begin(), name.end(), is_odd), name.end());
    if (name.empty()) name = "uid-" + std::to_string(::getuid());
    return name.substr(0, name_bytes_max);
}

}  // namespace inquest::cli
