#include "heartbeat/daemon/network/path_history.hpp"

#include "heartbeat/core/detector/path_state.hpp"
#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/core/settings/duration_text.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace inquest::daemon {
namespace {

using namespace std::chrono_literals;

constexpr Duration tick_interval = 1s;
/// While one of its paths flaps, a peer is called partitioned in an alert this often at most.
constexpr Duration cut_interval = 5min;

std::string leg_name(const Transition& transition) {
    return fmt::format("{} of {}", fact(transition.facts, "leg"), fact(transition.facts, "bond"));
}

std::string half_name(const std::string& path, const std::string& node) {
    return fmt::format("{} on {}", path, node);
}

/// No beats come; whether the peer's card still answers makes no difference here.
bool is_lost(const std::string& state) {
    return state == word(PathState::silent) || state == word(PathState::frozen);
}

/// Late is neither yet, and blind says nothing of the path.
std::optional<Way> way_of_path(const std::string& state) {
    if (state == word(PathState::fresh)) return Way::up;
    if (is_lost(state)) return Way::down;
    return std::nullopt;
}

/// 14:07:31Z: the time of day out of a wall time.
std::string time_of_day(Instant instant, const Clocks& clocks) {
    return wall_phrase(wall_of(instant, clocks)).substr(11);
}

template <typename Entry>
const Entry* named(const std::vector<Entry>& all, const std::string& name) {
    const auto found =
        std::find_if(all.begin(), all.end(), [&](const Entry& each) { return each.name == name; });
    return found == all.end() ? nullptr : &*found;
}

}  // namespace

PathHistory::PathHistory(const ClusterConfig& cluster, std::string self)
    : cluster_(cluster), self_(std::move(self)) {}

std::optional<Transition> PathHistory::heed(const Transition& transition, const Clocks& clocks) {
    using Kind = Transition::Kind;
    if (transition.kind == Kind::member && transition.to != "refused") {
        if (const MemberConfig* peer = named(cluster_.members, transition.peer))
            losses_.started_over(peer->id, transition.when);
    }
    if (transition.kind == Kind::verdict) {
        stopped_.erase(transition.peer);
        if (transition.to == word(Verdict::left)) stopped_.insert(transition.peer);
    }
    if (transition.kind == Kind::path) {
        heed_path(transition);
        const auto way = way_of_path(transition.to);
        const std::string name = fmt::format("{} to {}", transition.path, transition.peer);
        const bool is_expected = way == Way::down && stopped_.contains(transition.peer);
        if (!way || (is_expected && !flapping_.flaps(name))) return std::nullopt;
        return went({.name = name, .peer = transition.peer, .path = transition.path}, *way, clocks);
    }
    if (transition.kind == Kind::leg && transition.to != "in-use" && transition.to != "chosen")
        return went(
            {.name = leg_name(transition), .peer = transition.peer, .path = transition.path},
            transition.to == "good" ? Way::up : Way::down, clocks);
    return std::nullopt;
}

void PathHistory::heed_path(const Transition& transition) {
    const MemberConfig* peer = named(cluster_.members, transition.peer);
    const PathConfig* path = named(cluster_.paths, transition.path);
    if (peer == nullptr || path == nullptr) return;
    const PathId id(static_cast<std::uint8_t>(path - cluster_.paths.data()));
    if (transition.to == word(PathState::fresh)) losses_.heard(peer->id, id, transition.when);
    const bool is_expected = is_lost(transition.to) && stopped_.contains(transition.peer);
    if (is_expected || transition.to == word(PathState::blind))
        losses_.unseen(peer->id, id, transition.when);
    else if (is_lost(transition.to))
        losses_.lost(peer->id, id, transition.when);
}

std::optional<Transition> PathHistory::own_half(PathId path, Way way, const Clocks& clocks) {
    if (way == Way::down) losses_.broke(path, clocks.now);
    const std::string& name = cluster_.paths[path.value].name;
    return went({.name = half_name(name, self_), .peer = self_, .path = name}, way, clocks);
}

bool PathHistory::is_up(const Flapping::Flap& flap) const {
    const Subject& subject = flap.subject;
    return flap.way == Way::up &&
           (subject.peer == self_ || !flapping_.is_down(half_name(subject.path, self_)));
}

std::optional<Transition> PathHistory::went(const Subject& subject, Way way, const Clocks& clocks) {
    const auto flap = flapping_.went(subject, way, clocks.now);
    if (!flap) return std::nullopt;
    Transition change = transition(subject, clocks.now);
    change.from = "calm";
    change.to = "flaps";
    change.facts = fmt::format("changes={}", flap->changes);
    change.reason = fmt::format(
        "{} flaps: {} changes in {}; further ones are suppressed until it is stable for {} ({})",
        subject.name, flap->changes, format_duration(flap->within),
        text(flap->calm_at - clocks.now), time_of_day(flap->calm_at, clocks));
    return change;
}

std::vector<Transition> PathHistory::tick(const Clocks& clocks) {
    std::vector<Transition> news;
    if (clocks.now < tick_at_) return news;
    tick_at_ = clocks.now + tick_interval;
    losses_.tick(clocks.now);
    std::erase_if(cut_told_,
                  [&](const auto& change) { return clocks.now - change.second >= cut_interval; });
    for (const Flapping::Flap& flap : flapping_.take_calm(clocks.now)) {
        Transition change = transition(flap.subject, clocks.now);
        change.from = "flaps";
        change.to = "calm";
        change.facts = fmt::format("held={}", flap.held);
        change.reason =
            fmt::format("{} is stable again, and {}; changes suppressed: {}", flap.subject.name,
                        flap.way == Way::up ? "up" : "DOWN", flap.held);
        news.push_back(std::move(change));
    }
    return news;
}

bool PathHistory::holds_back(const Transition& alert) {
    if (alert.kind == Transition::Kind::leg) return flapping_.flaps(leg_name(alert));
    if (alert.kind != Transition::Kind::verdict || alert.to != "partitioned") return false;
    const bool is_first = cut_told_.try_emplace(alert.peer, alert.when).second;
    const auto flaps = flapping_.flapping();
    return !is_first && std::any_of(flaps.begin(), flaps.end(), [&](const Flapping::Flap& flap) {
        return flap.subject.peer == alert.peer;
    });
}

Transition PathHistory::transition(const Subject& subject, Instant now) const {
    return {.kind = Transition::Kind::flapping,
            .when = now,
            .observer = self_,
            .peer = subject.peer,
            .path = subject.path,
            .from = "",
            .to = "",
            .facts = "",
            .reason = ""};
}

}  // namespace inquest::daemon
