#include "heartbeat/agreement/device_checks.hpp"

#include "heartbeat/core/cluster/contradiction_rules.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/cluster/power_off_rules.hpp"

#include <algorithm>
#include <utility>

namespace inquest::agreement {
namespace {

constexpr Duration device_poll_interval = std::chrono::milliseconds(250);
/// BMCs lock an account after many failed logins.
constexpr Duration pause_after_no_answer = std::chrono::seconds(60);

DevicesContradicted contradiction_entry(const ClusterState& state, const AgreedMember& member,
                                        std::vector<std::string> devices,
                                        Contradiction::Evidence evidence,
                                        BmcIdentity reported = {}) {
    return {member.id,          member.incarnation, configuration(state).hash,
            std::move(devices), evidence,           reported};
}

bool has_power_off_receipt(const AgreedMember& member) {
    return member.condemnation && member.condemnation->receipt == Receipt::power_off;
}

DevicesContradicted false_fence_entry(const ClusterState& state, const AgreedMember& member) {
    return contradiction_entry(state, member, devices_that_switched_off(*member.condemnation),
                               Contradiction::Evidence::false_fence);
}

}  // namespace

DeviceChecks::Answers& DeviceChecks::answers_of(const AgreedMember& member,
                                                const FenceDevice& device) {
    const Contradiction* known = contradiction_of(member, device.name);
    const std::uint64_t index = known == nullptr ? 0 : known->index;
    Answers& answers = answers_[{member.id, device.name}];
    if (answers.incarnation != member.incarnation || answers.contradiction != index ||
        answers.device != device)
        answers = {.device = device, .incarnation = member.incarnation, .contradiction = index};
    return answers;
}

void DeviceChecks::take(const Replica& replica, const PowerResult& result) {
    const AgreedMember* member = replica.state.member(result.target);
    const FenceDevice* device = replica.state.device(result.device);
    if (member == nullptr || device == nullptr) return;
    Answers& answers = answers_of(*member, *device);
    if (result.identity != BmcIdentity{}) answers.identity = result.identity;
    if (result.power == Power::unknown) return;
    const Duration pause = settling_time(replica.state.timing);
    if (std::exchange(answers.power, result.power) != result.power)
        answers.since = answers.repeated = answers.confirmed = replica.now;
    if (replica.now >= after(answers.repeated, pause))
        answers.confirmed = std::exchange(answers.repeated, replica.now);
    answers.next_query = after(answers.repeated, pause);
}

void DeviceChecks::ask_again(Step& step, const AgreedMember& member, Answers& answers) {
    if (step.now() < answers.next_query || !may_run_device(answers.device, step.replica().self()))
        return;
    answers.next_query = after(step.now(), pause_after_no_answer);
    step.emit(PowerQuery{answers.device, member.id, member.name});
}

/// Two feeds that were off one after the other contradict nothing, so each must repeat its answer
/// after the last one has begun to say "off".
void DeviceChecks::check_level(Step& step, const AgreedMember& member, const FenceLevel& level) {
    const ClusterState& state = step.state();
    const PowerDevices devices = power_devices(state, level);
    Instant all_off{};
    Instant confirmed = never;
    bool is_news = false;
    for (const FenceDevice* device : devices) {
        const Answers& answers = answers_of(member, *device);
        if (answers.power != Power::off) return;
        all_off = std::max(all_off, answers.since);
        confirmed = std::min(confirmed, answers.confirmed);
        const Contradiction* known = contradiction_of(member, device->name);
        is_news = is_news || known == nullptr || known->is_repaired ||
                  outweighs(Contradiction::Evidence::says_off, known->evidence);
    }
    if (!is_news) return;
    std::vector<std::string> names;
    for (const FenceDevice* device : devices) {
        names.push_back(device->name);
        ask_again(step, member, answers_of(member, *device));
    }
    if (confirmed > all_off)
        findings_.emplace_back(
            contradiction_entry(state, member, names, Contradiction::Evidence::says_off));
}

/// The first "on" after a repair may answer a question that was asked before it.
void DeviceChecks::check_device(Step& step, const AgreedMember& member, const FenceDevice& device) {
    constexpr auto other_identity = Contradiction::Evidence::other_identity;
    const ClusterState& state = step.state();
    Answers& answers = answers_of(member, device);
    const Contradiction* known = contradiction_of(member, device.name);
    const bool is_known =
        known != nullptr && !known->is_repaired && !outweighs(other_identity, known->evidence);
    // A fenced node may come back with a new board, whose identity the state does not have yet.
    if (!has_power_off_receipt(member) && is_other_bmc(member, answers.identity) && !is_known)
        findings_.emplace_back(
            contradiction_entry(state, member, {device.name}, other_identity, answers.identity));
    if (known == nullptr || !awaits_on(state, member, *known, answers.identity)) return;
    if (answers.power != Power::off) ask_again(step, member, answers);
    if (answers.power == Power::on && answers.repeated > answers.since)
        findings_.emplace_back(
            ContradictionEnded{member.id, device.name, known->index, answers.identity});
}

/// A boot that reads its own power-off receipt has provably run after it.
void DeviceChecks::check_own_node(Step& step, const AgreedMember& self) {
    const Settings& settings = step.replica().settings;
    if (!settings.boot || settings.boot->incarnation != self.incarnation ||
        settings.boot->boot_tag != self.boot_tag)
        return;
    const BmcIdentity bmc = own_bmc_ == BmcIdentity{} ? self.bmc : own_bmc_;
    if (self.hardware != settings.hardware || self.bmc != bmc)
        findings_.emplace_back(HardwareReported{self.id, self.incarnation, settings.hardware, bmc});
    if (!has_power_off_receipt(self)) return own_receipt_seen_.reset();
    if (!own_receipt_seen_) own_receipt_seen_ = step.now();
    if (step.now() >= after(*own_receipt_seen_, settling_time(step.state().timing)))
        findings_.emplace_back(false_fence_entry(step.state(), self));
}

void DeviceChecks::poll(Step& step) {
    const Replica& replica = step.replica();
    const ClusterState& state = replica.state;
    const auto is_heard = [&](MemberId id) {
        return ledger::contains(replica.reachability.heard, id);
    };
    for (auto& [key, answers] : answers_) {
        if (!is_heard(key.first)) answers.power = Power::unknown;
    }
    if (step.now() < next_poll_) return;
    next_poll_ = after(step.now(), device_poll_interval);
    std::erase_if(answers_, [&](const auto& one) {
        return state.member(one.first.first) == nullptr ||
               state.device(one.first.second) == nullptr;
    });
    for (const AgreedMember& member : state.members) {
        if (member.id == replica.self()) check_own_node(step, member);
        if (ledger::contains(replica.reachability.falsely_fenced, member.id) &&
            has_power_off_receipt(member))
            findings_.emplace_back(false_fence_entry(state, member));
        if (member.id == replica.self() || !is_heard(member.id)) continue;
        for (const FenceLevel& level : member.fence.levels) {
            check_level(step, member, level);
            for (const FenceDevice* device : power_devices(state, level))
                check_device(step, member, *device);
        }
    }
    for (ClusterEntry::Body& finding : std::exchange(findings_, {})) {
        const ClusterEntry entry = replica.own_entry(std::move(finding));
        if (replica.coordinates())
            record(step, entry);
        else if (replica.coordinator() != no_member_id)
            step.send(replica.coordinator(), entry);
    }
}

/// One at a time, since every member reports the same.
bool DeviceChecks::record(Step& step, const ClusterEntry& entry) {
    const auto* contradicted = std::get_if<DevicesContradicted>(&entry.body);
    if (contradicted == nullptr && !std::holds_alternative<HardwareReported>(entry.body) &&
        !std::holds_alternative<ContradictionEnded>(entry.body))
        return false;
    const Replica& replica = step.replica();
    const bool is_busy = proposed_ > replica.state.index && !replica.is_all_committed();
    // A member that has stood still may not know yet that the node is gone.
    const bool is_outdated = contradicted != nullptr && entry.asked_by != contradicted->member &&
                             ledger::contains(replica.reachability.missed, contradicted->member);
    if (replica.coordinates() && replica.has_applied_own_term() && !is_busy && !is_outdated &&
        step.propose_if_valid(entry))
        proposed_ = replica.raft.log().last().value;
    return true;
}

}  // namespace inquest::agreement
