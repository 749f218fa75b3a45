#include "heartbeat/wire/local/guard_line.hpp"

#include "heartbeat/wire/bytes/sanitize.hpp"
#include "heartbeat/wire/bytes/variants.hpp"
#include "heartbeat/wire/local/guard_fields.hpp"
#include "heartbeat/wire/local/guard_sentences.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace inquest::wire {
namespace {

// fitting() cuts a message's texts and lists to their limits, and replaces the values that the
// level lacks, so that the reader accepts the message.

void fit(std::string& text, std::size_t bytes_max) { text = sanitize(text, bytes_max); }

template <typename Item>
void shorten(std::vector<Item>& list, std::size_t most) {
    if (list.size() > most) list.resize(most);
}

void fit(std::vector<std::string>& texts, std::size_t most, std::size_t bytes_max) {
    shorten(texts, most);
    for (std::string& text : texts) fit(text, bytes_max);
}

template <typename Body>
Body fitting(const Body& body, std::uint8_t) {
    return body;
}

/// Release 0.3 cannot read a longer list. It knows no disks of such a VM until it is restarted.
void fit(std::vector<AgreedDisk>& all, std::uint8_t level) {
    if (level < 2 && all.size() > inline_disks_max) all.clear();
}

DesiredState fitting(DesiredState desired, std::uint8_t level) {
    fit(desired.announcement, guard_why_bytes_max);
    for (DesiredVm& vm : desired.vms) {
        fit(vm.disks, level);
        fit(vm.move.obstacle, vm_failure_why_bytes_max);
        fit(vm.health_excuse, guard_why_bytes_max);
        fit(vm.start_obstacle, vm_failure_why_bytes_max);
        if (level < 4 && vm.drift == VmDrift::What::unwatched) vm.drift = VmDrift::What::changing;
        // An older guard knows no order, and shuts the guest down at once.
        if (level < 3 && vm.goes_down && (vm.goal == VmGoal::run || vm.goal == VmGoal::leave))
            vm.goal = VmGoal::stop;
        if (level >= 2) continue;
        if (vm.name.size() > name_bytes_max) fit(vm.name, name_bytes_max);
        // A guard of 0.3 restarts a VM whose migration fails, so the move waits for its upgrade.
        const bool must_not_restart = vm.move.request.is_live_only || vm.move.request.is_cancelled;
        if (vm.goal == VmGoal::leave && must_not_restart) vm.goal = VmGoal::run;
    }
    return desired;
}

void fit(std::vector<Quorum>& quorums) {
    shorten(quorums, quorum_items_max);
    for (Quorum& quorum : quorums) {
        fit(quorum.name, guard_why_bytes_max);
        fit(quorum.error, guard_why_bytes_max);
        fit(quorum.storages, quorum_items_max, guard_why_bytes_max);
        shorten(quorum.voters, quorum_items_max);
        for (Quorum::Voter& voter : quorum.voters)
            fit(voter.names, quorum_items_max, name_bytes_max);
    }
}

GuardStatus fitting(GuardStatus status, std::uint8_t level) {
    fit(status.quorums);
    fit(status.error, guard_why_bytes_max);
    for (VmStatus& vm : status.vms) {
        fit(vm.why, guard_why_bytes_max);
        fit(vm.storage, guard_storage_bytes_max);
        if (level < 2 && vm.state == VmState::unknown) vm.state = VmState::starting;
    }
    for (MoveEnd& end : status.moves) fit(end.why, vm_failure_why_bytes_max);
    for (HandoverReport& report : status.handovers) fit(report.task, vm_failure_why_bytes_max);
    for (auto* faults : {&status.disk_faults, &status.unreadable}) {
        for (DiskFault& fault : *faults) {
            fit(fault.storage, storage_name_bytes_max);
            fit(fault.why, guard_why_bytes_max);
        }
    }
    if (level < 2) {
        std::erase_if(status.failures,
                      [](VmFailureReport& failure) { return !fit_to_level_2(failure); });
        std::erase_if(status.disk_report.remarks, [](const VmRemark& remark) {
            return remark.what >= VmRemark::What::snapshots;
        });
    }
    shorten(status.failures, reported_failures_max);
    for (VmFailureReport& failure : status.failures) {
        fit(failure.why, failure_bytes_max(level));
        if (level < 1 && failure.what == VmFailure::What::shut_down)
            failure.what = VmFailure::What::crashed;
    }
    shorten(status.disk_report.questions, disk_questions_max);
    shorten(status.disk_report.remarks, vm_remarks_max);
    for (VmRemark& remark : status.disk_report.remarks) fit(remark.about, vm_remark_bytes_max);
    return status;
}

VmLookupResult fitting(VmLookupResult found, std::uint8_t level) {
    if (found.definition_bytes > limits_of_line(level).definition_bytes_of_vm)
        return {.name = found.name,
                .problems = {"its XML is too long for this release of inquestd"}};
    fit(found.disks, level);
    fit(found.problems, domain_problems_max, domain_problem_bytes_max);
    fit(found.notes, domain_problems_max, domain_problem_bytes_max);
    return found;
}

Preflight fitting(Preflight preflight, std::uint8_t level) {
    for (VmFault& fault : preflight.faults) {
        if (level < 2 && fault.what == VmFault::What::unusable) fault.what = VmFault::What::unfit;
    }
    const std::array known{vm_faults_of_level_0, vm_faults_of_level_1, vm_faults_of_level_2,
                           vm_faults, vm_faults};
    std::erase_if(preflight.faults, [&](const VmFault& fault) {
        return static_cast<std::size_t>(fault.what) >= known.at(level);
    });
    shorten(preflight.faults, level < 2 ? reported_faults_at_level_1 : reported_faults_max);
    for (PeerConnection& connection : preflight.connections)
        fit(connection.error, vm_fault_bytes_max);
    for (VmFault& fault : preflight.faults) {
        fit(fault.about, vm_fault_bytes_max);
        fit(fault.remedy, vm_fault_bytes_max);
    }
    fit(preflight.storages, reported_storages_max, storage_name_bytes_max);
    shorten(preflight.lock_waits, reported_lock_waits_max);
    for (LockWait& lock : preflight.lock_waits) fit(lock.storage, storage_name_bytes_max);
    fit(preflight.corosync_address, vm_fault_bytes_max);
    shorten(preflight.links, reported_links_max);
    for (GuestLink& link : preflight.links) fit(link.name, link_name_bytes_max);
    return preflight;
}

DefinitionProposal fitting(DefinitionProposal proposal, std::uint8_t level) {
    fit(proposal.disks, level);
    fit(proposal.about, drift_bytes_max);
    return proposal;
}

template <typename Message>
Bytes encode_fitted(const Message& message, std::uint8_t level) {
    const auto fitted = [level](const auto& body) { return Message(fitting(body, level)); };
    return encode_tagged(std::visit(fitted, message), level);
}

}  // namespace

bool fit_to_level_2(VmFailureReport& failure) {
    if (failure.what == VmFailure::What::missing_prerequisite)
        failure.what = VmFailure::What::start_failed;
    return failure.what <= VmFailure::What::shut_down;
}

Duration remaining(const LeaseUpdate& lease, const ClockSample& now) {
    return std::max(Duration::zero(), lease.left - at_most_between(lease.read, now));
}

Bytes encode(const GuardOrder& order, std::uint8_t level) { return encode_fitted(order, level); }
Bytes encode(const GuardReport& report, std::uint8_t level) {
    if (level >= first_version_with_codes) return encode_fitted(report, level);
    return encode_fitted(with_released_sentences(report), level);
}

std::uint8_t guard_level_of(std::span<const std::byte> bytes) {
    const int above = bytes.empty() ? 0 : std::to_integer<int>(bytes[0]) - first_guard_tag;
    const int level = static_cast<std::uint8_t>(above) / tags_per_level;
    return static_cast<std::uint8_t>(level <= guard_line_level ? level : 0);
}

std::optional<GuardOrder> decode_guard_order(std::span<const std::byte> bytes) {
    if (bytes.size() > guard_message_bytes_max) return std::nullopt;
    return decode_tagged<GuardOrder>(bytes, guard_level_of(bytes));
}

std::optional<GuardReport> decode_guard_report(std::span<const std::byte> bytes) {
    if (bytes.size() > guard_message_bytes_max) return std::nullopt;
    const std::uint8_t level = guard_level_of(bytes);
    auto report = decode_tagged<GuardReport>(bytes, level);
    if (!report || level >= first_version_with_codes) return report;
    // Without quorums, the status would say that neither corosync nor Ceph needs any node.
    auto* status = std::get_if<GuardStatus>(&*report);
    if (status != nullptr && !status->readable.empty())
        status->quorums.push_back({.name = "corosync or Ceph", .error = "the guard is too old"});
    return with_codes(std::move(*report));
}

}  // namespace inquest::wire
