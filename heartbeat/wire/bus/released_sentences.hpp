// The sentences that releases 0.1 to 0.4 send and read in place of codes. This file is frozen: a
// new fact gets a code, and no text here ever changes.
//
// Only a decoder reads these sentences, and only in a format that lacks the code. The encoder of
// such a format replaces a sentence that its reader would not recognise.
#pragma once

#include "heartbeat/wire/bus/disk_report.hpp"
#include "heartbeat/wire/bus/host_error.hpp"
#include "heartbeat/wire/bus/power_reply.hpp"
#include "heartbeat/wire/bus/vm_status.hpp"

#include <string>
#include <string_view>

namespace inquest::wire {

inline constexpr const char* guard_absent = "inquest-guardd does not run";
inline constexpr const char* guard_silent = "inquest-guardd does not answer";
inline constexpr const char* shutting_down = "its machine is shutting down";
inline constexpr const char* not_answered_yet = "the hypervisor has not answered yet";
/// It stands alone while the guard tests the hook. After a failed test the reason follows.
inline constexpr const char* hook_unproven = "the hook is not proven";

// An older `inquest` also looks for these four in the replies of its daemon.
inline constexpr const char* migrating_to = "migrating to ";
inline constexpr const char* paused_for_switchover = "paused for the hand-over";
inline constexpr std::string_view disk_is_locked = "its disk is locked";
inline constexpr std::string_view disk_is_in_use = "its disk is in use: ";

inline constexpr const char* no_space_left = " (no space left)";
inline constexpr const char* ended_by_itself = "it ended by itself";
inline constexpr const char* definition_too_long = "its XML has more than";
inline constexpr std::string_view before_remedy = "; ";
inline constexpr const char* needs_power_device =
    "its failover needs a power device or a trusted watchdog";

// The line of inquest-fenced has no versions, and its readers refuse a new field. So there, and in
// a FenceDeviceReport, a PowerReply travels as one of these four values of `why`.
inline constexpr const char* status_on = "status says on";
inline constexpr const char* status_off = "status says off";
inline constexpr const char* was_on_before = "status said off, and it was on before";
inline constexpr const char* was_off_before = "status said off before anything was switched";
inline constexpr const char* was_preempted = "preempted by a power-off";

HostError host_error_of(std::string_view sentence);
VmReason vm_reason_of(std::string_view sentence);
PowerReply power_reply_of(std::string_view sentence);
/// These set the codes by the sentences.
void read_sentences(VmStatus& vm);
void read_sentences(DiskReport& disks);

/// These return `sentence` if a released program reads that code from it, and else one that it
/// does.
std::string released_sentence(HostError error, const std::string& sentence);
std::string released_sentence(VmReason reason, const std::string& sentence);
std::string released_sentence(PowerReply power, const std::string& sentence);
/// Leaves only the kinds of remarks that release 0.4 knows.
void write_sentences(DiskReport& disks);

}  // namespace inquest::wire
