// What the files of questions share.
#pragma once

#include "heartbeat/cli/setup/plan/plan.hpp"
#include "heartbeat/cli/setup/steps/dialogue.hpp"

namespace inquest::cli::setup {

using Objection = std::optional<Error>;

inline std::string value_in(const Keys& keys, const std::string& key,
                            const std::string& otherwise) {
    return keys.contains(key) ? keys.at(key) : otherwise;
}

inline bool says_yes(const Dialogue& dialogue, const std::string& prompt, bool is_proposed) {
    return dialogue.confirms({"plan.yes", prompt, is_proposed ? "yes" : "no"});
}

}  // namespace inquest::cli::setup
