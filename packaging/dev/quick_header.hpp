// The precompiled header of the quick build (docs/internals/build.md). Nothing calls its functions:
// they instantiate once the templates that most modules would instantiate again.
#pragma once

// Of our own headers it has only those that hardly ever change.
#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/base/words.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <charconv>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <fstream>
#include <future>
#include <iostream>
#include <map>
#include <optional>
#include <random>
#include <ranges>
#include <set>
#include <sstream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::precompiled {

template <typename Value>
void use_value(Value& value) {
    Value copy(value);
    Value moved(std::move(copy));
    value = moved;
    value = std::move(moved);
}

template <typename... Values>
void use_values() {
    (static_cast<void>(&use_value<Values>), ...);
}

template <typename Item>
bool use_vector(std::vector<Item>& items, const Item& item) {
    const std::vector<Item> one{item};
    use_value(items);
    items = {item};
    items.reserve(2);
    items.resize(2);
    items.push_back(item);
    items.push_back(Item(item));
    items.insert(items.end(), one.begin(), one.end());
    items.erase(items.begin());
    std::sort(items.begin(), items.end());
    std::ranges::sort(items);
    return items == one && std::ranges::find(one, item) == one.end();
}

template <typename... Items>
void use_vectors() {
    (static_cast<void>(&use_vector<Items>), ...);
}

template <typename Json>
std::string write_json(std::string text, const std::vector<std::string>& texts) {
    Json json = {{"texts", {text, std::as_const(text), std::string_view(text), text + text, texts}},
                 {"numbers", {1, 1U, 1L, 1UL, 1.0}},
                 {"others", {true, nullptr, Json::array(), Json::object()}}};
    use_value(json);
    json[text].push_back(json);
    json["pair"].push_back({json, json});
    json.erase("pair");
    return json.dump();
}

template <typename Json>
bool read_json(std::string text) {
    const Json json = {Json::parse(text, nullptr, false),
                       Json::parse(std::as_const(text), nullptr, false),
                       Json::parse(std::string_view(text), nullptr, false)};
    for (const auto& item : json.items()) text += item.key();
    for (const Json& item : json) text += item["key"].template get<std::string>();
    return json.contains("key") && json.find("key") != json.end() && json.at("key") == json &&
           json.template get<bool>() && json.template get<double>() > 0 &&
           json.template get<std::int64_t>() > 0;
}

inline bool use_trees(std::map<std::string, std::string>& map, std::set<std::string>& set,
                      const std::string& key) {
    map.emplace(key, key);
    map[key] = map.at(key);
    map.erase(key);
    set.insert(key);
    set.insert(key + key);
    set.erase(key);
    return map.contains(key) && set.contains(key);
}

inline std::filesystem::path use_text(const std::string& text,
                                      const std::vector<std::string>& texts) {
    const std::string formatted = fmt::format("{}{}{}{}{}{}{}", text, std::string_view(text), "", 1,
                                              1UL, 1.0, fmt::join(texts, ","));
    return std::filesystem::path(formatted) / text / "name" /
           ("(" + text + ")" + text + (text + ".") + '.' + std::to_string(1) + std::to_string(1UL));
}

inline void use_all() {
    read_json<nlohmann::json>(write_json<nlohmann::json>({}, {}));
    read_json<nlohmann::ordered_json>(write_json<nlohmann::ordered_json>({}, {}));
    use_vectors<std::string, std::string_view, std::uint8_t, std::byte, MemberId>();
    use_values<std::map<std::string, std::string>, std::set<std::string>,
               std::optional<std::string>>();
}

}  // namespace inquest::precompiled
