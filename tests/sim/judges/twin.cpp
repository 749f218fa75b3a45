#include "tests/sim/judges/twin.hpp"

#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/vms.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// One fault may end both guests, this far apart. A guest that stands still so long has ended.
constexpr Duration twins_differ_by = 30s;
/// No host can know of a fault this soon, so a guest may still set out towards it.
constexpr Duration fault_hides_for = 10s;
/// A watchdog or a power button may end a guest this long after its fault is over.
constexpr Duration fault_echoes_for = 90s;
/// Smaller differences of downtime count as equal.
constexpr Duration clear_difference = 10s;
/// A remedy may come just before a fault would have passed. A power button, a watchdog and a boot
/// cost no more than this.
constexpr Duration remedy_costs_max = 2min;

constexpr std::array remedy_options{"health",          "health-timeout", "prefer",
                                    "failback",        "spread",         "together",
                                    "on-storage-loss", "on-network-loss"};

/// Repairs and settings end no guest.
bool may_end_guest(const Event& event) {
    constexpr std::array harmless{Verb::start,      Verb::heal,       Verb::plug,
                                  Verb::switch_on,  Verb::fence_mend, Verb::fence_on,
                                  Verb::recovery,   Verb::vm_guard,   Verb::vm_start,
                                  Verb::proxmox,    Verb::multipath,  Verb::storage_restore,
                                  Verb::guest_slow, Verb::qm_startup};
    if (event.verb == Verb::port_fault || event.verb == Verb::switch_fault ||
        event.verb == Verb::trunk_fault)
        return event.defect != Defect::none;
    if (event.verb == Verb::maintenance || event.verb == Verb::look_alike)
        return event.word != "off";
    if (event.verb == Verb::uplink || event.verb == Verb::bridge || event.verb == Verb::emulator)
        return event.word != "on";
    return std::ranges::count(harmless, event.verb) == 0;
}

bool is_of_network(Verb verb) {
    constexpr std::array parts{Verb::unplug,     Verb::switch_off,   Verb::switch_hang,
                               Verb::port_fault, Verb::switch_fault, Verb::trunk_fault};
    return is_of_link(verb) || std::ranges::count(parts, verb) > 0;
}

/// Does the later event repair the fault, or take its place?
bool ends_fault(const Event& later, const Event& fault) {
    if (later.verb == Verb::heal && later.nodes.empty()) return is_of_network(fault.verb);
    const auto covers = [](const auto& all, const auto& some) {
        return std::ranges::all_of(some,
                                   [&](auto one) { return std::ranges::count(all, one) > 0; });
    };
    if (!covers(later.nodes, fault.nodes) || !covers(later.to, fault.to) ||
        later.vms != fault.vms || later.fate != fault.fate ||
        (!later.paths.empty() && later.paths != fault.paths))
        return false;
    if (later.verb == fault.verb && is_of_storage(fault.verb))
        return later.length == 0s && (later.word.empty() || later.word == fault.word);
    if (later.verb == Verb::heal) return is_of_link(fault.verb);
    if (later.verb == Verb::switch_on) return true;
    constexpr std::pair<Verb, Verb> repairs[] = {{Verb::unplug, Verb::plug},
                                                 {Verb::power_off, Verb::start},
                                                 {Verb::stop, Verb::start},
                                                 {Verb::shutdown, Verb::start},
                                                 {Verb::fence_off, Verb::fence_on},
                                                 {Verb::fence_fails, Verb::fence_mend},
                                                 {Verb::fence_refuses, Verb::fence_mend},
                                                 {Verb::storage_cut, Verb::storage_restore},
                                                 {Verb::vm_stop, Verb::vm_start}};
    return std::ranges::count(repairs, std::pair(fault.verb, later.verb)) > 0 ||
           (later.verb == fault.verb && (later.word != fault.word || later.defect != fault.defect));
}

Moment end_of_fault(const Event& fault, const Events& events) {
    constexpr std::array momentary{Verb::crash,      Verb::guard_crash,  Verb::panic_message,
                                   Verb::clock_step, Verb::active_leg,   Verb::upgrade,
                                   Verb::vm_move,    Verb::qm_migrate,   Verb::qm_start,
                                   Verb::qm_unlock,  Verb::virsh_start,  Verb::snapshot,
                                   Verb::arm,        Verb::disarm,       Verb::rekey,
                                   Verb::invite,     Verb::bmc_identity, Verb::disk_copy};
    constexpr std::array slowdowns{Verb::lag, Verb::delay, Verb::migration_slow, Verb::fence_slow};
    if (std::ranges::count(momentary, fault.verb) > 0) return dawn + fault.when;
    const bool is_timed = is_of_storage(fault.verb) ||
                          (fault.length > 0s && std::ranges::count(slowdowns, fault.verb) == 0);
    Moment end = is_timed ? dawn + fault.when + fault.length : end_of_time;
    for (const Event& later : events) {
        if (later.when > fault.when && ends_fault(later, fault))
            end = std::min(end, dawn + later.when);
    }
    return end;
}

bool was_lately_on(const ServiceHistory& guest, std::size_t host) {
    for (Duration ago{}; ago <= fault_echoes_for; ago += sample_interval) {
        if (std::ranges::count(hosts_at(guest.hosts, guest.lived_until + sample_interval - ago),
                               host) > 0)
            return true;
    }
    return false;
}

/// Has the event struck the guest, or its host, at a place where its twin was not?
bool spares_twin(const Event& event, const Twins& twins) {
    const Moment when = dawn + event.when;
    const Nodes of_twin = hosts_at(twins.without.hosts, when);
    const auto strikes = [&](std::size_t host) {
        if (!event.vms.empty()) return std::ranges::count(event.vms, twins.vm) > 0;
        if (!was_lately_on(twins.with_remedies, host)) return false;
        return !event.fate.empty() || std::ranges::count(event.nodes, host) > 0 ||
               std::ranges::count(event.to, host) > 0;
    };
    for (Moment then = when; then <= when + fault_hides_for; then += sample_interval) {
        if (then > twins.with_remedies.lived_until + sample_interval) break;
        for (const std::size_t host : hosts_at(twins.with_remedies.hosts, then)) {
            if (strikes(host) && std::ranges::count(of_twin, host) == 0) return true;
        }
    }
    return false;
}

Duration gain_of(const Twins& twins) {
    return twins.without.loss.downtime - twins.with_remedies.loss.downtime;
}

/// The first remedy that was meant for the VM, or else the first that may cost any VM something.
Remedy remedy_for(std::size_t vm, const std::vector<UsedRemedy>& used, const World& twin) {
    auto first = std::ranges::find_if(
        used, [&](const UsedRemedy& one) { return std::ranges::count(one.vms, vm_uuid(vm)) > 0; });
    if (first == used.end())
        first = std::ranges::find_if(used, [](const UsedRemedy& one) {
            return one.remedy == Remedy::fence_for_lasting_stall || one.remedy == Remedy::power_on;
        });
    if (first == used.end()) return Remedy::other;
    if (first->remedy != Remedy::fence_for_lasting_stall) return first->remedy;
    const Hypervisor& hypervisor = twin.host(first->host).guard()->hypervisor();
    const bool lasts = std::ranges::any_of(shared_storages, [&](const SharedStorage& storage) {
        return hypervisor.storage_stalls(storage.name, twin.now());
    });
    return lasts ? Remedy::fence_for_lasting_stall : Remedy::fence_for_passing_stall;
}

RemedyRow row_of(const Twins& twins) {
    const ServiceHistory& guest = twins.with_remedies;
    const ServiceHistory& twin = twins.without;
    return {.vms = 1,
            .better = gain_of(twins) > clear_difference ? 1 : 0,
            .worse = gain_of(twins) < -clear_difference ? 1 : 0,
            .more_reboots = static_cast<std::int64_t>(guest.loss.reboots) -
                            static_cast<std::int64_t>(twin.loss.reboots),
            .gain = gain_of(twins),
            .cured = (guest.serves ? 1 : 0) - (twin.serves ? 1 : 0)};
}

void book_twins(const Twins& twins, TwinVerdict verdict, Outcome& outcome) {
    TwinTable& table = outcome.twin;
    table.with_remedies.add(twins.with_remedies.loss);
    table.without.add(twins.without.loss);
    const Duration gain = gain_of(twins);
    if (gain > clear_difference) ++table.better;
    if (gain < -clear_difference) ++table.worse;
    if (verdict == TwinVerdict::unlucky) ++table.unlucky;
    if ((verdict != TwinVerdict::harmed && verdict != TwinVerdict::delayed) ||
        std::ranges::count(outcome.violations, "never-worse-off", &Violation::rule) > 0)
        return;
    const Moment when = twins.with_remedies.lived_until;
    outcome.violations.insert(
        std::ranges::upper_bound(outcome.violations, when, {}, &Violation::when),
        {when, "never-worse-off",
         fmt::format("{} {} without recovery, health checks and wishes", vm_name(twins.vm),
                     verdict == TwinVerdict::harmed ? "ends, and would serve on"
                                                    : "would be down for minutes less")});
}

}  // namespace

std::optional<Scenario> without_remedies(Scenario scenario) {
    const Events before = scenario.events;
    for (Event& event : scenario.events) {
        for (const char* option : remedy_options) event.options.erase(option);
    }
    std::erase_if(scenario.events, [](const Event& event) {
        return event.verb == Verb::recovery ||
               (event.verb == Verb::vm_guard && event.options.empty());
    });
    if (scenario.events == before && !scenario.cluster.recovery) return std::nullopt;
    scenario.cluster.recovery.reset();
    return scenario;
}

TwinVerdict judge_twins(const Twins& twins, const Events& events, Moment end) {
    const ServiceHistory& guest = twins.with_remedies;
    const ServiceHistory& twin = twins.without;
    const Moment settled = guest.lived_until + twins_differ_by;
    const bool has_ended = guest.first_served && (guest.has_rebooted || settled < end);
    const bool has_twin_served = twin.first_served && *twin.first_served <= guest.lived_until &&
                                 twin.served_until >= std::min(settled, end - sample_interval);
    if (!has_ended || !has_twin_served) {
        // Up to the first remedy both worlds have met the same faults in the same state.
        const bool may_be_luck = std::ranges::any_of(events, [&](const Event& event) {
            return may_end_guest(event) &&
                   dawn + event.when + fault_hides_for >= twins.first_remedy;
        });
        return gain_of(twins) < -remedy_costs_max && !may_be_luck ? TwinVerdict::delayed
                                                                  : TwinVerdict::no_worse;
    }
    const bool is_luck = std::ranges::any_of(events, [&](const Event& event) {
        return may_end_guest(event) &&
               end_of_fault(event, events) >= guest.lived_until - fault_echoes_for &&
               spares_twin(event, twins);
    });
    return is_luck ? TwinVerdict::unlucky : TwinVerdict::harmed;
}

Outcome run_with_twin(const Scenario& scenario, Authentication authentication,
                      std::vector<Watcher*> more) {
    ServiceRecord record;
    more.push_back(&record);
    Outcome outcome = run(scenario, authentication, more);
    Scenario played = scenario;
    played.events = record.events();
    const std::optional<Scenario> twin = without_remedies(std::move(played));
    if (!twin || record.vms().empty()) return outcome;

    ServiceRecord twin_record(record.shortest_timeout());
    World world(setup_of(*twin, Authentication::sampled), {&twin_record});
    world.plan(twin->events);
    world.power_on_all();
    world.run(outcome.ended);
    outcome.twin.worlds = 1;
    for (const auto& [vm, history] : record.vms()) {
        Twins twins{vm, history, twin_record.vms().at(vm)};
        if (!record.remedies().empty()) twins.first_remedy = record.remedies().front().when;
        outcome.twin.by_remedy[remedy_for(vm, record.remedies(), world)].add(row_of(twins));
        book_twins(twins, judge_twins(twins, record.events(), outcome.ended), outcome);
    }
    return outcome;
}

}  // namespace inquest::sim
