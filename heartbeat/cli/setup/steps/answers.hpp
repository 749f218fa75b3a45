// The keys of setup's answers, their checks, and the text of an answer file. Pure.
#pragma once

#include "heartbeat/base/error.hpp"
#include "heartbeat/config/complaint.hpp"

#include <tl/expected.hpp>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::cli::setup {

struct Answer {
    std::string text;  ///< as it would be typed: a list has commas, a boolean is yes or no
    int line = 0;
    bool is_quoted = true;
};
using Answers = std::map<std::string, Answer>;
/// The same without their lines.
using Keys = std::map<std::string, std::string>;

inline std::string value_in(const Keys& keys, const std::string& key,
                            const std::string& otherwise) {
    return keys.contains(key) ? keys.at(key) : otherwise;
}

/// What is expected instead of an answer; nothing if it fits. It never repeats a secret.
using Objection = std::optional<Error>;
using Check = std::function<Objection(const std::string&)>;

struct Question {
    std::string key;  ///< gives the form of the answer
    std::string prompt;
    std::string proposal{};  ///< taken for Enter, and where a file lacks the key
    Check check{};
};

/// Accepts only these answers.
Check one_of(std::vector<std::string> choices);

/// Checks the form that the key demands, and then `check`.
Objection answer_fault(const std::string& key, const std::string& answer, const Check& check = {});

inline bool means_yes(const std::string& answer) {
    return answer.starts_with('y') || answer.starts_with('Y');
}

bool is_secret(const std::string& key);

/// All answers by their dotted keys, or the first mistake.
tl::expected<Answers, config::Complaint> parse_answers(const std::string& file,
                                                       std::string_view text);

/// The items of a list with commas or spaces between them. `none` is an empty list.
std::vector<std::string> items_of(std::string list);
std::string list_answer(const std::vector<std::string>& items);

/// "192.0.2.9:623", "[2001:db8::9]:623", or a host alone, which has an empty port.
std::pair<std::string, std::string> host_and_port(const std::string& address);

}  // namespace inquest::cli::setup
