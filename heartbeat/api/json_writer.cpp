// Writes JSON value by value: a tree of a long reply would cost several times as much.
#include "heartbeat/api/json.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>

namespace inquest::api {
namespace {

class JsonWriter final : public Fields {
 public:
    std::string take() { return std::move(text_); }

    bool visit(bool& flag) override { return put(flag ? "true" : "false"); }
    bool visit(std::int64_t& number) override { return put(std::to_string(number)); }
    bool visit(std::uint64_t& number) override { return put(std::to_string(number)); }
    bool visit(double& number) override { return put(nlohmann::json(number).dump()); }
    bool visit(std::string& text) override {
        const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
        if (!std::all_of(text.begin(), text.end(), is_plain))
            return put(nlohmann::json(text).dump(-1, ' ', false,
                                                 nlohmann::json::error_handler_t::replace));
        quote(text);
        return true;
    }

 private:
    bool is_reading() const override { return false; }
    bool open(Shape shape) override { return put(shape == Shape::object ? "{" : "["); }
    void close(Shape shape) override { text_ += shape == Shape::object ? '}' : ']'; }
    void write_null() override { put("null"); }

    bool select(std::string_view name) override {
        separate();
        quote(name);
        text_ += ':';
        return true;
    }

    void select_next(std::string* name) override {
        separate();
        if (name == nullptr) return;
        visit(*name);
        text_ += ':';
    }

    void separate() {
        if (text_.back() != '{' && text_.back() != '[') text_ += ',';
    }

    void quote(std::string_view plain) {
        text_ += '"';
        text_ += plain;
        text_ += '"';
    }

    bool put(std::string_view json) {
        text_ += json;
        return true;
    }

    std::string text_;
};

}  // namespace

std::string write_json(const Visit& visit) {
    JsonWriter writer;
    visit(writer);
    return writer.take();
}

}  // namespace inquest::api
