#include "vmguard/domain/qcow2_header.hpp"

#include <cstdint>

namespace inquest::domain {

Qcow2Header parse_qcow2_header(std::string_view bytes) {
    constexpr std::uint64_t version_at = 4, base_at = 8, base_size_at = 16, length_at = 100;
    constexpr std::uint64_t table_entries_at = 36, table_at = 40;
    constexpr std::uint64_t length_of_version_2 = 72;
    constexpr std::uint64_t base_format_type = 0xe2792aca, data_file_type = 0x44415441;
    const auto field = [&](std::uint64_t at, std::uint64_t size) {
        return at <= bytes.size() && size <= bytes.size() - at ? bytes.substr(at, size) : "";
    };
    const auto number = [&](std::uint64_t at, std::uint64_t size) {
        std::uint64_t value = 0;
        for (const char byte : field(at, size))
            value = value << 8 | static_cast<std::uint8_t>(byte);
        return value;
    };
    Qcow2Header header;
    if (!bytes.starts_with("QFI\xfb")) return header;
    header.table_offset = number(table_at, 8);
    header.table_bytes = 8 * number(table_entries_at, 4);
    if (const std::uint64_t at = number(base_at, 8))
        header.base = field(at, number(base_size_at, 4));
    std::uint64_t at = number(version_at, 4) == 2 ? length_of_version_2 : number(length_at, 4);
    // An extension has a type, a size, and data that is padded to eight bytes.
    while (const std::uint64_t type = number(at, 4)) {
        const std::uint64_t size = number(at + 4, 4);
        if (type == base_format_type) header.base_format = field(at + 8, size);
        if (type == data_file_type) header.data_file = field(at + 8, size);
        at += 8 + (size + 7) / 8 * 8;
    }
    return header;
}

}  // namespace inquest::domain
