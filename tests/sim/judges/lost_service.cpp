#include "tests/sim/judges/lost_service.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "tests/sim/world/guard.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

/// A round of probes, the guard's report, and the age that the coordinator accepts of a report.
constexpr Duration evidence_travels = std::chrono::seconds(7);
/// The manual's times.
constexpr Duration two_reads = std::chrono::seconds(4) + sample_interval;
constexpr Duration uplink_lost_after = std::chrono::seconds(5);

/// A tenth is for clocks that drift. A host that has stood still sends its last report again.
bool has_lasted(const Period& outage, Duration length, const Host& machine, Moment when) {
    const bool has_stood_still = machine.paused_until() + evidence_travels > when;
    return std::min(outage.end, when) - outage.begin >= length * 9 / 10 &&
           (outage.end > when - evidence_travels || has_stood_still);
}

bool was_spared(const Period& outage, Duration length, Moment now) {
    const Moment last = std::min(outage.end, now - evidence_travels);
    return last - std::max(outage.begin, now - length * 9 / 10) < two_reads;
}

}  // namespace

bool has_lost_storage(const World& world, const ClusterState& state, const GuestHistory::OfVm& vm,
                      std::size_t host, Moment when) {
    return has_lasted(vm.at[host].outage, recovery_policy(state).storage_timeout, world.host(host),
                      when);
}

bool has_had_storage(const World& world, const ClusterState& state, const GuestHistory::OfVm& vm,
                     std::size_t host) {
    return world.host(host).guard() != nullptr &&
           was_spared(vm.at[host].unreadable, recovery_policy(state).storage_timeout, world.now());
}

bool has_lost_uplink(const World& world, std::size_t host) {
    return has_lasted(hypervisor_at(world, host).uplink_outage(), uplink_lost_after,
                      world.host(host), world.now());
}

bool has_long_lost_uplink(const World& world, std::size_t host, Moment when) {
    return has_lasted(hypervisor_at(world, host).uplink_outage(),
                      uplink_lost_after + std::chrono::seconds(30), world.host(host), when);
}

bool has_had_uplink(const World& world, std::size_t host) {
    const Period& outage = hypervisor_at(world, host).uplink_outage();
    return !outage.has(world.now()) || world.now() - outage.begin < evidence_travels;
}

}  // namespace inquest::sim
