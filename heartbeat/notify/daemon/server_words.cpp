#include "heartbeat/notify/daemon/server_words.hpp"

#include "heartbeat/wire/bytes/sanitize.hpp"

#include <algorithm>
#include <sstream>

namespace inquest::notify {
namespace {

void blank_html_tags(std::string& page) {
    bool is_tag = false;
    for (char& letter : page) {
        if (!is_tag && letter != '<') continue;
        is_tag = letter != '>';
        letter = ' ';
    }
}

}  // namespace

std::string server_words(std::string answer, const std::vector<std::string>& secrets) {
    constexpr std::size_t bytes_max = 300;
    constexpr std::string_view mask = "***";
    for (const std::string& secret : secrets) {
        if (secret.empty()) continue;
        for (auto at = answer.find(secret); at != std::string::npos;
             at = answer.find(secret, at + mask.size()))
            answer.replace(at, secret.size(), mask);
    }
    if (answer.starts_with('<')) blank_html_tags(answer);
    std::istringstream words(answer);
    std::string line;
    for (std::string word; words >> word;) line.append(line.empty() ? "" : " ").append(word);
    return wire::sanitize(line, bytes_max);
}

std::vector<std::string> url_secrets(std::string_view url) {
    // A shorter part, such as the 1 of "version=1", would mask much and hide nothing.
    constexpr std::size_t bytes_min = 4;
    std::vector<std::string> parts{std::string(url)};
    for (std::size_t at = url.find(':'); at < url.size();) {
        const std::size_t end = std::min(url.find_first_of(":@/?&=#+%", at), url.size());
        if (end - at >= bytes_min) parts.emplace_back(url.substr(at, end - at));
        at = end + (url.substr(end).starts_with('%') ? 3 : 1);
    }
    // The mask of a short part must not break up a longer one that contains it.
    std::sort(parts.begin(), parts.end(),
              [](const auto& one, const auto& other) { return one.size() > other.size(); });
    return parts;
}

}  // namespace inquest::notify
