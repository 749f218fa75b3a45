#include "vmguard/ceph/rules/own_client.hpp"

#include "heartbeat/base/numbers.hpp"

#include <algorithm>

namespace inquest::ceph {
namespace {

/// A larger mapping is the guest's memory, which another process's cookie could hit by chance.
constexpr std::uint64_t heap_bytes_max = std::uint64_t{1} << 29U;

/// `line` begins like `7f10a000-7f10c000 rw-p`.
bool heap_contains(std::string_view line, std::uint64_t cookie) {
    constexpr int base = 16;
    const std::size_t dash = line.find('-');
    const std::size_t rights = line.find(" rw-p ");
    if (rights == std::string_view::npos || dash >= rights) return false;
    const auto begin = leading_number<std::uint64_t>(line, base).value_or(0);
    const auto end = leading_number<std::uint64_t>(line.substr(dash + 1), base).value_or(0);
    return begin <= cookie && cookie < end && end - begin < heap_bytes_max;
}

}  // namespace

std::optional<Watch> own_watch(const std::vector<Watch>& watches, std::string_view memory_map) {
    if (std::ranges::count_if(watches, &Watch::is_local) != 1) return std::nullopt;
    const Watch& watch = *std::ranges::find_if(watches, &Watch::is_local);
    // On the blocklist, the nonce 0 stands for all clients of the host.
    if (watch.address.ends_with("/0")) return std::nullopt;
    while (!memory_map.empty()) {
        const std::string_view line = memory_map.substr(0, memory_map.find('\n'));
        if (heap_contains(line, watch.cookie)) return watch;
        memory_map.remove_prefix(std::min(line.size() + 1, memory_map.size()));
    }
    return std::nullopt;
}

}  // namespace inquest::ceph
