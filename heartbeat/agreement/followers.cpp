#include "heartbeat/agreement/followers.hpp"

#include <algorithm>
#include <string>

namespace inquest::agreement {
namespace {

bool is_recent(const Replica& replica, Instant reported) {
    return replica.now < after(reported, reports_missed_max * replica.settings.report_interval);
}

}  // namespace

void Followers::on_applied(const ClusterState& state) {
    own_hashes_[state.index % own_hashes_.size()] = {state.index, state.hash};
}

void Followers::forget_removed(const ClusterState& state) {
    const auto is_removed = [&](const auto& one) { return state.member(one.first) == nullptr; };
    std::erase_if(progress_, is_removed);
    std::erase_if(loading_, is_removed);
    std::erase_if(levels_, is_removed);
}

void Followers::take(Step& step, MemberId from, const ProgressReport& report) {
    Progress& progress = progress_[from];
    progress.index = report.index;
    progress.when = step.now();
    step.reply(from, ClockReport{step.replica().wall_seconds()});
    const ProgressReport& own = own_hashes_[report.index % own_hashes_.size()];
    if (own.index != report.index || own.hash == report.hash) return;
    if (progress.diverged_at == report.index) return;
    progress.diverged_at = report.index;
    step.emit(Diverged{from, report.index});
}

void Followers::take(const Replica& replica, MemberId from, const LevelReport& report) {
    levels_[from] = {report.level, replica.now};
}

void Followers::take(const Replica& replica, MemberId from, const LoadingReport& report) {
    const auto [known, is_first] = loading_.try_emplace(from);
    Loading& loading = known->second;
    const bool goes_on = !is_first && replica.now - loading.when < replica.settings.report_interval;
    loading = {report.index, goes_on ? loading.since : replica.now, replica.now};
}

bool Followers::is_slow_to_load(const Replica& replica, MemberId member) const {
    const auto known = loading_.find(member);
    const Duration interval = replica.settings.report_interval;
    return known != loading_.end() && replica.now - known->second.when < interval &&
           known->second.when - known->second.since >= 2 * interval;
}

bool Followers::has_applied(const Replica& replica, MemberId member, std::uint64_t index) const {
    const auto known = loading_.find(member);
    return has_loaded(replica, member, index) ||
           (known != loading_.end() && known->second.index >= index &&
            is_recent(replica, known->second.when));
}

bool Followers::has_loaded(const Replica& replica, MemberId member, std::uint64_t index) const {
    const auto known = progress_.find(member);
    return known != progress_.end() && known->second.index >= index &&
           is_recent(replica, known->second.when);
}

bool Followers::have_all_loaded(const Replica& replica, std::uint64_t index) const {
    if (replica.bus_loads_keys) return false;
    return std::ranges::all_of(replica.state.members, [&](const AgreedMember& member) {
        return member.id == replica.self() ||
               member.join_state == AgreedMember::JoinState::invited ||
               has_loaded(replica, member.id, index);
    });
}

std::optional<std::uint64_t> Followers::applied_by(const Replica& replica, MemberId member) const {
    if (!replica.coordinates() || !has_loaded(replica, member, 0)) return std::nullopt;
    return progress_.find(member)->second.index;
}

Level Followers::level_of(const Replica& replica, MemberId member) const {
    if (member == replica.self()) return supported_level;
    const auto known = levels_.find(member);
    const bool is_known = known != levels_.end() && is_recent(replica, known->second.when);
    return is_known ? known->second.level : replica.state.level;
}

std::optional<LevelSet> Followers::next_level(const Replica& replica) const {
    if (replica.awaits_rise()) {
        const ledger::Voters& voters = replica.raft.membership().now.voters;
        const auto ready = std::ranges::count_if(voters, [&](MemberId voter) {
            return level_of(replica, voter) >= oldest_running_level;
        });
        if (static_cast<std::size_t>(ready) < ledger::majority(voters.size())) return std::nullopt;
        return LevelSet{oldest_running_level, std::string(first_version_of(oldest_running_level))};
    }
    Level level = supported_level;
    for (const AgreedMember& member : replica.state.members) {
        if (member.join_state == AgreedMember::JoinState::joined)
            level = std::min(level, level_of(replica, member.id));
    }
    if (level <= replica.state.level) return std::nullopt;
    return LevelSet{level, std::string(first_version_of(level))};
}

std::vector<MemberId> Followers::level_blockers(const Replica& replica) const {
    std::vector<MemberId> all;
    if (!replica.coordinates() || replica.state.level >= supported_level) return all;
    for (const AgreedMember& member : replica.state.members) {
        if (member.join_state == AgreedMember::JoinState::joined &&
            level_of(replica, member.id) < supported_level)
            all.push_back(member.id);
    }
    return all;
}

}  // namespace inquest::agreement
