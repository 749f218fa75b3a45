#include "tests/sim/world/corosync.hpp"

#include <algorithm>
#include <utility>

namespace inquest::sim {

Corosync::Corosync(const ClusterConfig& machines) {
    HostSet all;
    for (const MemberConfig& machine : machines.members) {
        all.set(names_.size());
        names_.push_back(machine.name);
    }
    rings_.assign(names_.size(), {all, all});
}

void Corosync::update(const Mesh& mesh, const HostSet& living, Moment now) {
    const std::vector<HostSet> groups = groups_in(mesh, living);
    for (std::size_t place = 0; place < rings_.size(); ++place) {
        Ring& ring = rings_[place];
        // The token timeout counts from the first loss.
        const bool awaits_token = ring.actual.any() && !is_within(ring.known, ring.actual);
        if (std::exchange(ring.actual, groups[place]) != groups[place] && !awaits_token)
            ring.changed = now;
        const Duration takes =
            is_within(ring.known, ring.actual) ? corosync_join_time : corosync_drop_time;
        if (living[place] && now - ring.changed >= takes) ring.known = ring.actual;
    }
}

void Corosync::leave(std::size_t place) {
    for (Ring& ring : rings_) {
        if (ring.actual[place]) ring.known.reset(place);
    }
    reset(place);
}

CorosyncView Corosync::view(std::size_t place) const {
    const Ring& ring = rings_[place];
    CorosyncView seen{.is_quorate = is_majority(ring.known), .votes = rings_.size()};
    seen.can_write = seen.is_quorate && is_within(ring.known, ring.actual);
    for (std::size_t other = 0; other < rings_.size(); ++other) {
        if (ring.known[other]) seen.online.push_back(names_[other]);
    }
    return seen;
}

bool Corosync::can_spare(std::size_t place) const {
    return std::ranges::any_of(
        rings_, [&](const Ring& ring) { return is_majority(HostSet(ring.actual).reset(place)); });
}

}  // namespace inquest::sim
