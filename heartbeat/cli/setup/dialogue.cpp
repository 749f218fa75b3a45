#include "heartbeat/cli/setup/dialogue.hpp"

#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/hidden_input.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/wire/bus/join_token.hpp"

#include <iostream>
#include <optional>
#include <poll.h>
#include <unistd.h>

namespace inquest::cli::setup {
namespace {

std::string typed_line() {
    const std::optional<std::string> typed = input_line();
    if (!typed) {
        set_echo(true);
        print("\n");
        stop(std::cin ? "a line of the input is longer than 1 MiB" : "the input has ended",
             "run `inquest setup` again to continue, or use --answers");
    }
    std::string text = *typed;
    text.erase(text.find_last_not_of(" \t\r") + 1);
    return text.erase(0, text.find_first_not_of(" \t"));
}

/// A token that was copied from a console arrives in several lines.
std::string hidden_lines() {
    constexpr int pause_ms = 700;
    std::string text = typed_line();
    pollfd input{STDIN_FILENO, POLLIN, 0};
    const auto is_cut = [&] {
        // Mail and chat programs break a long line at a hyphen.
        if (text == "inquest-") return true;
        const auto token = wire::decode_token(text);
        return !token && token.error() == wire::TokenRefusal::truncated;
    };
    while (is_cut()) {
        if (::poll(&input, 1, pause_ms) == 0) print("\nPaste the rest, if any, and press Enter: ");
        const std::string more = typed_line();
        if (more.empty()) break;
        text += more;
    }
    return text;
}

std::string typed_answer(const Question& question) {
    const bool hides = is_secret(question.key);
    if (hides) set_echo(false);
    print(clean(question.prompt + (hides ? " (not shown)" : "") +
                (question.proposal.empty() ? "" : " [" + question.proposal + "]")) +
          ": ");
    const std::string text = hides ? hidden_lines() : typed_line();
    if (hides) set_echo(true);
    if (hides) print("\n");
    return text.empty() ? question.proposal : text;
}

}  // namespace

std::string ask_user(const Question& question) {
    for (;;) {
        std::string answer = typed_answer(question);
        const Objection fault = answer_fault(question.key, answer, question.check);
        if (!fault) return answer;
        tell("Not accepted: " + fault->message + ".");
    }
}

bool user_agrees(const std::string& prompt, bool is_proposed) {
    return means_yes(ask_user({"plan.yes", prompt, is_proposed ? "yes" : "no"}));
}

}  // namespace inquest::cli::setup
