#include "heartbeat/daemon/network/flapping.hpp"

namespace inquest::daemon {
namespace {

/// Every path to every peer, and legs of bonds. More than that are not looked at.
constexpr std::size_t tracks_max = 1024;

}  // namespace

std::optional<Flapping::Flap> Flapping::went(const Subject& subject, Way way, Instant now) {
    if (tracks_.size() >= tracks_max && !tracks_.contains(subject.name)) return std::nullopt;
    Track& track = tracks_[subject.name];
    if (track.way == way) return std::nullopt;
    track.way = way;
    if (track.flap) {
        track.flap->way = way;
        track.flap->held += 1;
        track.flap->calm_at = now + limits_.window;
        return std::nullopt;
    }
    track.changes.push_back(now);
    while (now - track.changes.front() > limits_.window) track.changes.pop_front();
    if (track.changes.size() <= limits_.changes_max) return std::nullopt;
    track.flap = Flap{.subject = subject,
                      .way = way,
                      .changes = track.changes.size(),
                      .within = now - track.changes.front(),
                      .held = 0,
                      .calm_at = now + limits_.window};
    track.changes.clear();
    return track.flap;
}

std::vector<Flapping::Flap> Flapping::take_calm(Instant now) {
    std::vector<Flap> calm;
    for (auto& [name, track] : tracks_) {
        if (!track.flap || now < track.flap->calm_at) continue;
        calm.push_back(*track.flap);
        track.flap.reset();
    }
    // Whoever is up and has long been so is as good as never seen.
    std::erase_if(tracks_, [&](const auto& entry) {
        const Track& track = entry.second;
        const bool is_old = track.changes.empty() || now - track.changes.back() > limits_.window;
        return is_old && !track.flap && track.way == Way::up;
    });
    return calm;
}

bool Flapping::flaps(const std::string& name) const {
    const auto track = tracks_.find(name);
    return track != tracks_.end() && track->second.flap;
}

bool Flapping::is_down(const std::string& name) const {
    const auto track = tracks_.find(name);
    return track != tracks_.end() && track->second.way == Way::down;
}

std::vector<Flapping::Flap> Flapping::flapping() const {
    std::vector<Flap> all;
    for (const auto& [name, track] : tracks_) {
        if (track.flap) all.push_back(*track.flap);
    }
    return all;
}

}  // namespace inquest::daemon
