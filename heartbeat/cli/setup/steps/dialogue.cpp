#include "heartbeat/cli/setup/steps/dialogue.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/cli/client/confirming.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/client/hidden_input.hpp"
#include "heartbeat/cli/text/screen.hpp"
#include "heartbeat/config/defaults.hpp"
#include "heartbeat/wire/bus/join_token.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <iostream>
#include <optional>
#include <poll.h>
#include <unistd.h>

namespace inquest::cli::setup {
namespace {

constexpr std::size_t console_columns = 79;
constexpr std::size_t file_bytes_max = 256 * 1024;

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
    if (hides || ::isatty(STDIN_FILENO) == 0) print("\n");
    return text.empty() ? question.proposal : text;
}

std::optional<Error> fault_of(const Question& question, const std::string& answer) {
    const auto fault = config_error_of(question.key, answer);
    return !fault && question.check ? question.check(answer) : fault;
}

bool means_yes(const std::string& answer) {
    return answer.starts_with('y') || answer.starts_with('Y');
}

Result<std::string> answers_text(const std::string& file) {
    if (file != "-") return files::read_start(file, file_bytes_max + 1);
    std::string text(file_bytes_max + 1, '\0');
    std::cin.read(text.data(), std::ssize(text));
    text.resize(static_cast<std::size_t>(std::cin.gcount()));
    return text;
}

}  // namespace

void stop(const std::string& why, const std::string& remedy) {
    throw Stop{refused("setup has stopped", why, remedy)};
}

void tell(const std::string& text) { print(paragraph("", clean(text), console_columns)); }

void heading(const std::string& title) { print("\n== " + title + "\n"); }

Dialogue::Dialogue(std::string file) : file_(std::move(file)) {
    if (file_.empty()) return;
    const auto text = answers_text(file_);
    const bool is_file = file_ != "-";
    if (!is_file) file_ = "standard input";
    if (!text) stop(file_ + ": " + text.error().message(), "name a readable file");
    if (text->size() > file_bytes_max)
        stop(file_ + " is larger than 256 KiB", "name the file with the answers");
    auto answers = parse_answers(file_, *text);
    if (!answers) stop(to_string(answers.error()), "");
    answers_ = std::move(*answers);
    using std::filesystem::perms;
    const bool is_public = is_file && (std::filesystem::status(file_).permissions() &
                                       perms::others_read) != perms::none;
    for (const auto& [key, answer] : answers_) {
        const bool names_file = key == "token" && answer.text.starts_with('/');
        if (is_public && is_secret(key) && !names_file)
            stop(fmt::format("{}:{}: {}: every user can read this secret", file_, answer.line, key),
                 "chmod 600 " + file_);
        if (is_secret(key) && !answer.is_quoted)
            say(clean(fmt::format("warning: {}:{}: {} has no quotes, so it is not read literally "
                                  "and a `#` ends it; put it in 'single quotes'",
                                  file_, answer.line, key)) +
                "\n");
    }
}

bool Dialogue::is_at_terminal() const { return !is_scripted() && ::isatty(STDIN_FILENO) != 0; }

void Dialogue::inherit(Answers choices) {
    if (is_at_terminal()) inherited_ = std::move(choices);
}

std::string Dialogue::ask(const Question& question) const {
    if (const auto known = inherited_.find(question.key); known != inherited_.end()) {
        tell(question.prompt + " As on the inviting node: " + known->second.text + ".");
        return known->second.text;
    }
    while (!is_scripted()) {
        std::string answer = typed_answer(question);
        const auto fault = fault_of(question, answer);
        if (!fault) return answer;
        tell("Not accepted: " + fault->message + ".");
    }
    const bool is_given = has_answer(question.key);
    const Answer answer = is_given ? answers_.at(question.key) : Answer{question.proposal};
    if (const auto fault = fault_of(question, answer.text))
        stop(to_string(config::Complaint{.file = file_,
                                         .line = answer.line,
                                         .key = question.key,
                                         .what = is_given ? "is not accepted" : "is missing",
                                         .remedy = fault->message}),
             "");
    tell(question.prompt + ": " +
         (is_secret(question.key) && is_given ? "(not shown)" : answer.text));
    return answer.text;
}

bool Dialogue::confirms(const Question& question) const { return means_yes(ask(question)); }

bool Dialogue::will_confirm(const std::string& key) const {
    return has_answer(key) && means_yes(answers_.at(key).text);
}

void Dialogue::assume(std::set<std::string> keys) {
    if (is_scripted()) assumed_ = std::move(keys);
}

bool Dialogue::assumes(const std::string& key) const {
    return assumed_.contains(key) && !has_answer(key);
}

bool Dialogue::chooses(const std::string& key, const std::string& prompt) const {
    const bool is_yes = is_scripted() ? assumes(key) : config::is_proposed(key);
    return confirms({key, prompt, is_yes ? "yes" : "no"});
}

bool Dialogue::offers(const std::string& key, const std::string& prompt) const {
    if (is_scripted() || is_at_terminal()) return chooses(key, prompt);
    tell(prompt + " No; to say yes, use a terminal or an answer file.");
    return false;
}

}  // namespace inquest::cli::setup
