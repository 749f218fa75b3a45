#include "heartbeat/core/detector/detour_rule.hpp"

#include "heartbeat/core/settings/fence_agents.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>

namespace inquest {
namespace {

/// With `path_limit` that is under a second, so the route is there for TCP's third retransmission.
constexpr Duration detour_fault_time = std::chrono::milliseconds(500);
/// A bond changes legs within this time.
constexpr Duration detour_bond_time = std::chrono::seconds(2);
/// A detour that has carried nothing for this long goes.
constexpr Duration detour_trial_time = std::chrono::seconds(10);
/// A path must have worked for this long before the traffic returns. Each relapse doubles it.
constexpr Duration detour_hold_min = std::chrono::seconds(30);
/// The pause after a detour that has carried nothing. Each further one doubles it.
constexpr Duration detour_rest_min = std::chrono::seconds(30);
constexpr int detour_doublings_max = 4;
/// A fault is a relapse until this time after the return.
constexpr Duration detour_relapse_time = std::chrono::minutes(10);

Duration doubled(Duration first, int times) {
    return first * (1 << std::min(times, detour_doublings_max));
}

Passage beats_on(const DetourEvidence& evidence, PathId path, std::size_t peer) {
    if (!evidence.matrix.current(peer, evidence.now)) return Passage::fails;
    return beats_between(evidence.matrix, evidence.roster.self(), peer, path)
        .value_or(Passage::unknown);
}

bool is_ip_between(const DetourEvidence& evidence, std::size_t path, std::size_t peer) {
    return evidence.roster.carries_ip(path) &&
           evidence.roster.connects(path, evidence.roster.self(), peer);
}

bool may_stand_in(const DetourEvidence& evidence, PathId over, std::size_t peer, PathId path) {
    const Roster& roster = evidence.roster;
    const auto& policy = evidence.cluster.recovery;
    return evidence.is_armed && policy &&
           std::ranges::count(policy->detour_over, roster.path_name(over.value)) > 0 &&
           is_ip_between(evidence, path.value, peer) && is_ip_between(evidence, over.value, peer) &&
           roster.fate(over.value) != roster.fate(path.value) &&
           evidence.paths[path.value].may_be_replaced && evidence.paths[over.value].may_carry &&
           !is_fenced_at_a_port(evidence.cluster, roster.id(peer)) &&
           !is_fenced_at_a_port(evidence.cluster, roster.id(roster.self()));
}

/// The first that works; after a detour that has carried nothing, the next one.
std::optional<PathId> stand_in(const DetourEvidence& evidence, std::size_t peer, PathId path,
                               int failures) {
    std::vector<PathId> fit;
    for (std::size_t index = 0; index < evidence.roster.path_count(); ++index) {
        const PathId over(static_cast<std::uint8_t>(index));
        if (beats_on(evidence, over, peer) == Passage::works &&
            may_stand_in(evidence, over, peer, path))
            fit.push_back(over);
    }
    if (fit.empty()) return std::nullopt;
    return fit[static_cast<std::size_t>(failures) % fit.size()];
}

}  // namespace

bool is_fenced_at_a_port(const ClusterConfig& cluster, MemberId member) {
    const auto shuts_port = [&](const FenceMethod& part) {
        const auto device = std::ranges::find(cluster.devices, part.device, &FenceDevice::name);
        return device != cluster.devices.end() && device->proves == FenceProof::storage &&
               may_shut_network_ports(device->agent);
    };
    const auto found = std::ranges::find(cluster.members, member, &MemberConfig::id);
    return found != cluster.members.end() &&
           std::ranges::any_of(found->fence.levels, [&](const FenceLevel& level) {
               return std::ranges::any_of(level, shuts_port);
           });
}

void DetourRule::Spell::follow(bool is_true, Instant now) {
    since = is_true ? since.value_or(now) : std::optional<Instant>();
}

bool DetourRule::Spell::has_lasted(Duration time, Instant now) const {
    return since && now - *since >= time;
}

std::vector<DetourChange> DetourRule::step(const DetourEvidence& evidence) {
    const Roster& roster = evidence.roster;
    std::erase_if(ways_, [&](const auto& one) { return !roster.index_of(one.first.first); });
    std::vector<DetourChange> changes;
    for (std::size_t peer = 0; peer < roster.size(); ++peer) {
        for (std::size_t index = 0; index < roster.path_count(); ++index) {
            if (peer == roster.self() || !roster.carries_ip(index)) continue;
            const PathId path(static_cast<std::uint8_t>(index));
            Way& way = ways_[{roster.id(peer), path}];
            const Passage beats = beats_on(evidence, path, peer);
            // A node that has stalled cannot tell.
            if (beats != Passage::unknown) {
                // The paths of a peer that comes back return one after the other.
                way.failing.follow(beats == Passage::fails && stand_in(evidence, peer, path, 0),
                                   evidence.now);
                way.working.follow(beats == Passage::works, evidence.now);
            }
            if (beats == Passage::works) way.failures = 0;
            auto next = way.over ? review(way, evidence, peer, path, *way.over)
                                 : begin(way, evidence, peer, path);
            if (!next) continue;
            changes.push_back({roster.id(peer), path, std::exchange(way.over, next->over),
                               next->over, std::move(next->reason)});
            way.over_failing = way.unused = {};
        }
    }
    return changes;
}

std::optional<DetourRule::Decision> DetourRule::begin(Way& way, const DetourEvidence& evidence,
                                                      std::size_t peer, PathId path) {
    if (!way.failing.since || evidence.now < way.rests_until) return std::nullopt;
    const bool has_spare_leg = std::ranges::any_of(
        evidence.paths[path.value].legs,
        [&](PathId leg) { return beats_on(evidence, leg, peer) == Passage::works; });
    if (!way.failing.has_lasted(has_spare_leg ? detour_bond_time : detour_fault_time, evidence.now))
        return std::nullopt;
    const std::optional<PathId> over = stand_in(evidence, peer, path, way.failures);
    if (!over) return std::nullopt;
    const bool is_relapse =
        way.returned != Instant() && evidence.now - way.returned < detour_relapse_time;
    way.relapses = is_relapse ? way.relapses + 1 : 0;
    return Decision{over, evidence.roster.path_name(path.value) + " has failed"};
}

std::optional<DetourRule::Decision> DetourRule::review(Way& way, const DetourEvidence& evidence,
                                                       std::size_t peer, PathId path, PathId over) {
    const Instant now = evidence.now;
    const std::string& name = evidence.roster.path_name(path.value);
    const std::string& other = evidence.roster.path_name(over.value);
    if (!may_stand_in(evidence, over, peer, path))
        return Decision{std::nullopt, other + " may no longer stand in"};
    const Passage beats = beats_on(evidence, over, peer);
    const Passage traffic = evidence.traffic(path, evidence.roster.id(peer));
    way.over_failing.follow(beats == Passage::fails, now);
    way.unused.follow(traffic == Passage::fails, now);
    if (traffic == Passage::works) way.failures = 0;

    const bool has_failed = way.over_failing.has_lasted(detour_fault_time, now);
    if (way.working.since) {
        if (!has_failed && !way.unused.has_lasted(detour_trial_time, now) &&
            !way.working.has_lasted(doubled(detour_hold_min, way.relapses), now))
            return std::nullopt;
        way.returned = now;
        return Decision{std::nullopt, name + " works again"};
    }
    // A stand-in that is only congested is still better than a path that is dead.
    if (const auto next = has_failed ? stand_in(evidence, peer, path, 0) : std::nullopt)
        return Decision{next, other + " has failed too"};
    if (!way.unused.has_lasted(detour_trial_time, now)) return std::nullopt;
    if (has_failed) return Decision{std::nullopt, other + " has failed too"};
    way.rests_until = after(now, doubled(detour_rest_min, way.failures++));
    return Decision{std::nullopt, "no traffic has passed over " + other};
}

void DetourRule::adopt(const Detour& detour) {
    ways_[{detour.peer, detour.path}].over = detour.over;
}

std::vector<Detour> DetourRule::detours() const {
    std::vector<Detour> all;
    for (const auto& [key, way] : ways_) {
        if (way.over) all.push_back({key.first, key.second, *way.over});
    }
    return all;
}

bool DetourRule::has_tried_in_vain(MemberId peer, PathId path) const {
    const auto found = ways_.find({peer, path});
    return found != ways_.end() && found->second.failures > 0;
}

}  // namespace inquest
