// Reads JSON without trusting it. The parser fills one flat list of values instead of a tree, and
// the reader looks for each field first behind the previous one, where the writer puts it.
#include "heartbeat/api/json.hpp"
#include "heartbeat/base/printable.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cmath>
#include <variant>

namespace inquest::api {
namespace {

constexpr std::size_t json_depth_max = 64;
/// Two bytes of a list can become a large struct, so the parser refuses an absurd length.
constexpr std::size_t json_elements_max = 100'000;

struct JsonValue {
    struct Nested {
        bool is_list;
        std::size_t count;
    };
    using Content = std::variant<std::monostate, bool, std::int64_t, std::uint64_t, double,
                                 std::string_view, Nested>;

    std::string_view name;
    Content content;
    std::size_t end = 0;  ///< the index behind this value and all that it holds
};

/// nlohmann's SAX parser calls these functions.
class JsonValues {
 public:
    explicit JsonValues(std::size_t json_bytes) {
        // Decoding never lengthens a text, so `texts_` does not move and its views stay valid.
        texts_.reserve(json_bytes);
        values_.reserve(json_bytes / 8);
    }

    const std::vector<JsonValue>& values() const { return values_; }

    bool null() { return add({}); }
    bool boolean(bool flag) { return add(flag); }
    bool number_integer(std::int64_t number) { return add(number); }
    bool number_unsigned(std::uint64_t number) { return add(number); }
    bool number_float(double number, const std::string&) { return add(number); }
    bool string(const std::string& text) { return add(keep(text)); }
    bool key(const std::string& name) {
        name_ = keep(name);
        return true;
    }
    bool start_object(std::size_t) { return start({.is_list = false, .count = 0}); }
    bool start_array(std::size_t) { return start({.is_list = true, .count = 0}); }
    bool end_array() { return end_object(); }
    bool end_object() {
        values_[open_.back()].end = values_.size();
        open_.pop_back();
        return true;
    }
    static bool binary(const nlohmann::json::binary_t&) { return false; }
    static bool parse_error(std::size_t, const std::string&, const std::exception&) {
        return false;
    }

 private:
    std::string_view keep(const std::string& text) {
        texts_ += text;
        return std::string_view(texts_).substr(texts_.size() - text.size());
    }

    bool add(const JsonValue::Content& content) {
        values_.push_back({name_, content, values_.size() + 1});
        return open_.empty() ||
               ++std::get<JsonValue::Nested>(values_[open_.back()].content).count <=
                   json_elements_max;
    }

    bool start(JsonValue::Nested nested) {
        if (!add(nested)) return false;
        open_.push_back(values_.size() - 1);
        return open_.size() <= json_depth_max;
    }

    std::string texts_;
    std::string_view name_;
    std::vector<JsonValue> values_;
    std::vector<std::size_t> open_;
};

std::string harmless_text(std::string_view text) {
    text = text.substr(0, reply_text_bytes_max);
    if (std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; }))
        return std::string(text);
    return mask_controls(text);
}

class JsonReader final : public Fields {
 public:
    explicit JsonReader(const std::vector<JsonValue>& values) : values_(values) {}

    bool visit(bool& flag) override { return take<bool>(flag); }
    bool visit(std::int64_t& number) override {
        // A double holds every whole number up to this bound.
        constexpr double whole_max = 9.0e15;
        double real = 0;
        if (!visit(real) || std::abs(real) > whole_max) return false;
        number = static_cast<std::int64_t>(real);
        return true;
    }
    bool visit(std::uint64_t& number) override { return take<std::uint64_t>(number); }
    bool visit(double& number) override {
        return take<std::uint64_t>(number) || take<std::int64_t>(number) || take<double>(number);
    }
    bool visit(std::string& text) override {
        std::string_view raw;
        if (!take<std::string_view>(raw)) return false;
        text = harmless_text(raw);
        return true;
    }

 private:
    struct Place {
        std::size_t parent;
        std::size_t next;
    };

    template <typename Stored, typename T>
    bool take(T& into) const {
        const Stored* found = std::get_if<Stored>(&values_[selected_].content);
        if (found != nullptr) into = static_cast<T>(*found);
        return found != nullptr;
    }

    bool is_reading() const override { return true; }

    bool open(Shape shape) override {
        const auto* nested = std::get_if<JsonValue::Nested>(&values_[selected_].content);
        if (nested == nullptr || nested->is_list != (shape == Shape::list)) return false;
        open_.push_back({selected_, selected_ + 1});
        return true;
    }

    void close(Shape) override { open_.pop_back(); }

    std::size_t count() const override {
        return std::get<JsonValue::Nested>(values_[open_.back().parent].content).count;
    }

    std::string_view original() const override {
        return std::get<std::string_view>(values_[selected_].content);
    }

    bool select(std::string_view name) override {
        for (std::size_t left = count(); left > 0; --left) {
            select_next(nullptr);
            if (values_[selected_].name == name) return true;
        }
        return false;
    }

    /// The first value follows the last one.
    void select_next(std::string* name) override {
        Place& place = open_.back();
        selected_ = place.next == values_[place.parent].end ? place.parent + 1 : place.next;
        place.next = values_[selected_].end;
        if (name != nullptr) *name = harmless_text(values_[selected_].name);
    }

    const std::vector<JsonValue>& values_;
    std::vector<Place> open_;
    std::size_t selected_ = 0;
};

}  // namespace

bool read_json(std::string_view text, const Visit& visit) {
    JsonValues parsed(text.size());
    if (!nlohmann::json::sax_parse(text, &parsed)) return false;
    JsonReader reader(parsed.values());
    return visit(reader);
}

}  // namespace inquest::api
