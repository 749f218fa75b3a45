#include "vmguard/rules/stop_order.hpp"

#include "heartbeat/core/cluster/stop_order.hpp"

#include <algorithm>
#include <utility>

namespace inquest::vmguard {

std::vector<DepartingGuest> in_stop_order(std::vector<DepartingGuest> guests) {
    std::vector<StoppingGuest> all;
    all.reserve(guests.size());
    for (const DepartingGuest& guest : guests) {
        const wire::DesiredVm& vm = *guest.vm;
        all.push_back({vm.uuid, vm.owner, vm.start_order, vm.starts_after, guest.time});
    }
    const std::map<VmUuid, Duration> delays = stop_delays(std::move(all));
    for (DepartingGuest& guest : guests) guest.delay = delays.at(guest.vm->uuid);
    return guests;
}

void GuestWait::update(Duration time, Instant now, Instant latest) {
    if (std::exchange(time_, time) != time) ends_ = std::min(after(now, time), latest);
}

}  // namespace inquest::vmguard
