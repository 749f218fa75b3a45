#include "heartbeat/config/node_document.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace inquest::config {
namespace {

/// The path and interface of a line in the form that `init` writes.
std::optional<Field> generated_interface(std::string_view line) {
    if (!line.starts_with("interface.") || line.find(" = '") == std::string_view::npos)
        return std::nullopt;
    auto document = parse_document(line);
    if (!document) return std::nullopt;
    Field& path = document->fields.front().value.fields.front();
    if (path.value.type != Value::Type::text) return std::nullopt;
    return std::move(path);
}

struct SplitNodeFile {
    Value generated;   ///< the table of the lines that `init` wrote
    std::string rest;  ///< has empty lines in their places, so that line numbers stay
};

SplitNodeFile split_generated(std::string_view text) {
    SplitNodeFile split;
    bool is_top_level = true;
    for (int number = 1; !text.empty(); ++number) {
        const std::size_t end = std::min(text.find('\n'), text.size() - 1);
        const std::string_view line = text.substr(0, end + 1);
        text.remove_prefix(line.size());
        const std::size_t first = line.find_first_not_of(" \t");
        if (first != std::string_view::npos && line[first] == '[') is_top_level = false;
        auto field = is_top_level ? generated_interface(line) : std::nullopt;
        if (field && split.generated.find(field->name) == nullptr) {
            field->value.line = number;
            split.generated.fields.push_back(std::move(*field));
            split.rest += '\n';
        } else {
            split.rest += line;
        }
    }
    return split;
}

void merge_interfaces(const Value& generated, Value& table, Complaints& complaints) {
    for (const Field& field : generated.fields) {
        const Value* appended = table.find(field.name);
        if (appended == nullptr)
            table.fields.push_back(field);
        else if (appended->text != field.value.text)
            complaints.push_back(
                {Severity::warning, "node.toml", appended->line, "interface." + field.name,
                 fmt::format("overrides the interface in line {}", field.value.line),
                 "remove one of the two lines"});
    }
}

}  // namespace

tl::expected<Value, SyntaxError> parse_node_document(std::string_view text,
                                                     Complaints& complaints) {
    auto whole = parse_document(text);
    if (whole) return whole;
    const SplitNodeFile split = split_generated(text);
    auto document = parse_document(split.rest);
    if (!document) return document;
    for (Field& field : document->fields) {
        if (field.name != "interface" || field.value.type != Value::Type::table) continue;
        merge_interfaces(split.generated, field.value, complaints);
        return document;
    }
    return whole;
}

}  // namespace inquest::config
