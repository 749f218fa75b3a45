#include "heartbeat/api/fields.hpp"

namespace inquest::api {

bool Fields::visit(Duration& length) {
    const Duration unit = std::chrono::microseconds(name_.ends_with("_us") ? 1 : 1000);
    std::int64_t units = length / unit;
    // The bound lets a caller add two lengths without an overflow.
    if (!visit(units) || units < 0 || units > Duration::max() / 2 / unit) return false;
    if (is_reading()) length = units * unit;
    return true;
}

bool Fields::visit(std::map<std::string, std::string>& texts) {
    if (!open(Shape::object)) return false;
    std::string name;
    if (is_reading()) {
        for (std::size_t left = count(); left > 0; --left) {
            select_next(&name);
            if (std::string text; visit(text))
                texts.emplace_hint(texts.end(), name, std::move(text));
        }
    } else {
        for (auto& [key, text] : texts) {
            name = key;
            select_next(&name);
            visit(text);
        }
    }
    close(Shape::object);
    return true;
}

}  // namespace inquest::api
