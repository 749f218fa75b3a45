// A reply as text.
#pragma once

#include "heartbeat/base/time.hpp"

#include <nlohmann/json.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace inquest::daemon {

/// On one line. Bytes that are no UTF-8 are replaced, since names may come from other hosts.
inline std::string dump(const nlohmann::ordered_json& json) {
    return json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

/// A long object or array, written value by value: a tree of it costs several times as much.
class JsonText {
 public:
    static JsonText object() { return {'{', '}'}; }
    static JsonText array() { return {'[', ']'}; }

    /// Pre: the name needs no escape.
    JsonText& add(std::string_view name, const nlohmann::ordered_json& value) {
        return add_text(name, dump(value));
    }
    JsonText& add_text(std::string_view name, std::string_view json) {
        push("\"");
        text_.append(name).append("\":").append(json);
        return *this;
    }
    /// The next element of an array.
    void push(std::string_view json) { text_.append(text_.size() > 1 ? "," : "").append(json); }

    std::string text() const { return text_ + end_; }

 private:
    JsonText(char begin, char end) : text_(1, begin), end_(end) {}

    std::string text_;
    char end_;
};

inline nlohmann::ordered_json us(std::optional<Duration> length) {
    if (!length) return nullptr;
    return std::chrono::duration_cast<std::chrono::microseconds>(*length).count();
}

inline nlohmann::ordered_json ms(std::optional<Duration> length) {
    if (!length) return nullptr;
    return std::chrono::duration_cast<std::chrono::milliseconds>(*length).count();
}

}  // namespace inquest::daemon
