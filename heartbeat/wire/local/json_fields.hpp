// Describes a JSON object once, for reader and writer, as packing.hpp does for bytes.
//
// The author of a message defines `json_fields(pack, value)` in this namespace. It lists each field
// with its name, its member and its form (json_forms.hpp). write_object() and read_object() do the
// rest. Reading is strict: a field that is missing, unknown or out of bounds is an error, and the
// first error in the order of the list is returned. Nothing here throws.
#pragma once

#include "heartbeat/wire/bytes/variants.hpp"

#include <nlohmann/json.hpp>
#include <tl/expected.hpp>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace inquest::wire {

/// The error is a sentence for a person.
using JsonResult = tl::expected<void, std::string>;

/// A value to be read. That of a missing field is null, which no form accepts.
struct JsonField {
    const nlohmann::json& value;
    std::string label;  ///< what error messages call it

    JsonResult error(const std::string& predicate) const {
        return tl::unexpected(label + " " + predicate);
    }
    JsonResult is_not(const std::string& expected) const { return error("is not " + expected); }
};

/// Invalid UTF-8 is replaced, so writing never fails.
std::string on_one_line(const nlohmann::json& json);

/// Returns a discarded value if the text is not JSON or is too long.
nlohmann::json parse_json(std::string_view text, std::size_t bytes_max);

class JsonWriter {
 public:
    template <typename T>
    using Of = const T;

    template <typename Value, typename Form>
    void field(const char* name, const Value& value, const Form& form) {
        object_[name] = form.write(value);
    }
    /// Omits a value that is zero or empty, so that older programs can read the message.
    template <typename Value, typename Form>
    void optional(const char* name, const Value& value, const Form& form) {
        if (value != Value{}) field(name, value, form);
    }
    template <typename Value, typename Form>
    void optional(const char* name, const std::optional<Value>& value, const Form& form) {
        if (value) field(name, *value, form);
    }
    /// The field that names a variant's alternative. The form takes its index.
    template <typename Variant, typename Form>
    void alternative(const char* name, const Variant& variant, const Form& form) {
        field(name, variant.index(), form);
    }

    nlohmann::json finish() { return std::move(object_); }

 private:
    nlohmann::json object_ = nlohmann::json::object();
};

class JsonReader {
 public:
    template <typename T>
    using Of = T;

    explicit JsonReader(const nlohmann::json& object);

    template <typename Value, typename Form>
    void field(const char* name, Value& value, const Form& form) {
        if (result_) result_ = form.read(take(name), value);
    }
    /// If the field is missing, the value stays as it is.
    template <typename Value, typename Form>
    void optional(const char* name, Value& value, const Form& form) {
        if (object_.contains(name)) field(name, value, form);
    }
    template <typename Value, typename Form>
    void optional(const char* name, std::optional<Value>& value, const Form& form) {
        if (object_.contains(name)) field(name, value.emplace(), form);
    }
    template <typename Variant, typename Form>
    void alternative(const char* name, Variant& variant, const Form& form) {
        std::size_t index = 0;
        field(name, index, form);
        select_alternative(variant, index);
    }

    /// The first error, or else `unknown_field` if the object has a field that was not read.
    JsonResult finish(
        const char* unknown_field = "it has a field that does not belong to it") const;

 private:
    JsonField take(const char* name);

    const nlohmann::json& object_;
    std::size_t taken_ = 0;
    JsonResult result_;
};

template <typename Value>
nlohmann::json write_object(const Value& value) {
    JsonWriter writer;
    json_fields(writer, value);
    return writer.finish();
}

/// After an error `value` is unspecified.
template <typename Value>
JsonResult read_object(const nlohmann::json& json, Value& value) {
    JsonReader reader(json);
    json_fields(reader, value);
    return reader.finish();
}

template <typename Value>
tl::expected<Value, std::string> parse_object(std::string_view text, std::size_t bytes_max) {
    Value value;
    const JsonResult result = read_object(parse_json(text, bytes_max), value);
    if (!result) return tl::unexpected(result.error());
    return value;
}

}  // namespace inquest::wire
