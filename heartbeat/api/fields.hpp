// A type names its fields once, in a function that both the writer and the reader call:
//
//   void describe(Fields& field, LeaseGrant& grant) {
//       field("voter", grant.voter);
//       field("age_ms", grant.age);
//   }
//
// The reader leaves a member as it is if its field is missing or has another type.
#pragma once

#include "heartbeat/api/word.hpp"
#include "heartbeat/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace inquest::api {

class Fields {
 public:
    virtual ~Fields() = default;

    virtual bool is_reading() const = 0;

    /// A Duration counts microseconds if `name` ends in `_us`, and milliseconds otherwise.
    template <typename T>
    void operator()(std::string_view name, T& member) {
        name_ = name;
        if (select(name)) visit(member);
    }

    /// The writer leaves the field out instead of writing null.
    template <typename T>
    void if_present(std::string_view name, std::optional<T>& member) {
        if (is_reading() || member) (*this)(name, member);
    }

    /// For a text that also identifies something. If the reader has to clean it, `uncleaned` gets
    /// the original.
    void with_original(std::string_view name, std::string& text, std::string& uncleaned) {
        if (select(name) && visit(text) && is_reading() && original() != text)
            uncleaned = original();
    }

    // Each of these writes or reads the selected value. False: the reader found another type.
    virtual bool visit(bool& flag) = 0;
    virtual bool visit(std::int64_t& number) = 0;
    virtual bool visit(std::uint64_t& number) = 0;
    virtual bool visit(double& number) = 0;
    virtual bool visit(std::string& text) = 0;
    bool visit(Duration& length);
    bool visit(std::map<std::string, std::string>& texts);

    /// A described type, a narrow integer, or an enum, whose member stays at an unknown word.
    template <typename T>
    bool visit(T& value) {
        if constexpr (std::is_enum_v<T>) {
            Word<T> spoken(value);
            if (!visit(spoken) || !spoken.known()) return false;
            if (is_reading()) value = *spoken.known();
        } else if constexpr (std::is_integral_v<T>) {
            std::int64_t wide = value;
            if (!visit(wide) || !std::in_range<T>(wide)) return false;
            if (is_reading()) value = static_cast<T>(wide);
        } else {
            if (!open(Shape::object)) return false;
            describe(*this, value);
            close(Shape::object);
        }
        return true;
    }

    template <typename Enum>
    bool visit(Word<Enum>& value) {
        std::string text = value.text();
        if (!visit(text)) return false;
        if (is_reading()) value = Word<Enum>(text);
        return true;
    }

    template <typename T>
    bool visit(std::optional<T>& value) {
        if (is_reading()) {
            if (!visit(value.emplace())) value.reset();
        } else if (value) {
            visit(*value);
        } else {
            write_null();
        }
        return true;
    }

    /// An element of another type keeps its place, with the default value.
    template <typename T>
    bool visit(std::vector<T>& list) {
        if (!open(Shape::list)) return false;
        if (is_reading()) list = std::vector<T>(count());
        for (T& element : list) {
            select_next(nullptr);
            visit(element);
        }
        close(Shape::list);
        return true;
    }

    /// An object whose names are data, in their order.
    template <typename T>
    bool visit(std::vector<std::pair<std::string, T>>& named) {
        if (!open(Shape::object)) return false;
        if (is_reading()) named.resize(count());
        for (auto& [name, value] : named) {
            select_next(&name);
            visit(value);
        }
        close(Shape::object);
        return true;
    }

 protected:
    enum class Shape : std::uint8_t { object, list };

    virtual bool open(Shape shape) = 0;
    virtual void close(Shape shape) = 0;
    /// Selects a field of the open object. Pre: the name needs no escape.
    virtual bool select(std::string_view name) = 0;
    /// Selects the next value of what is open. `name` is null in a list.
    virtual void select_next(std::string* name) = 0;
    /// How many values the reader has found in what is open.
    virtual std::size_t count() const { return 0; }
    /// The selected text before the reader cleans it.
    virtual std::string_view original() const { return {}; }
    virtual void write_null() {}

 private:
    std::string_view name_;
};

}  // namespace inquest::api
