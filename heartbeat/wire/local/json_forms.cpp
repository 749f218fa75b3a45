#include "heartbeat/wire/local/json_forms.hpp"

#include "heartbeat/wire/bytes/sanitize.hpp"

#include <algorithm>
#include <chrono>

namespace inquest::wire::form {
namespace {

std::int64_t whole_ms(Duration length) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(length).count();
}

}  // namespace

JsonResult Number::check(const JsonField& field) const {
    if (field.value.is_number_unsigned()) {
        const auto value = field.value.get<std::uint64_t>();
        if (value >= least && value <= most) return {};
    }
    return field.is_not("a whole number from " + std::to_string(least) + " to " +
                        std::to_string(most));
}

nlohmann::json Milliseconds::write(Duration value) const { return whole_ms(value); }

JsonResult Milliseconds::read(const JsonField& field, Duration& value) const {
    const Number range{static_cast<std::uint64_t>(whole_ms(least)),
                       static_cast<std::uint64_t>(whole_ms(most))};
    std::int64_t count = 0;
    JsonResult result = range.read(field, count);
    value = std::chrono::milliseconds(count);
    return result;
}

bool Line::accepts(std::string_view text) const {
    const auto is_control = [](unsigned char byte) { return byte < 0x20 || byte == 0x7f; };
    return text.size() >= least && text.size() <= most &&
           std::none_of(text.begin(), text.end(), is_control);
}

JsonResult Line::read(const JsonField& field, std::string& value) const {
    if (!is_string_of(*this, field.value)) {
        return field.is_not("one line of " + std::to_string(least) + " to " + std::to_string(most) +
                            " bytes");
    }
    value = field.value.get<std::string>();
    return {};
}

nlohmann::json Prose::write(const std::string& value) const { return sanitize(value, most); }

JsonResult Prose::read(const JsonField& field, std::string& value) const {
    return Line{0, most}.read(field, value);
}

bool Token::accepts(std::string_view text) const {
    return Line{1, most}.accepts(text) && text.find(' ') == std::string_view::npos;
}

JsonResult Token::read(const JsonField& field, std::string& value) const {
    if (!is_string_of(*this, field.value))
        return field.is_not("a text of 1 to " + std::to_string(most) + " bytes without spaces");
    value = field.value.get<std::string>();
    return {};
}

JsonResult OneOf::read(const JsonField& field, std::size_t& index) const {
    if (field.value.is_string()) {
        const std::string_view text = field.value.get_ref<const std::string&>();
        if (const auto found = std::find(words.begin(), words.end(), text); found != words.end()) {
            index = static_cast<std::size_t>(found - words.begin());
            return {};
        }
    }
    std::string known = "one of";
    for (const std::string_view one : words) known.append(" ").append(one);
    return field.is_not(known);
}

JsonResult check_list(const JsonField& field, std::size_t items_max) {
    if (field.value.is_array() && field.value.size() <= items_max) return {};
    return field.is_not("a list of at most " + std::to_string(items_max));
}

JsonResult check_object(const JsonField& field, std::size_t fields_max) {
    if (field.value.is_object() && field.value.size() <= fields_max) return {};
    return field.is_not("an object of at most " + std::to_string(fields_max) + " fields");
}

}  // namespace inquest::wire::form
