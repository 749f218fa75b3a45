// Pacemaker's scores, booleans, times, lists and patterns.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/cli/import/plan/plan.hpp"

#include <cstddef>
#include <initializer_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::cli::importing::pacemaker {

inline constexpr int infinity = 1'000'000;

std::optional<int> parse_score(const std::string& text);
/// -INFINITY wins over INFINITY.
int add_scores(int one, int other);
std::optional<bool> parse_boolean(const std::string& text);
/// A number without a unit counts seconds.
std::optional<Duration> parse_time(const std::string& text);

/// Ignores the case of `text`.
bool is_one_of(const std::string& text, std::initializer_list<std::string_view> lower_case_words);
/// Without empty parts. A backslash escapes a separator.
Words split_list(std::string_view text, std::string_view separators);
/// Those of `names` that match a POSIX extended expression. Nothing: it is invalid or too complex.
std::optional<Words> matching(const std::string& pattern, const Words& names);
/// The nearest name that cluster.toml accepts. It gets `prefix` if it is reserved or begins
/// wrongly.
std::string inquest_name(const std::string& text, const std::string& prefix, std::size_t bytes_max);

/// Settings by name. Each reader takes out what it has understood, and the rest is reported. A
/// value of the wrong type stays in.
struct Attributes {
    std::map<std::string, std::string> values;

    std::string get(const std::string& name) const;
    std::string take(const std::string& name);

    template <typename T>
    std::optional<T> take(const std::string& name, std::optional<T> (*parse)(const std::string&)) {
        const std::optional<T> value = parse(get(name));
        if (value) values.erase(name);
        return value;
    }

    /// Adds those that are not set yet.
    void inherit(const Attributes& defaults);
};

}  // namespace inquest::cli::importing::pacemaker
