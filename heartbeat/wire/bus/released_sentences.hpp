// The sentences that stand for a PowerReply in the `why` of inquest-fenced's line and of a
// FenceDeviceReport. Release 0.5 sends and reads them, and refuses a new field. So no text changes.
#pragma once

#include "heartbeat/wire/bus/power_reply.hpp"

#include <string>
#include <string_view>

namespace inquest::wire {

inline constexpr const char* status_on = "status says on";
inline constexpr const char* status_off = "status says off";
inline constexpr const char* was_on_before = "status said off, and it was on before";
inline constexpr const char* was_off_before = "status said off before anything was switched";
inline constexpr const char* was_preempted = "preempted by a power-off";

PowerReply power_reply_of(std::string_view sentence);
/// Returns `sentence` itself for PowerReply::none.
std::string released_sentence(PowerReply power, const std::string& sentence);

}  // namespace inquest::wire
