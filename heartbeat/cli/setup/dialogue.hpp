// Asks a question at the terminal.
#pragma once

#include "heartbeat/cli/setup/steps/answers.hpp"
#include "heartbeat/cli/setup/steps/output.hpp"

#include <string>

namespace inquest::cli::setup {

struct Question {
    std::string key;  ///< gives the form of the answer
    std::string prompt;
    std::string proposal{};  ///< taken for Enter
    Check check{};
};

/// Asks again after a wrong answer.
std::string ask_user(const Question& question);
bool user_agrees(const std::string& prompt, bool is_proposed);

inline std::string value_in(const Keys& keys, const std::string& key,
                            const std::string& otherwise) {
    return keys.contains(key) ? keys.at(key) : otherwise;
}

}  // namespace inquest::cli::setup
