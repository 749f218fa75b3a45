#include "heartbeat/wire/bus/released_sentences.hpp"

#include "heartbeat/wire/bytes/sanitize.hpp"

#include <vector>

namespace inquest::wire {
namespace {

constexpr const char* check_cannot_run = "its health check cannot run";

}  // namespace

HostError host_error_of(std::string_view sentence) {
    if (sentence.empty()) return HostError::none;
    if (sentence == guard_absent) return HostError::no_guard;
    if (sentence == guard_silent) return HostError::silent_guard;
    if (sentence == shutting_down) return HostError::shutdown;
    if (sentence == not_answered_yet) return HostError::slow_hypervisor;
    if (sentence == hook_unproven) return HostError::untested_hook;
    return sentence.starts_with(hook_unproven) ? HostError::failed_hook : HostError::other;
}

VmReason vm_reason_of(std::string_view sentence) {
    if (sentence.starts_with(disk_is_locked) || sentence.starts_with(disk_is_in_use))
        return VmReason::disk_locked;
    if (!sentence.starts_with(migrating_to)) return VmReason::other;
    return sentence.find(paused_for_switchover) == std::string_view::npos ? VmReason::migrating
                                                                          : VmReason::switchover;
}

PowerReply power_reply_of(std::string_view sentence) {
    if (sentence == status_on) return PowerReply::on;
    if (sentence == status_off) return PowerReply::off;
    if (sentence == was_preempted) return PowerReply::preempted;
    return sentence == was_off_before ? PowerReply::already_off : PowerReply::none;
}

void read_sentences(VmStatus& vm) {
    vm.reason = vm_reason_of(vm.why);
    vm.is_storage_full = vm.storage.find(no_space_left) != std::string::npos;
}

void read_sentences(DiskReport& disks) {
    for (VmRemark& remark : disks.remarks) {
        if (remark.what == VmRemark::What::unhealthy && remark.about.starts_with(check_cannot_run))
            remark.what = VmRemark::What::unchecked;
    }
}

std::string released_sentence(HostError error, const std::string& sentence) {
    if (host_error_of(sentence) == error) return sentence;
    switch (error) {
        case HostError::no_guard: return guard_absent;
        case HostError::silent_guard: return guard_silent;
        case HostError::shutdown: return shutting_down;
        case HostError::slow_hypervisor: return not_answered_yet;
        case HostError::untested_hook: return hook_unproven;
        case HostError::failed_hook: return hook_unproven + (": " + sentence);
        case HostError::none:
        case HostError::other: break;
    }
    return sentence;
}

std::string released_sentence(VmReason reason, const std::string& sentence) {
    if (vm_reason_of(sentence) == reason) return sentence;
    switch (reason) {
        case VmReason::migrating: return std::string(migrating_to) + "another node";
        case VmReason::switchover:
            return std::string(migrating_to) + "another node: " + paused_for_switchover;
        case VmReason::disk_locked: return std::string(disk_is_locked);
        case VmReason::other: break;
    }
    return sentence;
}

std::string released_sentence(PowerReply power, const std::string& sentence) {
    switch (power) {
        case PowerReply::on: return status_on;
        case PowerReply::off: return status_off;
        case PowerReply::already_off: return was_off_before;
        case PowerReply::preempted: return was_preempted;
        case PowerReply::none: break;
    }
    return sentence;
}

void write_sentences(DiskReport& disks) {
    for (VmRemark& remark : disks.remarks) {
        if (remark.what != VmRemark::What::unchecked) continue;
        remark.what = VmRemark::What::unhealthy;
        if (!remark.about.starts_with(check_cannot_run))
            remark.about = sanitize(check_cannot_run + (": " + remark.about), vm_remark_bytes_max);
    }
    std::erase_if(disks.remarks,
                  [](const VmRemark& remark) { return remark.what > VmRemark::What::unhealthy; });
}

}  // namespace inquest::wire
