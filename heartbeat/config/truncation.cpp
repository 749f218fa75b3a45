#include "heartbeat/config/truncation.hpp"

#include <algorithm>
#include <utility>

namespace inquest::config {
namespace {

/// Of a list that is written on several lines. Each costs a parse.
constexpr int unfinished_lines_max = 80;

std::string_view without_blank_end(std::string_view text) {
    return text.substr(0, text.find_last_not_of(" \t\r\n") + 1);
}

std::string_view without_last_line(std::string_view text) {
    return without_blank_end(text.substr(0, text.rfind('\n') + 1));
}

/// Only a number is still valid when it is cut. A line end proves nothing, since editors add one.
tl::expected<Value, SyntaxError> parse_up_to_cut(std::string_view text) {
    text = without_blank_end(text.substr(0, text.find('\0')));
    if (!text.empty() && text.back() >= '0' && text.back() <= '9') text = without_last_line(text);
    auto document = parse_document(text);
    for (int dropped = 0; !document && dropped < unfinished_lines_max; ++dropped) {
        if (document.error().line <= std::ranges::count(text, '\n')) break;
        text = without_last_line(text);
        document = parse_document(text);
    }
    return document;
}

int last_line_in(const Value& value) {
    int last = value.line;
    for (const Field& field : value.fields) last = std::max(last, last_line_in(field.value));
    for (const Value& item : value.items) last = std::max(last, last_line_in(item));
    return last;
}

/// A complaint about an agreed value must name no line of the file.
void forget_lines(Value& value) {
    value.line = 0;
    for (Field& field : value.fields) forget_lines(field.value);
    for (Value& item : value.items) forget_lines(item);
}

std::string entry_name(const Value& entry) {
    const Value* name = entry.find("name");
    return name == nullptr ? "" : name->text;
}

/// A device or a path is taken whole or not at all: a new address with the old port would be a
/// third machine.
void drop_cut_entry(Value& table, int cut_line) {
    for (Field& field : table.fields) {
        drop_cut_entry(field.value, cut_line);
        std::erase_if(field.value.items, [&](const Value& entry) {
            return entry.type == Value::Type::table && last_line_in(entry) == cut_line &&
                   (field.name != "node" || entry_name(entry).empty());
        });
    }
}

void complete_table(Value& table, const Value& agreed);

/// A script may have appended text after the cut.
bool lacks_key(const Value& have, const Value& agreed) {
    return std::ranges::any_of(agreed.fields, [&](const Field& field) {
        const Value* own = have.find(field.name);
        return own == nullptr || lacks_key(*own, field.value);
    });
}

void complete_entries(Field& list, const Value& agreed) {
    for (const Value& entry : agreed.items) {
        if (entry.type != Value::Type::table) continue;
        const auto found = std::ranges::find(list.value.items, entry_name(entry), entry_name);
        if (found == list.value.items.end())
            list.value.items.push_back(entry);
        else if (list.name == "node")
            complete_table(*found, entry);
        else if (lacks_key(*found, entry))
            *found = entry;
    }
}

void complete_table(Value& table, const Value& agreed) {
    for (const Field& field : agreed.fields) {
        const auto found = std::ranges::find(table.fields, field.name, &Field::name);
        if (found == table.fields.end())
            table.fields.push_back(field);
        else if (found->value.type == Value::Type::table)
            complete_table(found->value, field.value);
        else if (found->value.type == Value::Type::list)
            complete_entries(*found, field.value);
    }
}

}  // namespace

std::string with_marks(std::string rendered) {
    rendered.insert(rendered.find("\n\n") + 1, std::string(begin_mark) + "\n");
    // The empty line saves the mark from a script that deletes the last table.
    return rendered + "\n" + std::string(end_mark) + "\n";
}

bool is_truncated(std::string_view text) {
    return text.find(begin_mark) != std::string_view::npos &&
           text.find(end_mark) == std::string_view::npos;
}

tl::expected<Value, SyntaxError> completed_document(std::string_view text,
                                                    std::string_view agreed) {
    auto whole = parse_document(agreed);
    if (!whole) return whole;
    auto document = parse_up_to_cut(text);
    if (!document) return document;
    forget_lines(*whole);
    drop_cut_entry(*document, last_line_in(*document));
    complete_table(*document, *whole);
    return document;
}

}  // namespace inquest::config
