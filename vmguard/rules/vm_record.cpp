#include "vmguard/rules/vm_record.hpp"

#include "heartbeat/base/numbers.hpp"
#include "heartbeat/wire/bytes/binary_text.hpp"

#include <fmt/format.h>

#include <array>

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

std::string to_text(const VmRecords& records) {
    std::string text;
    for (const auto& [uuid, record] : records)
        text += fmt::format("{} {} {}{}{}\n", uuid_text(uuid), record.ownership_index,
                            word(record.what), record.to_node.empty() ? "" : " " + record.to_node,
                            record.is_paused && !record.to_node.empty() ? " paused" : "");
    return text;
}

std::optional<VmRecords> parse_records(std::string_view text) {
    VmRecords records;
    if (!text.empty() && text.back() != '\n') return std::nullopt;
    while (!text.empty()) {
        std::string_view line = taken(text, '\n');
        const auto uuid = parse_uuid(taken(line, ' '));
        VmRecord record;
        const auto index = parse_number<decltype(record.ownership_index)>(taken(line, ' '));
        const auto what = from_word<RecordedState>(taken(line, ' '));
        record.to_node = taken(line, ' ');
        record.is_paused = line == "paused";
        const bool may_have_target = (what && is_leaving(*what)) || what == RecordedState::ended;
        if ((!line.empty() && !record.is_paused) || (!record.to_node.empty() && !may_have_target))
            return std::nullopt;
        if (!uuid || !index || !what) return std::nullopt;
        record.ownership_index = *index;
        record.what = *what;
        if (!records.emplace(*uuid, record).second) return std::nullopt;
    }
    return records;
}

}  // namespace inquest::vmguard
