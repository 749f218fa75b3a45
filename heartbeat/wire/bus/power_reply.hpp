// What a fence device has said of its target's power.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace inquest::wire {

enum class PowerReply : std::uint8_t {
    none,
    on,
    off,
    already_off,  ///< a power-off found nothing to do
    preempted,    ///< inquest-fenced has ended the query, to make way for a power-off
};

constexpr std::string_view word(PowerReply reply) {
    switch (reply) {
        case PowerReply::none: return "none";
        case PowerReply::on: return "on";
        case PowerReply::off: return "off";
        case PowerReply::already_off: return "already-off";
        case PowerReply::preempted: return "preempted";
    }
    return "?";
}

struct DeviceReply {
    std::string text{};  ///< for a person
    PowerReply power = PowerReply::none;
};

}  // namespace inquest::wire
