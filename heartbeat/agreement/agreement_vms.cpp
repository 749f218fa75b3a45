// Who runs guarded VMs: what members tell of their room, and to whom the coordinator gives one
// next.
#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/placement/plans.hpp"

namespace inquest::agreement {
namespace {

/// A node that has just begun knows the room of few: it would give all VMs to the first of them.
constexpr int rounds_before_giving = 2;

}  // namespace

// ---- What is told -------------------------------------------------------------------------------

void Agreement::on(const placement::HypervisorSeen& seen, Instant now, Actions&) {
    const bool is_news = !hypervisor_ || hypervisor_->ready != seen.ready ||
                         hypervisor_->running != seen.running ||
                         hypervisor_->findings != seen.findings;
    hypervisor_ = seen;
    hypervisor_seen_ = now;
    if (is_news) room_due_ = now;
}

/// To all: whoever coordinates next has to know it at once.
void Agreement::tell_room(Instant now, Actions& out) {
    if (!hypervisor_ || now < room_due_ || part_ != Part::taken) return;
    room_due_ = now + settings_.report_interval;
    if (now - hypervisor_seen_ > placement::report_age_max) hypervisor_->ready = false;
    const MemberId self = settings_.ledger.self;
    const placement::Findings none;
    const bool is_detailed = state_.level >= 3;
    const placement::Findings& findings = is_detailed ? hypervisor_->findings : none;
    RoomReport room{room_of(state_, self, *hypervisor_), is_detailed, digest_of_findings(findings),
                    static_cast<std::uint16_t>(findings.size())};
    room.room.examines_arrivals = room.room.examines_arrivals && is_detailed;
    std::vector<Request> reports;
    for (const placement::Finding& finding : findings)
        reports.emplace_back(FindingReport{room.findings_digest, finding});
    reports.emplace_back(std::move(room));
    for (const Request& report : reports) {
        take_host_report(self, report, now);
        const wire::Bytes bytes = encode(report);
        for (const AgreedMember& member : state_.members) {
            if (member.id == self || member.standing != AgreedMember::Standing::joined) continue;
            out.emplace_back(SendMessage{member.id, Channel::request, bytes});
        }
    }
}

bool Agreement::take_host_report(MemberId from, const Request& request, Instant now) {
    const auto* room = std::get_if<RoomReport>(&request);
    const auto* finding = std::get_if<FindingReport>(&request);
    if (room == nullptr && finding == nullptr) return false;
    if (state_.member(from) == nullptr)
        ++refusals_.not_for_us;
    else if (room != nullptr)
        host_reports_.take(from, *room, now);
    else
        host_reports_.take(from, *finding);
    return true;
}

// ---- Who gets one -------------------------------------------------------------------------------

/// Has it answered this coordinator lately? What it has told of its room lasts longer than a node
/// that has just died. A learner is asked seldom, so its heartbeats must not be missed either.
bool Agreement::answers(MemberId member) const {
    if (member == settings_.ledger.self || !coordinates()) return true;
    const bool is_asked_seldom =
        !ledger_.membership().votes(member) && !ledger::contains(contacts_.missed, member);
    const Duration pause = is_asked_seldom ? settings_.ledger.learner_interval : Duration::zero();
    return now_ - ledger_.heard(member) < settings_.ledger.election_min + pause;
}

placement::Hosts Agreement::vm_hosts() const {
    placement::Hosts hosts = host_reports_.hosts(now_);
    for (placement::Host& host : hosts) host.answers = answers(host.member);
    return hosts;
}

std::optional<VmGiven> Agreement::owed_vm(Instant now) const {
    if (state_.vms.list.empty() ||
        now < after(opened_, rounds_before_giving * settings_.report_interval))
        return std::nullopt;
    return placement::plan_vms(state_, vm_hosts(), wall_seconds(now)).next;
}

}  // namespace inquest::agreement
