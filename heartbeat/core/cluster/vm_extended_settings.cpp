#include "heartbeat/core/cluster/vm_extended_settings.hpp"

#include "heartbeat/base/numbers.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest {
namespace {

constexpr std::string_view disk_line = "disk ";
constexpr std::string_view option_line = "option ";
constexpr std::string_view evidence_line = "evidence ";

/// Takes the text before the next `separator` off `rest`.
std::string_view take_until(std::string_view& rest, char separator) {
    const std::string_view field = rest.substr(0, rest.find(separator));
    rest.remove_prefix(std::min(field.size() + 1, rest.size()));
    return field;
}

std::uint64_t take_hex(std::string_view& rest) {
    constexpr int base = 16;
    return leading_number<std::uint64_t>(take_until(rest, ' '), base).value_or(0);
}

bool is_well_formed(const VmOption& option) {
    return !option.name.empty() && option.name.size() <= vm_option_name_bytes_max &&
           option.name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_.") ==
               std::string::npos &&
           option.value.size() <= vm_option_value_bytes_max &&
           std::none_of(option.value.begin(), option.value.end(),
                        [](unsigned char letter) { return letter < ' '; });
}

}  // namespace

std::string extended_settings_text(const ExtendedSettings& extended) {
    std::string text;
    for (const AgreedDisk& disk : extended.disks)
        text += fmt::format("{}{:016x} {:016x} {}\n", disk_line, disk.disk, disk.storage,
                            disk.shareable ? 1 : 0);
    for (const VmOption& option : extended.options)
        text += fmt::format("{}{}={}\n", option_line, option.name, option.value);
    for (const DiskEvidence& one : extended.evidence)
        text += fmt::format("{}{:016x} {:016x}\n", evidence_line, one.subject, one.answer);
    return text;
}

std::optional<ExtendedSettings> parse_extended_settings(std::string_view text) {
    ExtendedSettings extended;
    for (std::string_view rest = text; !rest.empty();) {
        std::string_view line = take_until(rest, '\n');
        if (line.starts_with(disk_line)) {
            line.remove_prefix(disk_line.size());
            extended.disks.push_back({take_hex(line), take_hex(line), take_hex(line) != 0});
        } else if (line.starts_with(option_line)) {
            line.remove_prefix(option_line.size());
            const std::string_view name = take_until(line, '=');
            extended.options.push_back({std::string(name), std::string(line)});
        } else if (line.starts_with(evidence_line)) {
            line.remove_prefix(evidence_line.size());
            extended.evidence.push_back({take_hex(line), take_hex(line)});
        }
    }
    if (extended_settings_text(extended) != text) return std::nullopt;
    return extended;
}

bool are_well_formed(const std::vector<VmOption>& options) {
    const auto is_out_of_order = [](const VmOption& a, const VmOption& b) {
        return a.name >= b.name;
    };
    return options.size() <= vm_options_max &&
           std::all_of(options.begin(), options.end(), is_well_formed) &&
           std::adjacent_find(options.begin(), options.end(), is_out_of_order) == options.end();
}

}  // namespace inquest
