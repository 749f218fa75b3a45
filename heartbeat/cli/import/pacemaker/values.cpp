#include "heartbeat/cli/import/pacemaker/values.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/cli/import/plan/ha_files.hpp"
#include "heartbeat/config/duration.hpp"

#include <algorithm>
#include <cstdint>
#include <regex.h>

namespace inquest::cli::importing::pacemaker {

std::optional<int> parse_score(const std::string& text) {
    if (is_one_of(text, {"infinity", "+infinity"})) return infinity;
    if (is_one_of(text, {"-infinity"})) return -infinity;
    const auto number = parse_number<std::int64_t>(text.substr(text.starts_with('+') ? 1 : 0));
    if (!number) return std::nullopt;
    return static_cast<int>(std::clamp<std::int64_t>(*number, -infinity, infinity));
}

int add_scores(int one, int other) {
    if (std::min(one, other) == -infinity) return -infinity;
    if (std::max(one, other) == infinity) return infinity;
    return std::clamp(one + other, -infinity, infinity);
}

std::optional<bool> parse_boolean(const std::string& text) {
    if (is_one_of(text, {"true", "on", "yes", "y", "1"})) return true;
    if (is_one_of(text, {"false", "off", "no", "n", "0"})) return false;
    return std::nullopt;
}

std::optional<Duration> parse_time(const std::string& text) {
    static const Attributes units{
        {{"", "s"}, {"sec", "s"}, {"msec", "ms"}, {"min", "m"}, {"hr", "h"}}};
    const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
    std::string unit = lower_case(text.substr(digits));
    std::erase(unit, ' ');
    if (units.values.contains(unit)) unit = units.get(unit);
    const auto time = config::parse_duration(text.substr(0, digits) + unit);
    return time ? std::optional(*time) : std::nullopt;
}

bool is_one_of(const std::string& text, std::initializer_list<std::string_view> lower_case_words) {
    return std::ranges::count(lower_case_words, lower_case(text)) > 0;
}

Words split_list(std::string_view text, std::string_view separators) {
    Words parts{""};
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] == '\\' && at + 1 < text.size())
            parts.back() += text[++at];
        else if (separators.find(text[at]) == std::string_view::npos)
            parts.back() += text[at];
        else if (!parts.back().empty())
            parts.emplace_back();
    }
    if (parts.back().empty()) parts.pop_back();
    return parts;
}

std::optional<Words> matching(const std::string& pattern, const Words& names) {
    // regcomp() unrolls repetitions, so nested ones take exponential memory.
    if (pattern.size() > 255 || std::ranges::count(pattern, '{') > 1 ||
        std::ranges::count(pattern, '+') > 8)
        return std::nullopt;
    regex_t compiled;
    if (::regcomp(&compiled, pattern.c_str(), REG_EXTENDED | REG_NOSUB) != 0) return std::nullopt;
    Words found;
    for (const std::string& name : names) {
        if (::regexec(&compiled, name.c_str(), 0, nullptr, 0) == 0) found.push_back(name);
    }
    ::regfree(&compiled);
    return found;
}

std::string inquest_name(const std::string& text, const std::string& prefix,
                         std::size_t bytes_max) {
    std::string name = lower_case(text);
    std::ranges::replace_if(
        name, [](char c) { return (c < 'a' || c > 'z') && (c < '0' || c > '9'); }, '-');
    if (name.empty()) return prefix;
    if (name.front() < 'a' || is_one_of(name, {"all", "coordinator", "self", "operator"}))
        name = prefix + "-" + name;
    return name.substr(0, bytes_max);
}

std::string Attributes::get(const std::string& name) const {
    const auto found = values.find(name);
    return found == values.end() ? "" : found->second;
}

std::string Attributes::take(const std::string& name) {
    std::string value = get(name);
    values.erase(name);
    return value;
}

void Attributes::inherit(const Attributes& defaults) {
    values.insert(defaults.values.begin(), defaults.values.end());
}

}  // namespace inquest::cli::importing::pacemaker
