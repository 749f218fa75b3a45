// The answers that the steps apply: those of `--answers`, or those that a plan gives.
#pragma once

#include "heartbeat/cli/setup/steps/answers.hpp"

#include <set>
#include <string>

namespace inquest::cli::setup {

class AnswerFile {
 public:
    /// The file `-` is standard input. Without a name it has no answers.
    explicit AnswerFile(std::string file);

    bool has_answer(const std::string& key) const { return answers_.contains(key); }
    /// Empty if the file lacks the key.
    std::string written_answer(const std::string& key) const {
        return has_answer(key) ? answers_.at(key).text : "";
    }
    /// The written answer, or else `fallback`. Prints it, and stops the setup if it is wrong.
    std::string answer(const std::string& key, const std::string& fallback = "",
                       const Check& check = {}) const;
    std::string answer(const Question& one) const {
        return answer(one.key, one.proposal, one.check);
    }
    void add_answers(const Keys& more);

    /// True only for a written yes.
    bool says_yes(const std::string& key) const { return means_yes(written_answer(key)); }
    /// From now on, these keys are yes where the file lacks them, and all others are no.
    void assume(std::set<std::string> keys) { assumed_ = std::move(keys); }
    bool assumes(const std::string& key) const {
        return assumed_.contains(key) && !has_answer(key);
    }
    bool is_yes(const std::string& key) const { return says_yes(key) || assumes(key); }

 private:
    std::string file_;
    Answers answers_;
    std::set<std::string> assumed_;
};

}  // namespace inquest::cli::setup
