#include "tests/sim/judges/departures.hpp"

#include <algorithm>
#include <array>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// A failover, or the end of a lease, follows its fault within this time.
constexpr Duration fault_settles_in = 65s;

/// The manual lets a reboot wait this long for another one.
constexpr Duration reboot_awaited_for = 10min;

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
        const Host& machine = world.host(host);
        if (machine.shutdown() == Host::Shutdown::none) {
            if (machine.runs()) rebooting_.erase(host);
            if (machine.runs() && truth_.is_in_quorum(host)) was_in_quorum_[host] = world.now();
            continue;
        }
        was_in_quorum_.erase(host);
        // The others cannot expect a host back that they have not heard leave.
        if (leaving(host).end < world.now() && machine.shutdown() == Host::Shutdown::reboot &&
            truth_.is_in_quorum(host))
            rebooting_.insert(host);
        extend_to(leaving_[host], world.now());
        is_any_leaving = true;
    }
    if (!is_any_leaving) return;
    const bool are_leases_ending = ends_leases(world), is_ceph_ending = ends_ceph(world);
    for (const GuardedVm& vm : truth_.state().vms.list) {
        const bool uses_ceph = std::ranges::any_of(guests_.images(vm.uuid), is_on_ceph);
        const bool loses_lease = are_leases_ending || hangs_on_leaving_hosts(world, vm.uuid);
        if ((loses_lease && !may_run_on(vm)) || (is_ceph_ending && uses_ceph))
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

bool Departures::is_expected_back(const World& world, std::size_t host, Duration within) const {
    return rebooting_.contains(host) && world.now() < leaving(host).end + within;
}

/// Has `host` gone without a word within that time, while the daemon of `observer` ran?
bool Departures::may_boot(const World& world, std::size_t host, std::size_t observer,
                          Duration within) const {
    const auto last = was_in_quorum_.find(host);
    return last != was_in_quorum_.end() && !world.host(host).runs() &&
           world.now() < last->second + within &&
           truth_.daemon_started(observer) + 5s < last->second;
}

/// Only a host that has gone counts, so two that wait for each other have no excuse. Nor has one
/// that leaves a majority behind, and a host for its guests.
bool Departures::follows_reboot(const World& world, std::size_t host) const {
    const auto is_away = [&](std::size_t other) {
        return other != host && is_expected_back(world, other, reboot_awaited_for) &&
               (!world.host(other).runs() || world.host(other).stops_services());
    };
    if (!rebooting_.contains(host)) return false;
    std::size_t votes = 0;
    std::size_t waiting = 0;
    bool is_one_lost = false;
    bool has_refuge = false;
    for (std::size_t other = 0; other < world.size(); ++other) {
        const AgreedMember* member = truth_.state().member(world.host(other).self());
        const bool is_voter = member != nullptr && member->votes == Vote::yes;
        is_one_lost = is_one_lost || (is_voter && may_boot(world, other, host, reboot_awaited_for));
        if (is_voter && other != host && rebooting_.contains(other) && !is_away(other)) ++waiting;
        if (member == nullptr || !stays(world, other)) continue;
        votes += is_voter ? 1 : 0;
        has_refuge = has_refuge ||
                     (world.host(other).guard() != nullptr && !truth_.is_in_maintenance(*member));
    }
    if (is_one_lost && 2 * (votes + waiting) < truth_.state().votes()) return true;
    return std::ranges::any_of(rebooting_, is_away) &&
           (2 * votes <= truth_.state().votes() || !has_refuge);
}

/// Half of the votes keep a lease, since the others cannot condemn its holder. A reboot can wait
/// for every voter that reboots or may boot. A power-off cannot, but they can wait for it.
bool Departures::ends_leases(const World& world) const {
    const ClusterState& state = truth_.state();
    Nodes voters;
    for (std::size_t host = 0; host < world.size(); ++host) {
        const AgreedMember* member = state.member(world.host(host).self());
        if (member != nullptr && member->votes == Vote::yes) voters.push_back(host);
    }
    return std::ranges::any_of(voters, [&](std::size_t going) {
        const auto remains = [&](std::size_t other) {
            if (stays(world, other)) return true;
            if (rebooting_.contains(going) &&
                may_boot(world, other, going, reboot_awaited_for * 9 / 10))
                return true;
            if (other == going || !is_expected_back(world, other, reboot_awaited_for * 9 / 10))
                return false;
            const Host& machine = world.host(other);
            return rebooting_.contains(going) || (machine.runs() && !machine.stops_services());
        };
        const auto remaining = static_cast<std::size_t>(std::ranges::count_if(voters, remains));
        return leaving(going).has(world.now()) && 2 * remaining < state.votes();
    });
}

/// Does a cut leave the VM's host too few voters but for the hosts that shut down?
bool Departures::hangs_on_leaving_hosts(const World& world, const VmUuid& vm) const {
    const auto host = guests_.of(vm).service.host;
    if (!host || world.host(*host).shutdown() != Host::Shutdown::none) return false;
    Nodes going;
    for (const auto& [other, period] : leaving_) {
        if (period.has(world.now())) going.push_back(other);
    }
    const auto keeps_lease = [&](std::size_t one) {
        return std::ranges::count(going, one) == 0 && truth_.reaches_grantors(world, one, going);
    };
    if (keeps_lease(*host) || !truth_.reaches_grantors(world, *host)) return false;
    for (std::size_t other = 0; other < world.size(); ++other) {
        if (keeps_lease(other)) return true;
    }
    return false;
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
