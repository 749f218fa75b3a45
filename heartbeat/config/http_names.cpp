#include "heartbeat/config/http_names.hpp"

#include "heartbeat/config/files.hpp"
#include "heartbeat/config/node_document.hpp"
#include "heartbeat/config/section.hpp"

#include <algorithm>
#include <cctype>

namespace inquest::config {
namespace {

bool is_http_name(const Value& item) {
    return item.type == Value::Type::text && !item.text.empty() &&
           std::ranges::all_of(item.text, [](unsigned char c) {
               return c < 0x80 && (std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_');
           });
}

}  // namespace

std::vector<std::string> read_http_names(const Value& root, Complaints& complaints) {
    const Value* list = root.find("http_names");
    if (list == nullptr) return {};
    if (list->type != Value::Type::list || !std::ranges::all_of(list->items, is_http_name)) {
        Section("node.toml", "", root, complaints)
            .complain(*list, "http_names", "is not a list of host names",
                      "write it as in [\"n1.example.org\"], without scheme, port or wildcard");
        return {};
    }
    std::vector<std::string> names(list->items.size());
    std::ranges::transform(list->items, names.begin(), &Value::text);
    return names;
}

std::vector<std::string> http_names(const std::filesystem::path& folder) {
    Complaints complaints;
    const auto root = parse_node_document(read_texts(folder).node.value_or(""), complaints);
    return root ? read_http_names(*root, complaints) : std::vector<std::string>();
}

}  // namespace inquest::config
