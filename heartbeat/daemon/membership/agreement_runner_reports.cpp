// The reports that members exchange beside the ledger: the state of fence devices and of VMs.
#include "heartbeat/core/cluster/vm_rules.hpp"
#include "heartbeat/daemon/membership/agreement_runner.hpp"
#include "heartbeat/guests/vm_summary.hpp"
#include "heartbeat/service/clocks.hpp"
#include "heartbeat/wire/bus/release_note.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace inquest::daemon {

// ---- Would fencing work? ------------------------------------------------------------------------

void AgreementRunner::run_probes() {
    for (const agreement::PowerQuery& query : probes_.due(read_clocks().now)) {
        fencing_.probe(query.device, query.target, query.node,
                       [this, device = query.device.name, target = query.target](
                           bool answers, const std::string& said) {
                           if (const auto seen =
                                   probes_.take(device, target, answers, said, read_clocks().now))
                               pass_on(*seen);
                       });
    }
    arm();
}

/// The others hear of it once, and again after the next probe: what is lost on the way is not sent
/// again.
void AgreementRunner::pass_on(const fencing::Fenceability& seen) {
    const bool ready = seen.ready.value_or(false);
    const bool is_news = seen.since == seen.seen;
    if (is_news && ready)
        journal_.log(Level::notice,
                     fmt::format("fence: {} is ready to fence {}", seen.device.name, seen.node));
    if (is_news && !ready)
        journal_.log(Level::warning, fmt::format("fence: {} is not ready to fence {}: {}",
                                                 seen.device.name, seen.node, seen.why));
    const Instant now = read_clocks().now;
    const wire::Bytes body = wire::encode(wire::FenceDeviceReport{.device = seen.device.name,
                                                                  .target = seen.target,
                                                                  .ready = ready,
                                                                  .age = now - seen.seen,
                                                                  .held = now - seen.since,
                                                                  .why = seen.why});
    for (const AgreedMember& member : agreement_.state().members) {
        if (member.id != identity_.self) bus_->send(member.id, bus::Kind::sight, body);
    }
    judge_fencing();
    step(DeviceProbe{identity_.self, seen.target, seen.device.name, ready});
    step(agreement::PowerResult{seen.device.name, seen.target, fencing::power_of(ready, seen.why)});
}

void AgreementRunner::carry(const agreement::PowerQuery& query) {
    fencing_.probe(
        query.device, query.target, query.node,
        [this, device = query.device.name, target = query.target](bool answers,
                                                                  const std::string& said) {
            step(agreement::PowerResult{device, target, fencing::power_of(answers, said)});
        });
}

void AgreementRunner::tell_cut(const fencing::CutAlert& alert) {
    Transition told = transition(Transition::Kind::fencing);
    told.peer = alert.node;
    told.from = alert.from;
    told.to = alert.to;
    told.reason = alert.reason;
    followers_.report(told);
}

void AgreementRunner::take_sight(const bus::Message& message) {
    take_disk_report(message);
    if (const auto version = wire::decode_release(message.body))
        versions_[message.sender] = {*version, read_clocks().now};
    const auto sight = wire::decode_fence_device_report(message.body);
    if (!sight) return;
    view_.take(message.sender, *sight, agreement_.state(), read_clocks().now);
    judge_fencing(sight->target);
    step(DeviceProbe{message.sender, sight->target, sight->device, sight->ready});
}

void AgreementRunner::judge_fencing(MemberId only) {
    const auto changes = view_.judge(agreement_.state(), probes_.all(), read_clocks().now, only);
    for (const fencing::FenceView::Change& change : changes) {
        Transition told = transition(Transition::Kind::fencing);
        told.peer = change.node;
        told.from = word(change.from);
        told.to = word(change.to);
        if (change.to != FenceReadiness::ready) told.reason = change.why;
        followers_.report(told);
    }
}

fencing::Context AgreementRunner::storage_context() const {
    const Instant now = read_clocks().now;
    return {.state = agreement_.state(),
            .now = now,
            .is_current = agreement_.is_current(now),
            .has_coordinator = agreement_.coordinator() != nobody && agreement_.is_caught_up(),
            .has_lease = leased_(),
            .guests = guests_,
            .has_only_own_vms = reports_.has_only_own_vms(agreement_.state())};
}

// ---- How the guests fare ------------------------------------------------------------------------

/// A node that does not reach its disks is no place for a VM, however well its hypervisor is.
void AgreementRunner::take(GuardReports guard) {
    std::optional<wire::GuardStatus>& presence = guard.presence;
    if (presence && presence->error.empty()) presence->error = storage_.own_access().error();
    guard_heard_at_ = read_clocks().now;
    step(guests::hypervisor_seen(agreement_.state(), identity_.self, presence, guard.fitness,
                                 guard.guard_level, guard.is_leased));
    if (presence && guard.guard_level < 2)
        presence->moves = guests::move_ends_of_old_guard(agreement_.state().vms, *presence);
    reports_.take(presence);
    reports_.press(agreement_.state());
    reports_.hand_over(agreement_.state(), agreement_.vm_hosts(), read_clocks().now);
    tell_vms(presence ? presence->disk_report : wire::DiskReport());
}

bool AgreementRunner::may_adopt() const {
    using Stage = agreement::Handling::Stage;
    return std::any_of(adoptions_.begin(), adoptions_.end(), [&](RequestId request) {
        const auto handling = agreement_.handling(request);
        return handling && (handling->stage == Stage::waiting ||
                            (handling->stage == Stage::expired && handling->handed));
    });
}

void AgreementRunner::propose(const wire::DefinitionProposal& proposal) {
    reports_.propose(proposal);
    reports_.press(agreement_.state());
}

/// The others hear of it at once, and again with what the guard says a second later: what is lost
/// on the way is not sent again.
void AgreementRunner::tell_vms(const wire::DiskReport& news) {
    const wire::HypervisorReport sight = reports_.status(agreement_.state().level);
    vm_view_.take(identity_.self, sight, read_clocks().now);
    vm_view_.take_disk_report(identity_.self, news, read_clocks().now);
    std::vector<wire::Bytes> bodies = wire::encode(sight);
    for (wire::Bytes& body : wire::encode(news)) bodies.push_back(std::move(body));
    for (const wire::Bytes& body : bodies) {
        for (const AgreedMember& member : agreement_.state().members) {
            if (member.id != identity_.self) bus_->send(member.id, bus::Kind::guests, body);
        }
    }
}

/// A guard reports each second. Without one an owner says so, and `vm list` can name the cause.
void AgreementRunner::report_missing_guard() {
    const Instant now = read_clocks().now;
    if (now - guard_heard_at_ < std::chrono::seconds(3)) return;
    if (!owns_any(agreement_.state(), identity_.self)) return;
    const bool is_absent = reports_.status(agreement_.state().level).error == guests::guard_absent;
    const wire::HypervisorReport sight{
        .incarnation = identity_.incarnation,
        .error = is_absent ? guests::guard_absent : guests::guard_silent};
    vm_view_.take(identity_.self, sight, now);
    const wire::Bytes body = wire::encode(sight).front();
    for (const AgreedMember& member : agreement_.state().members) {
        if (member.id != identity_.self) bus_->send(member.id, bus::Kind::guests, body);
    }
}

void AgreementRunner::take_vms(const bus::Message& message) {
    const auto sight = wire::decode_hypervisor_report(message.body);
    if (sight) vm_view_.take(message.sender, *sight, read_clocks().now);
    const auto news = wire::decode_disk_report(message.body);
    if (news && vm_view_.take_disk_report(message.sender, *news, read_clocks().now))
        followers_.disk_news();
}

// ---- Versions -----------------------------------------------------------------------------------

constexpr Duration version_interval = std::chrono::seconds(2);

/// A member hears of this node's version in one of so many intervals. Older releases forget it
/// after five.
static std::size_t version_turns(const ClusterState& state) {
    constexpr std::size_t at_once = 8;
    return state.level < 2 ? 1 : (state.members.size() + at_once - 1) / at_once;
}

void AgreementRunner::tell_version() {
    const Instant now = read_clocks().now;
    if (now < version_due_) return;
    version_due_ = after(now, version_interval);
    const wire::Bytes body = wire::encode_release(INQUEST_VERSION);
    const ClusterState& state = agreement_.state();
    const std::size_t turns = version_turns(state);
    for (std::size_t i = ++version_turn_ % turns; i < state.members.size(); i += turns) {
        const MemberId member = state.members[i].id;
        if (member != identity_.self) bus_->send(member, bus::Kind::sight, body);
    }
}

std::string AgreementRunner::version_of(MemberId member, Instant now) const {
    const auto known = versions_.find(member);
    const auto turns = static_cast<Duration::rep>(version_turns(agreement_.state()));
    const bool is_fresh =
        known != versions_.end() && now - known->second.second < 5 * turns * version_interval;
    return is_fresh ? known->second.first : "";
}

}  // namespace inquest::daemon
