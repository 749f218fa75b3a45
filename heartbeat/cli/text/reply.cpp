#include "heartbeat/cli/text/reply.hpp"

#include "heartbeat/base/printable.hpp"

#include <algorithm>
#include <cmath>
#include <cstddef>

namespace inquest::cli {
namespace {

constexpr std::size_t text_bytes_max = 500;

/// Copying and printing JSON recurse, so deeper nesting than any reply needs is refused.
constexpr int nesting_max = 64;

/// Beyond this a number of milliseconds is nonsense, and nanoseconds would overflow.
constexpr std::int64_t age_ms_max = std::int64_t{1} << 42;

const Json* field(const Json& object, const char* name) {
    if (!object.is_object()) return nullptr;
    const auto found = object.find(name);
    return found == object.end() ? nullptr : &*found;
}

}  // namespace

std::optional<Json> parse_reply(std::string_view text) {
    bool too_deep = false;
    const auto watch = [&](int depth, Json::parse_event_t, Json&) {
        too_deep = too_deep || depth > nesting_max;
        return !too_deep;
    };
    Json json = Json::parse(text, watch, false);
    if (too_deep || !json.is_object()) return std::nullopt;
    return json;
}

std::string line(const Json& json) {
    return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string clean(std::string_view text) { return mask_controls(text.substr(0, text_bytes_max)); }

std::string text_of(const Json& object, const char* name) {
    const Json* value = field(object, name);
    if (value == nullptr || value->is_null()) return "";
    if (value->is_string()) return clean(value->get_ref<const std::string&>());
    return value->is_structured() ? "" : clean(line(*value));
}

bool flag_of(const Json& object, const char* name) {
    const Json* value = field(object, name);
    return value != nullptr && value->is_boolean() && value->get<bool>();
}

std::optional<std::int64_t> number_of(const Json& object, const char* name) {
    const auto fraction = fraction_of(object, name);
    constexpr double whole_max = 9.0e15;
    if (!fraction || std::abs(*fraction) > whole_max) return std::nullopt;
    return static_cast<std::int64_t>(*fraction);
}

std::optional<double> fraction_of(const Json& object, const char* name) {
    const Json* value = field(object, name);
    if (value == nullptr || !value->is_number()) return std::nullopt;
    const double number = value->get<double>();
    return std::isfinite(number) ? std::optional(number) : std::nullopt;
}

std::optional<Duration> age_of(const Json& object, const char* name) {
    const auto ms = number_of(object, name);
    if (!ms || *ms < 0 || *ms > age_ms_max) return std::nullopt;
    return std::chrono::milliseconds(*ms);
}

const Json& list_of(const Json& object, const char* name) {
    static const Json empty = Json::array();
    const Json* value = field(object, name);
    return value != nullptr && value->is_array() ? *value : empty;
}

const Json& object_of(const Json& object, const char* name) {
    static const Json empty = Json::object();
    const Json* value = field(object, name);
    return value != nullptr && value->is_object() ? *value : empty;
}

}  // namespace inquest::cli
