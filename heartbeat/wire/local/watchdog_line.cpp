#include "heartbeat/wire/local/watchdog_line.hpp"

#include "heartbeat/wire/bytes/variants.hpp"

#include <cstdint>

namespace inquest::wire {
namespace {

constexpr std::size_t watchdog_text_max = 200;
constexpr std::size_t watchdog_doors = 2;

}  // namespace

// These differ from the first bytes of a BeatHandoverMessage and of exit_notice, which share the
// socket.
constexpr std::uint8_t tag_of(const OpenWatchdog*) { return 0xe0; }
constexpr std::uint8_t tag_of(const CloseWatchdog*) { return 0xe1; }
constexpr std::uint8_t tag_of(const WatchdogIsOpen*) { return 0xe2; }
constexpr std::uint8_t tag_of(const WatchdogRefused*) { return 0xe3; }
constexpr std::uint8_t tag_of(const HoldWatchdog*) { return 0xe4; }

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<OpenWatchdog>& order) {
    pack.word(order.door, watchdog_doors);
    pack.text(order.path, watchdog_text_max);
    pack.length(order.timeout);
    pack.length(order.reset_time);
    pack.length(order.behind);
    pack.text(order.trusted_because, watchdog_text_max);
    pack.text(order.mark, watchdog_text_max);
    pack.text(order.boot_id, watchdog_text_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<WatchdogIsOpen>& open) {
    pack.word(open.kind, watchdog_kinds);
    pack.length(open.timeout);
    pack.text(open.identity, watchdog_text_max);
    pack.length(open.reset_time);
    pack.length(open.behind);
    pack.text(open.trusted_because, watchdog_text_max);
}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<HoldWatchdog>& order) {
    pack.text(order.mark, watchdog_text_max);
    pack.text(order.boot_id, watchdog_text_max);
    fields(pack, order.open);
}

template <typename Pack>
void fields(Pack&, typename Pack::template Of<CloseWatchdog>&) {}

template <typename Pack>
void fields(Pack& pack, typename Pack::template Of<WatchdogRefused>& refused) {
    pack.text(refused.why, watchdog_text_max);
}

Bytes encode(const WatchdogOrder& order) { return encode_tagged(order); }

Bytes encode(const WatchdogReply& reply) {
    WatchdogReply bounded = reply;
    auto* const open = std::get_if<WatchdogIsOpen>(&bounded);
    std::string& text = open != nullptr ? open->identity : std::get<WatchdogRefused>(bounded).why;
    text = text.substr(0, watchdog_text_max);
    return encode_tagged(bounded);
}

std::optional<WatchdogOrder> decode_watchdog_order(std::span<const std::byte> bytes) {
    return decode_tagged<WatchdogOrder>(bytes);
}

std::optional<WatchdogReply> decode_watchdog_reply(std::span<const std::byte> bytes) {
    return decode_tagged<WatchdogReply>(bytes);
}

}  // namespace inquest::wire
