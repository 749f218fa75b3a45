// The black box: the last lines that a node has told, in the memory that the others read. When its
// software stands still they are all that can still be had of it. Pure.
//
//   offset  bytes  all integers little-endian
//        0      8  bytes written since the daemon began
//        8      .  text, one line after the other, each with '\n'; at its end it goes on
//                  at its beginning
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::rdma {

inline constexpr std::size_t box_line_bytes_max = 300;

/// Pre: the area has room for a few lines. Whoever reads meanwhile may see half a line.
void record_log_line(std::string_view line, std::span<std::byte> area);

/// The newest `most` lines, oldest first; any bytes are answered. What is no text is shown as '?'.
std::vector<std::string> read_box(std::span<const std::byte> area, std::size_t most);

}  // namespace inquest::rdma
