#include "heartbeat/core/detector/detour_rule.hpp"

#include "heartbeat/core/settings/fence_agents.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

namespace inquest {
namespace {

/// A bond leaves a leg that loses full-size frames within this time.
constexpr Duration detour_bond_size_time = std::chrono::seconds(10);
/// A detour that has carried nothing for this long goes. Each further one gets twice the time: it
/// needs the peer's route too, and the two ends may try at different times.
constexpr Duration detour_trial_time = std::chrono::seconds(10);
/// A path must have worked for this long before the traffic returns. Each relapse doubles it.
constexpr Duration detour_hold_min = std::chrono::seconds(30);
/// The pause after a detour that has carried nothing. The second try outlasts the peer's pause.
constexpr Duration detour_rest_time = std::chrono::seconds(15);
static_assert(detour_trial_time < detour_rest_time && detour_rest_time < 2 * detour_trial_time);
constexpr int detour_doublings_max = 4;
/// A fault is a relapse until this time after the return.
constexpr Duration detour_relapse_time = std::chrono::minutes(10);

Duration doubled(Duration first, int times) {
    return first * (1 << std::min(times, detour_doublings_max));
}

/// With `path_limit` that is under a second, so the route is there for TCP's third retransmission.
/// The paths of a peer that dies fall silent up to one interval apart.
Duration detour_fault_time(const DetourEvidence& evidence) {
    return std::max<Duration>(std::chrono::milliseconds(500),
                              2 * evidence.cluster.timing.beat_interval);
}

FullSize sizes_on(const DetourEvidence& evidence, PathId path, std::size_t peer) {
    if (evidence.sizes == nullptr) return FullSize::unknown;
    return evidence.sizes->state(path, evidence.roster.id(peer));
}

Passage beats_on(const DetourEvidence& evidence, PathId path, std::size_t peer) {
    if (!evidence.matrix.current(peer, evidence.now)) return Passage::fails;
    return beats_between(evidence.matrix, evidence.roster.self(), peer, path)
        .value_or(Passage::unknown);
}

/// Ceph and ssh hang on a path that carries only small frames.
Passage traffic_fits(const DetourEvidence& evidence, PathId path, std::size_t peer) {
    const Passage beats = beats_on(evidence, path, peer);
    const bool is_narrow = sizes_on(evidence, path, peer) == FullSize::lost;
    return beats == Passage::works && is_narrow ? Passage::fails : beats;
}

/// After the start of a daemon, RDMA may need longer than UDP for its first heartbeat.
bool is_still_unheard(const DetourEvidence& evidence, PathId path, std::size_t peer) {
    const auto awaits = [&](std::size_t observer, std::size_t sender) {
        const auto& cells = evidence.matrix.view(observer).of[sender].cells;
        return path.value < cells.size() && cells[path.value].reason == BlindReason::not_heard_yet;
    };
    return awaits(evidence.roster.self(), peer) || awaits(peer, evidence.roster.self());
}

/// A bond with a leg that works gets the time to change to it, and the bus the time to connect.
Duration wait_for_detour(const DetourEvidence& evidence, PathId path, std::size_t peer) {
    const bool has_spare_leg = std::ranges::any_of(
        evidence.paths[path.value].legs,
        [&](PathId leg) { return traffic_fits(evidence, leg, peer) == Passage::works; });
    if (!has_spare_leg && !is_still_unheard(evidence, path, peer))
        return detour_fault_time(evidence);
    return beats_on(evidence, path, peer) == Passage::works ? detour_bond_size_time
                                                            : 4 * detour_fault_time(evidence);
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

/// The first that works; after a detour that has carried nothing, the next one. One that loses
/// full-size frames is the last resort.
std::optional<PathId> stand_in(const DetourEvidence& evidence, std::size_t peer, PathId path,
                               int failures) {
    const bool is_only_narrow = beats_on(evidence, path, peer) == Passage::works;
    std::vector<PathId> fit;
    for (std::size_t index = 0; index < evidence.roster.path_count(); ++index) {
        const PathId over(static_cast<std::uint8_t>(index));
        if (beats_on(evidence, over, peer) == Passage::works &&
            (!is_only_narrow || sizes_on(evidence, over, peer) == FullSize::passes) &&
            may_stand_in(evidence, over, peer, path))
            fit.push_back(over);
    }
    if (fit.empty()) return std::nullopt;
    const auto is_narrow = [&](PathId over) {
        return sizes_on(evidence, over, peer) == FullSize::lost;
    };
    if (!std::ranges::all_of(fit, is_narrow)) std::erase_if(fit, is_narrow);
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
            const Passage passage = traffic_fits(evidence, path, peer);
            // A node that has stalled cannot tell.
            if (passage != Passage::unknown) {
                // The paths of a peer that comes back return one after the other.
                way.failing.follow(passage == Passage::fails && stand_in(evidence, peer, path, 0),
                                   evidence.now);
                way.working.follow(passage == Passage::works, evidence.now);
            }
            if (passage == Passage::works || !evidence.is_armed) way.failures = 0;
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
    if (!way.failing.since || traffic_fits(evidence, path, peer) != Passage::fails ||
        !way.failing.has_lasted(wait_for_detour(evidence, path, peer), evidence.now))
        return std::nullopt;
    // Where only the heartbeats are missing, an attempt would slow down or break what works. The
    // peer's first attempt may break it too, and the rest outlasts that.
    const bool passes = evidence.traffic(path, evidence.roster.id(peer)) == Passage::works;
    if (passes) way.rests_until = after(evidence.now, detour_rest_time);
    if (way.failures > 0 && evidence.now < way.rests_until) return std::nullopt;
    if (passes && is_still_unheard(evidence, path, peer)) return std::nullopt;
    const std::optional<PathId> over = stand_in(evidence, peer, path, way.failures);
    if (!over) return std::nullopt;
    const bool is_relapse =
        way.returned != Instant() && evidence.now - way.returned < detour_relapse_time;
    way.relapses = is_relapse ? way.relapses + 1 : 0;
    const bool is_narrow = beats_on(evidence, path, peer) == Passage::works;
    return Decision{over, evidence.roster.path_name(path.value) +
                              (is_narrow ? " loses full-size frames" : " has failed")};
}

std::optional<DetourRule::Decision> DetourRule::review(Way& way, const DetourEvidence& evidence,
                                                       std::size_t peer, PathId path, PathId over) {
    const Instant now = evidence.now;
    const std::string& name = evidence.roster.path_name(path.value);
    const std::string& other = evidence.roster.path_name(over.value);
    if (!evidence.is_armed) return Decision{std::nullopt, "the cluster only observes"};
    if (!may_stand_in(evidence, over, peer, path))
        return Decision{std::nullopt, other + " may no longer stand in"};
    const Passage beats = beats_on(evidence, over, peer);
    const Passage traffic = evidence.traffic(path, evidence.roster.id(peer));
    way.over_failing.follow(beats == Passage::fails, now);
    // A peer that is not heard at all may only have stopped its daemon, and still need the route.
    way.unused.follow(traffic == Passage::fails && evidence.matrix.current(peer, now), now);
    if (traffic == Passage::works) way.failures = 0;

    const bool has_failed = way.over_failing.has_lasted(detour_fault_time(evidence), now);
    if (way.working.since) {
        if (!has_failed && !way.unused.has_lasted(detour_trial_time, now) &&
            !way.working.has_lasted(doubled(detour_hold_min, way.relapses), now))
            return std::nullopt;
        way.returned = now;
        return Decision{std::nullopt, name + " works again"};
    }
    // A stand-in that is only congested is still better than a path that is dead.
    if (has_failed && traffic != Passage::works) {
        const std::optional<PathId> next = stand_in(evidence, peer, path, 0);
        const Passage direct = beats_on(evidence, path, peer);
        // Nothing tests a path that is switched off, so it may work.
        const Spell& useless = direct == Passage::unknown ? way.over_failing : way.unused;
        if (next || direct == Passage::works || useless.has_lasted(detour_trial_time, now))
            return Decision{next, other + " has failed too"};
    }
    if (sizes_on(evidence, over, peer) == FullSize::lost) {
        const std::optional<PathId> next = stand_in(evidence, peer, path, 0);
        if (next && sizes_on(evidence, *next, peer) == FullSize::passes && way.failures == 0)
            return Decision{next, other + " loses full-size frames"};
    }
    if (!way.unused.has_lasted(doubled(detour_trial_time, way.failures), now)) return std::nullopt;
    ++way.failures;
    way.rests_until = after(now, detour_rest_time);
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
