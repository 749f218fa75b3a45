#include "heartbeat/wire/local/guard_line.hpp"

#include "heartbeat/wire/bytes/sanitize.hpp"
#include "heartbeat/wire/bytes/variants.hpp"
#include "heartbeat/wire/local/guard_fields.hpp"

#include <algorithm>
#include <utility>

namespace inquest::wire {
namespace {

// fitting() cuts a message's texts and lists to their limits, so that the reader accepts it.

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

DesiredState fitting(DesiredState desired, std::uint8_t version) {
    fit(desired.announcement, guard_why_bytes_max);
    for (DesiredVm& vm : desired.vms) {
        fit(vm.move.obstacle, vm_failure_why_bytes_max);
        fit(vm.health_excuse, guard_why_bytes_max);
        fit(vm.start_obstacle, vm_failure_why_bytes_max);
        if (version < 4 && vm.drift == VmDrift::What::unwatched) vm.drift = VmDrift::What::changing;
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

GuardStatus fitting(GuardStatus status, std::uint8_t) {
    fit(status.quorums);
    fit(status.error, guard_why_bytes_max);
    for (VmStatus& vm : status.vms) {
        fit(vm.why, guard_why_bytes_max);
        fit(vm.storage, guard_storage_bytes_max);
    }
    for (MoveEnd& end : status.moves) fit(end.why, vm_failure_why_bytes_max);
    for (HandoverReport& report : status.handovers) fit(report.task, vm_failure_why_bytes_max);
    for (auto* faults : {&status.disk_faults, &status.unreadable}) {
        for (DiskFault& fault : *faults) {
            fit(fault.storage, storage_name_bytes_max);
            fit(fault.why, guard_why_bytes_max);
            fit(fault.unwritten, listed_storages_max, storage_name_bytes_max);
        }
    }
    fit(status.written, listed_storages_max, storage_name_bytes_max);
    shorten(status.failures, reported_failures_max);
    for (VmFailureReport& failure : status.failures) fit(failure.why, vm_failure_why_bytes_max);
    shorten(status.disk_report.questions, disk_questions_max);
    shorten(status.disk_report.remarks, vm_remarks_max);
    for (VmRemark& remark : status.disk_report.remarks) fit(remark.about, vm_remark_bytes_max);
    return status;
}

VmLookupResult fitting(VmLookupResult found, std::uint8_t) {
    fit(found.problems, domain_problems_max, domain_problem_bytes_max);
    fit(found.notes, domain_problems_max, domain_problem_bytes_max);
    return found;
}

Preflight fitting(Preflight preflight, std::uint8_t) {
    shorten(preflight.faults, reported_faults_max);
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
    for (Unwatched& parts : preflight.unwatched) {
        fit(parts.card, vm_fault_bytes_max);
        fit(parts.disk, vm_fault_bytes_max);
    }
    return preflight;
}

DefinitionProposal fitting(DefinitionProposal proposal, std::uint8_t) {
    fit(proposal.about, drift_bytes_max);
    return proposal;
}

template <typename Message>
Bytes encode_fitted(const Message& message, std::uint8_t version) {
    const auto fitted = [version](const auto& body) { return Message(fitting(body, version)); };
    return encode_tagged(std::visit(fitted, message), version);
}

}  // namespace

Duration remaining(const LeaseUpdate& lease, const ClockSample& now) {
    return std::max(Duration::zero(), lease.left - at_most_between(lease.read, now));
}

Bytes encode(const GuardOrder& order, std::uint8_t version) {
    return encode_fitted(order, version);
}
Bytes encode(const GuardReport& report, std::uint8_t version) {
    return encode_fitted(report, version);
}

std::optional<std::uint8_t> guard_version_of(std::span<const std::byte> bytes) {
    if (bytes.empty()) return std::nullopt;
    const int above = std::to_integer<int>(bytes[0]) - first_guard_tag;
    const int version = static_cast<std::uint8_t>(above) / tags_per_level;
    const bool is_read = version == guard_opening_version ||
                         (version >= guard_version_min && version <= guard_version);
    return is_read ? std::optional(static_cast<std::uint8_t>(version)) : std::nullopt;
}

std::optional<GuardOrder> decode_guard_order(std::span<const std::byte> bytes) {
    const auto version = guard_version_of(bytes);
    if (!version || bytes.size() > guard_message_bytes_max) return std::nullopt;
    auto order = decode_tagged<GuardOrder>(bytes, *version);
    if (order && version == guard_opening_version &&
        !std::holds_alternative<VmLookupRequest>(*order))
        return std::nullopt;
    return order;
}

std::optional<GuardReport> decode_guard_report(std::span<const std::byte> bytes) {
    const auto version = guard_version_of(bytes);
    if (!version || bytes.size() > guard_message_bytes_max) return std::nullopt;
    auto report = decode_tagged<GuardReport>(bytes, *version);
    auto* status = report ? std::get_if<GuardStatus>(&*report) : nullptr;
    if (status != nullptr && version == guard_opening_version && !status->error.empty())
        status->error_kind = HostError::other;
    return report;
}

}  // namespace inquest::wire
