#include "heartbeat/cli/setup/steps/answer_file.hpp"

#include "heartbeat/base/files/reading.hpp"
#include "heartbeat/cli/client/conversation.hpp"
#include "heartbeat/cli/setup/steps/output.hpp"
#include "heartbeat/cli/text/screen.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <iostream>

namespace inquest::cli::setup {
namespace {

constexpr std::size_t file_bytes_max = 256 * 1024;

Result<std::string> text_in(const std::string& file) {
    if (file != "-") return files::read_start(file, file_bytes_max + 1);
    std::string text(file_bytes_max + 1, '\0');
    std::cin.read(text.data(), std::ssize(text));
    text.resize(static_cast<std::size_t>(std::cin.gcount()));
    return text;
}

}  // namespace

AnswerFile::AnswerFile(std::string file) : file_(std::move(file)) {
    if (file_.empty()) return;
    const auto text = text_in(file_);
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

std::string AnswerFile::answer(const std::string& key, const std::string& fallback,
                               const Check& check) const {
    const bool is_given = has_answer(key);
    const Answer found = is_given ? answers_.at(key) : Answer{fallback};
    if (const auto fault = answer_fault(key, found.text, check))
        stop(to_string(config::Complaint{.file = file_,
                                         .line = found.line,
                                         .key = key,
                                         .what = is_given ? "is not accepted" : "is missing",
                                         .remedy = fault->message}),
             "");
    tell(key + ": " + (is_secret(key) && is_given ? "(not shown)" : found.text));
    return found.text;
}

void AnswerFile::add_answers(const Keys& more) {
    for (const auto& [key, given] : more) answers_[key] = {given};
}

}  // namespace inquest::cli::setup
