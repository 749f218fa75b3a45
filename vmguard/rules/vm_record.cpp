#include "vmguard/rules/vm_record.hpp"

#include "heartbeat/wire/bytes/binary_text.hpp"

#include <fmt/format.h>

#include <array>
#include <charconv>

namespace inquest::vmguard {
namespace {

constexpr std::array<std::size_t, 4> dashes{8, 13, 18, 23};  ///< places in the text of a uuid

/// What stands before the first `end` in `text`, which is taken off it.
std::string_view taken(std::string_view& text, char end) {
    const std::string_view part = text.substr(0, text.find(end));
    text.remove_prefix(std::min(text.size(), part.size() + 1));
    return part;
}

}  // namespace

std::optional<VmUuid> parse_uuid(std::string_view text) {
    constexpr std::size_t letters = 36;
    if (text.size() != letters) return std::nullopt;
    std::string digits(text);
    for (auto dash = dashes.rbegin(); dash != dashes.rend(); ++dash) {
        if (digits[*dash] != '-') return std::nullopt;
        digits.erase(*dash, 1);
    }
    return wire::from_hex<VmUuid>(digits);
}

std::string to_text(const Notes& notes) {
    std::string text;
    for (const auto& [uuid, note] : notes)
        text += fmt::format("{} {} {}{}{}\n", uuid_text(uuid), note.since, word(note.what),
                            note.to_node.empty() ? "" : " " + note.to_node,
                            note.is_paused && !note.to_node.empty() ? " paused" : "");
    return text;
}

std::optional<Notes> parse_notes(std::string_view text) {
    Notes notes;
    if (!text.empty() && text.back() != '\n') return std::nullopt;
    while (!text.empty()) {
        std::string_view line = taken(text, '\n');
        const auto uuid = parse_uuid(taken(line, ' '));
        const std::string_view number = taken(line, ' ');
        Note note;
        const auto read = std::from_chars(number.data(), number.data() + number.size(), note.since);
        const auto what = from_word<Noted>(taken(line, ' '));
        note.to_node = taken(line, ' ');
        note.is_paused = line == "paused";
        const bool may_have_target = what == Noted::leaving || what == Noted::ended;
        if ((!line.empty() && !note.is_paused) || (!note.to_node.empty() && !may_have_target))
            return std::nullopt;
        const bool is_number = read.ec == std::errc() && read.ptr == number.data() + number.size();
        if (!uuid || !is_number || !what) return std::nullopt;
        note.what = *what;
        if (!notes.emplace(*uuid, note).second) return std::nullopt;
    }
    return notes;
}

}  // namespace inquest::vmguard
