// The forms that a field of a local message can have: its JSON type, its bounds and its error text.
//
// A form has `write(value)`, which returns JSON, and `read(field, value)`, which returns a
// JsonResult. Only the reader checks bounds. A message can define further forms of its own.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/base/words.hpp"
#include "heartbeat/wire/local/json_fields.hpp"

#include <nlohmann/json.hpp>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::wire::form {

/// A boolean, held as a bool or as one of two enumerators.
template <auto Yes = true, auto No = false>
struct Flag {
    nlohmann::json write(decltype(Yes) value) const { return value == Yes; }
    JsonResult read(const JsonField& field, decltype(Yes)& value) const {
        if (!field.value.is_boolean()) return field.is_not("true or false");
        value = field.value.get<bool>() ? Yes : No;
        return {};
    }
};

struct Number {
    std::uint64_t least;
    std::uint64_t most;  ///< must fit the member's type

    nlohmann::json write(std::uint64_t value) const { return value; }
    template <typename Integer, typename Tag>
    nlohmann::json write(Strong<Integer, Tag> id) const {
        return id.value;
    }

    JsonResult check(const JsonField& field) const;
    template <typename Integer>
    JsonResult read(const JsonField& field, Integer& value) const {
        JsonResult result = check(field);
        if (result) value = static_cast<Integer>(field.value.get<std::uint64_t>());
        return result;
    }
    template <typename Integer, typename Tag>
    JsonResult read(const JsonField& field, Strong<Integer, Tag>& id) const {
        return read(field, id.value);
    }
};

struct Milliseconds {
    Duration least;
    Duration most;

    nlohmann::json write(Duration value) const;
    JsonResult read(const JsonField& field, Duration& value) const;
};

/// A string without control characters, which is safe in a log line and in an agent's input.
struct Line {
    std::size_t least;  ///< bytes
    std::size_t most;

    bool accepts(std::string_view text) const;
    nlohmann::json write(const std::string& value) const { return value; }
    JsonResult read(const JsonField& field, std::string& value) const;
};

/// A Line for people. The writer makes any text fit, so the reader never refuses it.
struct Prose {
    std::size_t most;

    nlohmann::json write(const std::string& value) const;
    JsonResult read(const JsonField& field, std::string& value) const;
};

/// A Line that is not empty and has no spaces.
struct Token {
    std::size_t most;

    bool accepts(std::string_view text) const;
    nlohmann::json write(const std::string& value) const { return value; }
    JsonResult read(const JsonField& field, std::string& value) const;
};

/// One of `words`, held as its index.
struct OneOf {
    std::span<const std::string_view> words;

    nlohmann::json write(std::size_t index) const { return words[index]; }
    JsonResult read(const JsonField& field, std::size_t& index) const;
};

/// An enumerator, by its word().
struct Choice {
    template <typename Enum>
    nlohmann::json write(Enum value) const {
        return word(value);
    }
    template <typename Enum>
    JsonResult read(const JsonField& field, Enum& value) const {
        const std::vector<std::string_view> words = words_of<Enum>();
        std::size_t index = 0;
        JsonResult result = OneOf{words}.read(field, index);
        value = static_cast<Enum>(index);
        return result;
    }
};

JsonResult check_list(const JsonField& field, std::size_t items_max);
JsonResult check_object(const JsonField& field, std::size_t fields_max);

template <typename Text>
bool is_string_of(const Text& form, const nlohmann::json& value) {
    return value.is_string() && form.accepts(value.get_ref<const std::string&>());
}

/// A list of strings.
template <typename Text>
struct List {
    std::size_t most;
    Text item;
    const char* bad_item = "";  ///< the error, after the field's name

    nlohmann::json write(const std::vector<std::string>& values) const { return values; }
    JsonResult read(const JsonField& field, std::vector<std::string>& values) const {
        if (JsonResult result = check_list(field, most); !result) return result;
        for (const nlohmann::json& value : field.value) {
            if (!is_string_of(item, value)) return field.error(bad_item);
            values.push_back(value.get<std::string>());
        }
        return {};
    }
};

/// An object of strings, held as a map or as a vector of pairs in ascending order.
template <typename Key, typename Text>
struct Map {
    std::size_t most;
    Key key;
    Text item;
    const char* bad_item = "";  ///< the error, after the field's name

    template <typename Pairs>
    nlohmann::json write(const Pairs& pairs) const {
        nlohmann::json object = nlohmann::json::object();
        for (const auto& [name, value] : pairs) object[name] = value;
        return object;
    }
    template <typename Pairs>
    JsonResult read(const JsonField& field, Pairs& pairs) const {
        if (JsonResult result = check_object(field, most); !result) return result;
        for (const auto& [name, value] : field.value.get_ref<const nlohmann::json::object_t&>()) {
            if (!key.accepts(name) || !is_string_of(item, value)) return field.error(bad_item);
            pairs.insert(pairs.end(),
                         typename Pairs::value_type{name, value.template get<std::string>()});
        }
        return {};
    }
};

/// A list of objects that json_fields() describes.
struct ObjectList {
    std::size_t most;
    /// Says in an error which item is meant; `number` counts from 1.
    std::string (*place)(const std::string& label, std::size_t number);

    template <typename Item>
    nlohmann::json write(const std::vector<Item>& items) const {
        nlohmann::json list = nlohmann::json::array();
        for (const Item& item : items) list.push_back(write_object(item));
        return list;
    }
    template <typename Item>
    JsonResult read(const JsonField& field, std::vector<Item>& items) const {
        if (JsonResult result = check_list(field, most); !result) return result;
        for (const nlohmann::json& value : field.value) {
            if (const JsonResult result = read_object(value, items.emplace_back()); !result)
                return tl::unexpected(place(field.label, items.size()) + ": " + result.error());
        }
        return {};
    }
};

/// Another form, with one text for all its errors.
template <typename Form>
class Reworded {
 public:
    Reworded(Form form, std::string error) : form_(form), error_(std::move(error)) {}

    template <typename Value>
    nlohmann::json write(const Value& value) const {
        return form_.write(value);
    }
    template <typename Value>
    JsonResult read(const JsonField& field, Value& value) const {
        return form_.read(field, value) ? JsonResult() : field.error(error_);
    }

 private:
    Form form_;
    std::string error_;
};

}  // namespace inquest::wire::form
