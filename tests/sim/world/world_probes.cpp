// The routine probes of fence devices. This is the part of
// heartbeat/daemon/membership/fence_runner.cpp that runs them.
#include "heartbeat/wire/bus/power_reply.hpp"
#include "tests/sim/world/other_traffic.hpp"
#include "tests/sim/world/world.hpp"

#include <algorithm>

namespace inquest::sim {

void World::run_probes(std::size_t place) {
    Host& host = hosts_[place];
    if (host.probes() == nullptr) return;
    for (const agreement::PowerQuery& query : host.due_probes(now_)) {
        if (const auto work = ask_for_power(place, query)) fences_.work(*work).is_probe = true;
    }
}

/// The result takes no time to reach the members that the bus reaches now.
void World::answer_probe(const FenceWork& work, agreement::Power power) {
    using agreement::Power;
    Host& host = hosts_[work.by];
    const std::string& device = work.order.device.name;
    wire::DeviceReply said{"the device does not answer"};
    if (power != Power::unknown)
        said = {"the device answers",
                power == Power::on ? wire::PowerReply::on : wire::PowerReply::off};
    const auto seen = host.probes()->take(device, work.order.target, power != Power::unknown, said,
                                          host.clock().since_boot(now_));
    if (!seen) return;
    const DeviceProbe probe{host.self(), work.order.target, device, *seen->ready};
    for (std::size_t to = 0; to < hosts_.size(); ++to) {
        if (!hosts_[to].awake(now_) || !in_touch(work.by, to)) continue;
        const auto& paths = bus_.paths(work.by, to);
        const auto passes = [&](PathId path) { return routes_bus(network_, work.by, to, path); };
        if (to != work.by && std::none_of(paths.begin(), paths.end(), passes)) continue;
        if (fencing::Probes* probes = hosts_[to].probes(); probes != nullptr && probe.ready)
            probes->take_peer_success(probe.by, device, probe.target,
                                      hosts_[to].clock().since_boot(now_));
        step_agreement(to, probe);
    }
}

}  // namespace inquest::sim
