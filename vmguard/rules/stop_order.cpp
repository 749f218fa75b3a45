#include "vmguard/rules/stop_order.hpp"

#include <algorithm>
#include <functional>
#include <utility>

namespace inquest::vmguard {
namespace {

/// As at a start, a guest without a place in the platform's order concerns only its own node.
bool stops_before(const wire::DesiredVm& first, const wire::DesiredVm& second) {
    if (std::ranges::count(first.starts_after, second.uuid) > 0) return true;
    return first.start_order > second.start_order &&
           (first.start_order != UINT32_MAX || first.owner == second.owner);
}

/// Returns false once each delay covers all guests before it.
bool lengthen_delays(std::vector<DepartingGuest>& guests) {
    bool has_changed = false;
    for (const DepartingGuest& first : guests) {
        for (DepartingGuest& second : guests) {
            if (second.delay >= first.delay + first.time || !stops_before(*first.vm, *second.vm))
                continue;
            second.delay = first.delay + first.time;
            has_changed = true;
        }
    }
    return has_changed;
}

}  // namespace

std::vector<DepartingGuest> in_stop_order(std::vector<DepartingGuest> guests) {
    std::ranges::stable_sort(guests, std::greater(),
                             [](const DepartingGuest& guest) { return guest.vm->start_order; });
    // Only a cycle would need more rounds.
    for (std::size_t round = 0; round < guests.size(); ++round) {
        if (!lengthen_delays(guests)) break;
    }
    return guests;
}

void GuestWait::update(Duration time, Instant now, Instant latest) {
    if (std::exchange(time_, time) != time) ends_ = std::min(after(now, time), latest);
}

}  // namespace inquest::vmguard
