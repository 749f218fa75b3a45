#include "tests/sim/judges/twin.hpp"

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
/// Smaller differences of downtime count as equal.
constexpr Duration clear_difference = 10s;

constexpr std::array remedy_options{"health",          "health-timeout", "prefer",
                                    "failback",        "spread",         "together",
                                    "on-storage-loss", "on-network-loss"};

/// Repairs and settings end no guest.
bool may_end_guest(const Event& event) {
    constexpr std::array harmless{Verb::start,      Verb::heal,     Verb::plug,     Verb::switch_on,
                                  Verb::fence_mend, Verb::fence_on, Verb::recovery, Verb::vm_guard,
                                  Verb::vm_start,   Verb::proxmox,  Verb::multipath};
    return std::ranges::count(harmless, event.verb) == 0 &&
           !(event.verb == Verb::uplink && event.word == "on");
}

/// Has the event struck the guest, or its host, at a place where its twin was not?
bool spares_twin(const Event& event, const Twins& twins) {
    const Moment when = dawn + event.when;
    const Nodes of_twin = hosts_at(twins.without.hosts, when);
    const auto strikes = [&](std::size_t host) {
        if (!event.vms.empty()) return std::ranges::count(event.vms, twins.vm) > 0;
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

/// Has the event struck other hosts without notice, while one with a storage fault of its own was
/// down in this world alone?
bool meets_smaller_cluster(const Event& event, const Twins& twins, const Events& events) {
    const Moment when = dawn + event.when;
    if (when > twins.with_remedies.lived_until || !event.vms.empty()) return false;
    const auto came_before = [&](std::size_t host, const auto& is_it) {
        return std::ranges::any_of(events, [&](const Event& earlier) {
            return earlier.when < event.when && is_it(earlier.verb) &&
                   std::ranges::count(earlier.nodes, host) > 0;
        });
    };
    const auto is_notice = [](Verb verb) { return verb == Verb::maintenance; };
    if (event.nodes.size() == 1 && came_before(event.nodes.front(), is_notice)) return false;
    const Nodes of_twin = hosts_at(twins.hosts_down_in_twin, when);
    const auto is_missed = [&](std::size_t host) {
        return std::ranges::count(of_twin, host) == 0 && came_before(host, is_of_storage) &&
               std::ranges::count(
                   hosts_at(twins.with_remedies.hosts, twins.with_remedies.lived_until), host) == 0;
    };
    return std::ranges::any_of(hosts_at(twins.hosts_down, when), is_missed) ||
           std::ranges::any_of(hosts_at(twins.hosts_down, when + fault_hides_for), is_missed);
}

void book_twins(const Twins& twins, TwinVerdict verdict, Outcome& outcome) {
    TwinTable& table = outcome.twin;
    table.with_remedies.add(twins.with_remedies.loss);
    table.without.add(twins.without.loss);
    const Duration gain = twins.without.loss.downtime - twins.with_remedies.loss.downtime;
    if (gain > clear_difference) ++table.better;
    if (gain < -clear_difference) ++table.worse;
    if (verdict == TwinVerdict::unlucky) ++table.unlucky;
    if (verdict != TwinVerdict::harmed ||
        std::ranges::count(outcome.violations, "never-worse-off", &Violation::rule) > 0)
        return;
    const Moment when = twins.with_remedies.lived_until;
    outcome.violations.insert(
        std::ranges::upper_bound(outcome.violations, when, {}, &Violation::when),
        {when, "never-worse-off",
         fmt::format("{} ends, and would serve on without recovery, health checks and wishes",
                     vm_name(twins.vm))});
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
    if (!has_ended || !has_twin_served) return TwinVerdict::no_worse;
    const bool is_luck = std::ranges::any_of(events, [&](const Event& event) {
        return may_end_guest(event) &&
               (spares_twin(event, twins) || meets_smaller_cluster(event, twins, events));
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

    ServiceRecord twin_record;
    World world(setup_of(*twin, Authentication::sampled), {&twin_record});
    world.plan(twin->events);
    world.power_on_all();
    world.run(outcome.ended);
    outcome.twin.worlds = 1;
    for (const auto& [vm, history] : record.vms()) {
        const Twins twins{vm, history, twin_record.vms().at(vm), record.hosts_down(),
                          twin_record.hosts_down()};
        book_twins(twins, judge_twins(twins, record.events(), outcome.ended), outcome);
    }
    return outcome;
}

}  // namespace inquest::sim
