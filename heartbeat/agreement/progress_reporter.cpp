#include "heartbeat/agreement/progress_reporter.hpp"

#include "heartbeat/agreement/keys_and_votes.hpp"

namespace inquest::agreement {
namespace {

/// The end of the year 9999, in seconds since 1970. A later time comes from no working clock.
constexpr std::int64_t last_day_seconds = 253'402'300'799;

/// True if the state has another boot under this incarnation number, or a later one. The node has
/// then lost its boot counter, and the others refuse its heartbeats until it joins again.
bool has_lost_boot_counter(const Replica& replica) {
    if (!replica.settings.boot) return false;
    const EntryRefusal refusal = check(replica.state, ClusterEntry{.body = *replica.settings.boot});
    return refusal == EntryRefusal::old_incarnation || refusal == EntryRefusal::other_boot;
}

}  // namespace

void ProgressReporter::report_if_due(Step& step) {
    const Replica& replica = step.replica();
    const MemberId coordinator = replica.coordinator();
    if (step.now() < due_ || coordinator == no_member_id) return;
    if (replica.coordinates() && !replica.bus_loads_keys) return;
    due_ = step.now() + replica.settings.poll_interval();
    if (!has_keys_of_state(replica) || has_lost_boot_counter(replica)) return;
    if (replica.bus_loads_keys) report_loading(step);
    if (replica.coordinates()) return;
    if (replica.is_durable() && !replica.bus_loads_keys) {
        durable_ = {replica.state.index, replica.state.hash};
        due_ = step.now() + replica.settings.report_interval;
    }
    sent_index_ = replica.state.index;
    step.send(coordinator, durable_);
    if (replica.state.level < supported_level) step.send(coordinator, LevelReport{supported_level});
}

/// Every member gets the report, so that each can name the node that a key waits for.
void ProgressReporter::report_loading(Step& step) {
    const Replica& replica = step.replica();
    if (replica.state.level < 5) return;
    if (replica.is_durable()) loading_.index = replica.state.index;
    for (const AgreedMember& member : replica.state.members) {
        if (member.id != replica.self()) step.send(member.id, loading_);
    }
}

void ProgressReporter::take(const Replica& replica, MemberId from, const ClockReport& clock) {
    if (from != replica.coordinator()) return;
    answered_ = replica.now;
    answered_index_ = sent_index_;
    if (clock.wall_seconds < 0 || clock.wall_seconds > last_day_seconds) return;
    compared_with_ = from;
    seconds_ahead_ = replica.wall_seconds() - clock.wall_seconds;
}

std::optional<std::int64_t> ProgressReporter::seconds_ahead(const Replica& replica) const {
    if (replica.coordinates()) return 0;
    const MemberId coordinator = replica.coordinator();
    if (coordinator == no_member_id || compared_with_ != coordinator) return std::nullopt;
    return seconds_ahead_;
}

bool ProgressReporter::has_coordinator(const Replica& replica) const {
    const Duration interval = replica.settings.report_interval;
    return replica.coordinates() || replica.now - answered_ < interval * 7 / 2;
}

}  // namespace inquest::agreement
