#include "rdma/black_box.hpp"

#include "heartbeat/wire/bytes/little_endian.hpp"

#include <algorithm>
#include <cstdint>

namespace inquest::rdma {
namespace {

constexpr std::size_t header_bytes = 8;

char shown(std::byte byte) {
    const char letter = static_cast<char>(byte);
    return letter == '\n' || (letter >= ' ' && letter <= '~') ? letter : '?';
}

}  // namespace

void record_log_line(std::string_view line, std::span<std::byte> area) {
    const auto text = area.subspan(header_bytes);
    std::uint64_t written = wire::load_u64(area.data());
    for (const char letter : line.substr(0, std::min(box_line_bytes_max, text.size() - 1)))
        text[written++ % text.size()] = static_cast<std::byte>(letter == '\n' ? ' ' : letter);
    text[written++ % text.size()] = std::byte{'\n'};
    wire::store_little_endian(area.data(), written);
}

std::vector<std::string> read_box(std::span<const std::byte> area, std::size_t most) {
    if (area.size() <= header_bytes) return {};
    const auto text = area.subspan(header_bytes);
    const std::uint64_t written = wire::load_u64(area.data());
    const bool is_full = written > text.size();
    std::vector<std::string> lines;
    std::string line;
    // Of a full one the oldest line has lost its beginning.
    bool is_whole = !is_full;
    for (std::uint64_t at = is_full ? written - text.size() : 0; at < written; ++at) {
        const char letter = shown(text[at % text.size()]);
        if (letter != '\n') {
            line += letter;
            continue;
        }
        if (is_whole && !line.empty()) lines.push_back(line);
        line.clear();
        is_whole = true;
    }
    if (lines.size() > most) lines.erase(lines.begin(), lines.end() - static_cast<long>(most));
    return lines;
}

}  // namespace inquest::rdma
