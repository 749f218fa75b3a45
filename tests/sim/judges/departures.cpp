#include "tests/sim/judges/departures.hpp"

#include <algorithm>
#include <array>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// A failover, or the end of a lease, follows its fault within this time.
constexpr Duration fault_settles_in = 65s;

constexpr std::array orderly_verbs{
    Verb::start,         Verb::shutdown,   Verb::reboot,     Verb::proxmox,
    Verb::container,     Verb::recovery,   Verb::vm_guard,   Verb::vm_start,
    Verb::vm_stop,       Verb::qm_stop,    Verb::qm_startup, Verb::cluster_stop,
    Verb::cluster_start, Verb::guest_slow, Verb::arm,        Verb::disarm};
constexpr std::array passing_faults{Verb::power_off, Verb::crash, Verb::guard_crash,
                                    Verb::ceph_stop};

void extend_to(Period& period, Moment now) {
    period = {period.end >= now ? period.begin : now, now + sample_interval};
}

}  // namespace

void Departures::planned(const World& world, const Event& event) {
    if (!is_fault(event.verb) || std::ranges::count(orderly_verbs, event.verb) > 0) return;
    if (event.verb == Verb::maintenance && event.word == "off") return;
    const bool passes = std::ranges::count(passing_faults, event.verb) > 0;
    calm_from_ =
        passes ? std::max(calm_from_, world.now() + event.length + fault_settles_in) : end_of_time;
}

void Departures::sampled(const World& world) {
    if (world.vms() == 0) return;
    bool is_any_leaving = false;
    for (std::size_t host = 0; host < world.size(); ++host) {
        if (world.host(host).shutdown() == Host::Shutdown::none) continue;
        extend_to(leaving_[host], world.now());
        is_any_leaving = true;
    }
    if (!is_any_leaving) return;
    const bool are_leases_ending = ends_leases(world), is_ceph_ending = ends_ceph(world);
    for (const GuardedVm& vm : truth_.state().vms.list) {
        const bool uses_ceph = std::ranges::any_of(guests_.images(vm.uuid), is_on_ceph);
        if ((are_leases_ending && !may_run_on(vm)) || (is_ceph_ending && uses_ceph))
            extend_to(doomed_[vm.uuid], world.now());
    }
}

bool Departures::may_run_on(const GuardedVm& vm) const {
    return truth_.state().armed == Armed::no ||
           vm.settings.on_isolation == OnIsolation::keep_running;
}

bool Departures::stays(const World& world, std::size_t host) const {
    const Host& machine = world.host(host);
    if (machine.shutdown() != Host::Shutdown::none) return false;
    if (truth_.has_quorum()) return truth_.is_in_quorum(host);
    return machine.is_member() && truth_.lease_lapsed(host) < world.now();
}

/// Half of the votes keep a lease, since the others cannot condemn its holder.
bool Departures::ends_leases(const World& world) const {
    const ClusterState& state = truth_.state();
    std::size_t staying = 0;
    bool does_voter_leave = false;
    for (std::size_t host = 0; host < world.size(); ++host) {
        const AgreedMember* member = state.member(world.host(host).self());
        if (member == nullptr || member->votes != Vote::yes) continue;
        staying += stays(world, host) ? 1 : 0;
        does_voter_leave = does_voter_leave || leaving(host).has(world.now());
    }
    return does_voter_leave && 2 * staying < state.votes();
}

/// Ceph bears the loss of one host. Its clients can wait for one that only reboots.
bool Departures::ends_ceph(const World& world) const {
    if (world.ceph() == nullptr) return false;
    std::size_t going = 0, gone = 0;
    bool is_for_good = false;
    for (std::size_t host = 0; host < world.size(); ++host) {
        if (leaving(host).has(world.now()))
            ++going;
        else if (!world.ceph()->has(host))
            ++gone;
        is_for_good = is_for_good || world.host(host).shutdown() == Host::Shutdown::power_off;
    }
    return is_for_good && gone <= 1 && going + gone > 1;
}

}  // namespace inquest::sim
