// The messages about the watchdog, between the daemon, its supervisor and the holder.
//
// The kernel counts opening and closing as feeding, so the device is opened once. The daemon asks
// its supervisor, which opens it and leaves it with the holder. The holder hands the descriptor to
// each daemon that connects. It outlives upgrades: WatchdogIsOpen and CloseWatchdog never change.
#pragma once

#include "heartbeat/core/settings/self_fencing.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <variant>

namespace inquest::wire {

struct OpenWatchdog {
    WatchdogDoor door = WatchdogDoor::device;
    std::string path;       ///< of the device, or of the daemon's socket
    Duration timeout{};     ///< whole seconds; what a device is to be set to
    Duration reset_time{};  ///< that the machine needs to stop when it fires
    Duration behind{};      ///< how long a watchdog multiplexer keeps feeding by itself
    std::string trusted_because;
    std::string mark;     ///< the file of a BootMark: it was opened before
    std::string boot_id;  ///< the content of that file in this boot

    friend bool operator==(const OpenWatchdog&, const OpenWatchdog&) = default;
};

/// The watchdog is no longer needed. It is disabled if its driver allows that.
struct CloseWatchdog {
    friend bool operator==(const CloseWatchdog&, const CloseWatchdog&) = default;
};

/// The descriptor comes with this message. The settings stay those with which it was opened, even
/// if the configuration has changed since.
struct WatchdogIsOpen {
    WatchdogKind kind = WatchdogKind::hardware;
    Duration timeout{};    ///< read back from the device; as ordered where nothing can be read
    std::string identity;  ///< as the driver reports it
    Duration reset_time{};
    Duration behind{};
    std::string trusted_because;

    friend bool operator==(const WatchdogIsOpen&, const WatchdogIsOpen&) = default;
};

/// The holder has died, and the daemon asks its supervisor for another. Two descriptors come with
/// the message: the watchdog, and the new holder's end of its line to the daemon.
struct HoldWatchdog {
    WatchdogIsOpen open;
    std::string mark;  ///< both as in OpenWatchdog
    std::string boot_id;

    friend bool operator==(const HoldWatchdog&, const HoldWatchdog&) = default;
};

using WatchdogOrder = std::variant<OpenWatchdog, CloseWatchdog, HoldWatchdog>;

struct WatchdogRefused {
    std::string why;

    friend bool operator==(const WatchdogRefused&, const WatchdogRefused&) = default;
};

using WatchdogReply = std::variant<WatchdogIsOpen, WatchdogRefused>;

inline constexpr std::size_t watchdog_message_bytes_max = 2048;

Bytes encode(const WatchdogOrder& order);
Bytes encode(const WatchdogReply& reply);

/// Return nothing for any other bytes, including a BeatHandoverMessage.
std::optional<WatchdogOrder> decode_watchdog_order(std::span<const std::byte> bytes);
std::optional<WatchdogReply> decode_watchdog_reply(std::span<const std::byte> bytes);

}  // namespace inquest::wire
