// Who runs guarded VMs: what members tell of their room, and to whom the coordinator gives one
// next.
#include "heartbeat/agreement/agreement.hpp"
#include "heartbeat/core/cluster/vm_planning.hpp"

namespace inquest::agreement {
namespace {

/// A node that has just begun knows the room of few: it would give all VMs to the first of them.
constexpr int rounds_before_giving = 2;

}  // namespace

// ---- What is told -------------------------------------------------------------------------------

void Agreement::on(const HypervisorSeen& seen, Instant now, Actions&) {
    const bool is_news =
        !hypervisor_ || hypervisor_->ready != seen.ready || hypervisor_->running != seen.running;
    hypervisor_ = seen;
    hypervisor_seen_ = now;
    if (is_news) room_due_ = now;
}

/// To all: whoever coordinates next has to know it at once.
void Agreement::tell_room(Instant now, Actions& out) {
    if (!hypervisor_ || now < room_due_ || part_ != Part::taken) return;
    room_due_ = now + settings_.report_interval;
    if (now - hypervisor_seen_ > room_age_max) hypervisor_->ready = false;
    const MemberId self = settings_.ledger.self;
    const VmRoom room = room_of(state_, self, *hypervisor_);
    rooms_[self] = {room, now};
    for (const AgreedMember& member : state_.members) {
        if (member.id == self || member.standing != AgreedMember::Standing::joined) continue;
        out.emplace_back(SendMessage{member.id, Channel::request, encode(Request(room))});
    }
}

void Agreement::take_room(MemberId from, const VmRoom& room, Instant now) {
    if (state_.member(from) == nullptr) {
        ++refusals_.not_for_us;
        return;
    }
    rooms_[from] = {room, now};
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

std::vector<VmHost> Agreement::vm_hosts() const {
    std::vector<VmHost> hosts;
    for (const auto& [member, told] : rooms_) {
        const Duration age = now_ - told.when;
        if (age <= room_age_max && answers(member)) hosts.push_back({member, told.room, age});
    }
    return hosts;
}

std::optional<VmGiven> Agreement::owed_vm(Instant now) const {
    if (state_.vms.list.empty() ||
        now < after(opened_, rounds_before_giving * settings_.report_interval))
        return std::nullopt;
    return plan_vms(state_, vm_hosts(), wall_seconds(now)).next;
}

}  // namespace inquest::agreement
