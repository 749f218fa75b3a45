#include "heartbeat/incidents/history_exchange.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <sstream>

namespace inquest::incidents {
namespace {

constexpr std::size_t message_lines_bytes_max = 1000;
constexpr std::size_t range_parts = 4;
/// A full history refuses old marks, so two nodes could otherwise answer each other for ever.
constexpr unsigned exchange_turns_max = 24;

/// One node's marks from the key `from` up to, but without, `to`.
struct MarkRange {
    std::uint64_t from = 0;
    std::uint64_t to = 0;
    std::uint64_t hash = 0;
    std::vector<std::uint64_t> keys{};
    std::string lines{};  ///< complete only if they fit

    bool fits() const { return lines.size() <= message_lines_bytes_max; }
    std::string message(unsigned turn) const {
        return fmt::format("{} {} {} {}\n{}", turn, from, to, hash, fits() ? lines : "");
    }
};

MarkRange mark_range(const VmHistory& history, std::uint64_t from, std::uint64_t to) {
    MarkRange range{.from = from, .to = to};
    const VmHistory::Records& all = history.records();
    for (auto one = all.lower_bound(from); one != all.end() && one->first < to; ++one) {
        range.hash += one->second.hash;
        range.keys.push_back(one->first);
        if (range.fits()) range.lines += history_line(one->first, one->second);
    }
    return range;
}

}  // namespace

std::string history_offer(const VmHistory& history) {
    return MarkRange{.to = std::numeric_limits<std::uint64_t>::max(), .hash = history.hash()}
        .message(0);
}

std::vector<std::string> take_history_message(VmHistory& history, std::string_view message) {
    if (message == history_offer(history)) return {};
    const std::size_t end = message.find('\n');
    std::istringstream head{std::string(message.substr(0, end))};
    unsigned turn = 0;
    MarkRange theirs;
    head >> turn >> theirs.from >> theirs.to >> theirs.hash;
    if (!head || end == std::string_view::npos) return {};
    history.merge(message.substr(end + 1));
    const MarkRange own = mark_range(history, theirs.from, theirs.to);
    if (own.hash == theirs.hash || turn >= exchange_turns_max) return {};
    if (own.fits()) return {own.message(turn + 1)};
    std::vector<std::string> answers;
    const std::size_t parts = std::min(range_parts, own.keys.size());
    std::uint64_t from = own.from;
    for (std::size_t part = 1; part <= parts; ++part) {
        const std::uint64_t to = part == parts ? own.to : own.keys[part * own.keys.size() / parts];
        answers.push_back(mark_range(history, from, to).message(turn + 1));
        from = to;
    }
    return answers;
}

}  // namespace inquest::incidents
