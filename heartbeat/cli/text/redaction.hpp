// Removes secrets from text that leaves the node. Pure.
#pragma once

#include <set>
#include <string>

namespace inquest::cli {

class Redaction {
 public:
    /// Learns the values of `name=value` lines, also of those that are commented out.
    void learn_values(const std::string& text);
    /// Learns each word that is long enough to be a key.
    void learn_keys(const std::string& text);

    /// Without the learned secrets, join tokens, and the rest of a line that sets a password.
    std::string apply(std::string text) const;

 private:
    std::set<std::string> secrets_;
};

/// A TOML text without its comments, where people note passwords. The lines keep their numbers.
std::string without_comments(const std::string& text);

}  // namespace inquest::cli
