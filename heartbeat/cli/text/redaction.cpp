#include "heartbeat/cli/text/redaction.hpp"

#include <algorithm>
#include <cctype>
#include <sstream>
#include <string_view>
#include <vector>

namespace inquest::cli {
namespace {

constexpr std::string_view removed_mark = "[removed]";
/// A shorter value is part of too many words.
constexpr std::size_t secret_bytes_min = 4;
constexpr std::size_t key_bytes_min = 24;

/// Where a secret may begin in the line; npos: nowhere.
std::size_t secret_at(std::string text) {
    for (char& letter : text)
        letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    std::size_t first = text.find("inquest-join-");
    for (const std::string_view name :
         {"password", "passwd", "secret", "community", "token", "_key"}) {
        for (auto at = text.find(name); at < first; at = text.find(name, at + 1)) {
            const std::size_t next = text.find_first_not_of(" \t\"'", at + name.size());
            if (next != std::string::npos && text[next] == '=') first = next + 1;
        }
    }
    return first;
}

}  // namespace

void Redaction::learn_values(const std::string& text) {
    constexpr const char* around = " \t\r\"'";
    std::istringstream lines(text);
    for (std::string one; std::getline(lines, one);) {
        one.erase(0, one.find_first_not_of(around, one.find('=') + 1));
        one.erase(one.find_last_not_of(around) + 1);
        if (one.size() >= secret_bytes_min) secrets_.insert(one);
    }
}

void Redaction::learn_keys(const std::string& text) {
    std::istringstream words(text);
    for (std::string one; words >> one;) {
        if (one.size() >= key_bytes_min) secrets_.insert(one);
    }
}

std::string Redaction::apply(std::string text) const {
    // The longest first, since one may contain another.
    std::vector<std::string> known(secrets_.begin(), secrets_.end());
    std::sort(known.begin(), known.end(),
              [](const auto& a, const auto& b) { return a.size() > b.size(); });
    for (const std::string& secret : known) {
        for (auto at = text.find(secret); at != std::string::npos;
             at = text.find(secret, at + removed_mark.size()))
            text.replace(at, secret.size(), removed_mark);
    }
    std::string result;
    std::istringstream lines(text);
    for (std::string one; std::getline(lines, one);) {
        if (const std::size_t at = secret_at(one); at != std::string::npos)
            one.replace(at, std::string::npos, removed_mark);
        result += one + "\n";
    }
    return result;
}

std::string without_comments(const std::string& text) {
    std::string result;
    std::istringstream lines(text);
    for (std::string one; std::getline(lines, one);) result += one.substr(0, one.find('#')) + "\n";
    return result;
}

}  // namespace inquest::cli
