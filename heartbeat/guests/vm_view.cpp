#include "heartbeat/guests/vm_view.hpp"

#include "heartbeat/placement/going_down.hpp"

#include <algorithm>
#include <utility>

namespace inquest::guests {
namespace {

using namespace std::chrono_literals;

/// A report expires after this long. Members send one each second.
constexpr Duration counts_for = 5s;

bool counts(Instant seen, Instant now) { return now - seen <= counts_for; }

}  // namespace

void VmView::take(MemberId by, const wire::HypervisorReport& status, Instant now) {
    MemberReport& report = reports_[by];
    // Drop the reports of the member's previous boot.
    if (report.room.incarnation != status.incarnation) report.vms.clear();
    // A long report arrives in many parts, so expired VMs are dropped only once a second.
    if ((now - Instant{}) / 1s != (report.room.seen - Instant{}) / 1s)
        std::erase_if(report.vms,
                      [&](const auto& known) { return !counts(known.second.when, now); });
    report.room = {status.incarnation,     status.ready, status.error, status.memory_mib,
                   status.memory_free_mib, status.vcpus, now,          status.error_kind};
    for (const wire::VmStatus& seen : status.vms) {
        report.vms[seen.uuid] = {seen, now};
        if (seen.state == wire::VmState::running || seen.state == wire::VmState::paused)
            last_seen_[seen.uuid] = now;
    }
}

bool VmView::take_disk_report(MemberId by, const wire::DiskReport& disks, Instant now) {
    MemberReport& report = reports_[by];
    const auto is_over = [&](const auto& known) { return !counts(known.second.second, now); };
    std::erase_if(report.questions, is_over);
    std::erase_if(report.remarks, is_over);
    std::erase_if(report.reached, [&](const auto& known) { return !counts(known.second, now); });
    const std::size_t before = report.questions.size() + report.reached.size();
    for (const wire::DiskQuestion& question : disks.questions)
        report.questions[question.key()] = {question, now};
    for (const std::uint64_t key : disks.reached) report.reached[key] = now;
    for (const wire::VmRemark& remark : disks.remarks) {
        using What = wire::VmRemark::What;
        // A VM has one health check, so each of these two remarks replaces the other.
        if (remark.what == What::unhealthy) report.remarks.erase({remark.vm, What::unchecked});
        if (remark.what == What::unchecked) report.remarks.erase({remark.vm, What::unhealthy});
        report.remarks[{remark.vm, remark.what}] = {remark.about, now};
    }
    return report.questions.size() + report.reached.size() > before;
}

/// The newest questions come first: an answered one is not asked again, and makes room.
wire::DiskReport VmView::disk_report_for(MemberId self, Instant now) const {
    std::multimap<Instant, wire::DiskQuestion, std::greater<>> questions;
    const auto own = reports_.find(self);
    wire::DiskReport disks;
    for (const auto& [member, report] : reports_) {
        if (member == self) continue;
        for (const auto& [key, asked] : report.questions) {
            if (counts(asked.second, now)) questions.emplace(asked.second, asked.first);
        }
        for (const auto& [key, when] : report.reached) {
            const bool is_asked = own != reports_.end() && own->second.questions.contains(key);
            const bool is_new = std::count(disks.reached.begin(), disks.reached.end(), key) == 0;
            if (is_asked && is_new && counts(when, now) &&
                disks.reached.size() < wire::disk_questions_max)
                disks.reached.push_back(key);
        }
    }
    for (const auto& [when, question] : questions) {
        if (disks.questions.size() < wire::disk_questions_max) disks.questions.push_back(question);
    }
    return disks;
}

std::vector<std::pair<MemberId, wire::VmRemark>> VmView::remarks(const VmUuid& uuid,
                                                                 Instant now) const {
    std::vector<std::pair<MemberId, wire::VmRemark>> all;
    for (const auto& [member, report] : reports_) {
        for (const auto& [key, remark] : report.remarks) {
            if (key.first == uuid && counts(remark.second, now))
                all.push_back({member, {uuid, key.second, remark.first}});
        }
    }
    return all;
}

void VmView::update_from(const ClusterState& state) {
    std::erase_if(reports_,
                  [&](const auto& known) { return state.member(known.first) == nullptr; });
    std::erase_if(last_seen_,
                  [&](const auto& seen) { return state.vms.vm(seen.first) == nullptr; });
}

std::optional<Duration> VmView::since_seen(const VmUuid& uuid, Instant now) const {
    const auto seen = last_seen_.find(uuid);
    return seen == last_seen_.end() ? std::nullopt : std::optional(now - seen->second);
}

const VmView::Room* VmView::room(MemberId member, Instant now) const {
    const auto known = reports_.find(member);
    const bool there = known != reports_.end() && counts(known->second.room.seen, now);
    return there ? &known->second.room : nullptr;
}

const wire::VmStatus* VmView::vm(MemberId member, const VmUuid& uuid, Instant now) const {
    const auto known = reports_.find(member);
    if (known == reports_.end()) return nullptr;
    const auto vm = known->second.vms.find(uuid);
    const bool there = vm != known->second.vms.end() && counts(vm->second.when, now);
    return there ? &vm->second.seen : nullptr;
}

bool VmView::names_silent_disk(MemberId member, Instant now) const {
    const auto known = reports_.find(member);
    return known != reports_.end() &&
           std::any_of(known->second.vms.begin(), known->second.vms.end(), [&](const auto& vm) {
               return !vm.second.seen.storage.empty() && counts(vm.second.when, now);
           });
}

MemberId VmView::unowned_runner(const VmUuid& uuid, Instant now) const {
    for (const auto& [member, report] : reports_) {
        const wire::VmStatus* seen = vm(member, uuid, now);
        if (seen != nullptr && seen->epoch == 0 && wire::may_run(seen->state)) return member;
    }
    return no_member_id;
}

bool VmView::is_another_stopping(MemberId self, const placement::Hosts& hosts, Instant now) const {
    for (const auto& [member, report] : reports_) {
        if (member == self || report.room.error_kind != wire::HostError::shutdown) continue;
        const auto host = std::ranges::find(hosts, member, &placement::Host::member);
        if (host != hosts.end() && says_of_shutdown(*host, placement::shutdown_is_postponed))
            continue;
        for (const auto& [uuid, timed] : report.vms) {
            if (vm(member, uuid, now) != nullptr && wire::may_run(timed.seen.state)) return true;
        }
    }
    return false;
}

}  // namespace inquest::guests
