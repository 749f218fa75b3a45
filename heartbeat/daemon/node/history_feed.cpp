#include "heartbeat/daemon/node/history_feed.hpp"

#include "heartbeat/daemon/host/wall_time.hpp"

#include <chrono>
#include <string>
#include <utility>

namespace inquest::daemon {
namespace {

/// The meter's figures hold across a pause of this length, such as an election.
constexpr Duration bridged_pause_max = std::chrono::seconds(60);
/// A node that has measured for so long as a follower has had a coordinator that measured too.
constexpr Duration followed_min = std::chrono::seconds(5);

std::uint64_t history_id(const VmUuid& uuid) {
    std::string bytes;
    for (const auto byte : uuid) bytes += static_cast<char>(byte);
    return incidents::history_hash(bytes);
}

incidents::VmMark downtime_mark(const guests::DowntimeMeter::Change& change, Wall now) {
    return {history_id(change.uuid), change.vm, std::string(change.cause),
            now - std::chrono::floor<std::chrono::milliseconds>(change.length)};
}

}  // namespace

void HistoryFeed::survey(const guests::DowntimeMeter& meter,
                         const std::vector<guests::DowntimeMeter::Change>& changes,
                         const Clocks& clocks) {
    if (!measured_at_ || clocks.now - *measured_at_ > bridged_pause_max) {
        watching_since_ = clocks.now;
        surveyed_index_ = 0;
    }
    measured_at_ = clocks.now;
    const AgreementRunner* runner = membership_.runner();
    if (runner == nullptr || runner->agreement().coordinator() != self_ ||
        !runner->agreement().is_caught_up())
        return;
    const ClusterState& state = runner->agreement().state();
    if (changes.empty() && state.index == surveyed_index_ && clocks.now < survey_due_) return;
    const Duration watched = clocks.now - watching_since_;
    incidents::VmSurvey seen{.time = wall_of(clocks.now, clocks),
                             .watched = watched,
                             .follows_gap = surveyed_index_ == 0 && watched < followed_min};
    surveyed_index_ = state.index;
    survey_due_ = clocks.now + std::chrono::seconds(2);
    for (const auto& change : changes) {
        if (change.state != "down") seen.ended.push_back(downtime_mark(change, seen.time));
    }
    for (const GuardedVm& vm : state.vms.list) {
        incidents::VmMark mark{history_id(vm.uuid), "", "", seen.time};
        const auto current = meter.current(state, vm.uuid, clocks.now);
        if (current && current->state == "down")
            mark = downtime_mark(*current, seen.time);
        else if (current || vm.target_role == TargetRole::stopped)
            mark.state = word(vm.target_role);
        mark.name = vm.name;
        seen.vms.push_back(std::move(mark));
    }
    event_log_.share({.survey = std::move(seen)});
}

void HistoryFeed::exchange(Instant now) {
    const AgreementRunner* runner = membership_.runner();
    if (runner == nullptr) return;
    HistoryRound round;
    for (auto& [peer, text] : membership_.take_history())
        round.received.push_back({peer, std::move(text)});
    const auto& members = runner->agreement().state().members;
    if (now >= offer_due_ && members.size() > 1) {
        offer_due_ = now + std::chrono::seconds(1);
        // The coordinator has the news. A node without one, and the coordinator, ask all in turn.
        round.offer_to = runner->agreement().coordinator();
        while (round.offer_to == no_member_id || round.offer_to == self_)
            round.offer_to = members[++turn_ % members.size()].id;
    }
    if (round.offer_to != no_member_id || !round.received.empty())
        event_log_.share(std::move(round));
}

}  // namespace inquest::daemon
