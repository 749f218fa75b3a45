#include "tests/sim/judges/run.hpp"

#include "tests/sim/judges/cause_oracle.hpp"
#include "tests/sim/judges/disk_oracle.hpp"
#include "tests/sim/judges/expectations.hpp"
#include "tests/sim/judges/fence_oracle.hpp"
#include "tests/sim/judges/harm_judge.hpp"
#include "tests/sim/judges/invariants.hpp"
#include "tests/sim/judges/lease_oracle.hpp"
#include "tests/sim/judges/ledger_oracle.hpp"
#include "tests/sim/judges/log.hpp"
#include "tests/sim/judges/order_oracle.hpp"
#include "tests/sim/judges/owner_oracle.hpp"
#include "tests/sim/judges/remedy_judge.hpp"
#include "tests/sim/judges/runs_judge.hpp"
#include "tests/sim/judges/standstill_judge.hpp"
#include "tests/sim/judges/truth_judge.hpp"
#include "tests/sim/judges/vm_oracle.hpp"
#include "tests/sim/judges/vm_state.hpp"
#include "tests/sim/judges/way_back_judge.hpp"
#include "tests/sim/judges/way_down_judge.hpp"
#include "tests/sim/judges/wish_judge.hpp"
#include "tests/sim/world/world.hpp"

#include <algorithm>
#include <utility>

namespace inquest::sim {
namespace {

Nodes off_from_the_start(const Events& events) {
    Nodes nodes;
    for (const Event& event : events) {
        if (event.when == Duration{} && event.verb == Verb::power_off)
            nodes.insert(nodes.end(), event.nodes.begin(), event.nodes.end());
    }
    return nodes;
}

/// Causes that outlast a boot and Ceph's timers seldom end by themselves. Only an overtime that is
/// long enough for the alert goes on under them. A bound that is open at the end is run out.
void run_overtime(World& world, Duration overtime, const RunsJudge& runs, Availability& figures) {
    using namespace std::chrono_literals;
    const Duration patience = overtime >= 5min ? overtime : 35s;
    const Moment end = world.now() + overtime;
    Moment last_due = world.now();
    while (runs.is_any_down() && world.now() < std::min(end, last_due + patience)) {
        const Duration before = figures.of(Downtime::within_bound);
        world.run(world.now() + 1s);
        if (figures.of(Downtime::within_bound) != before) last_due = world.now();
    }
    if (overtime == Duration::zero()) return;
    while (runs.is_any_bound_open() && world.now() < end + 30min) world.run(world.now() + 1s);
}

}  // namespace

World::Setup setup_of(const Scenario& scenario, Authentication authentication) {
    return {.cluster = scenario.cluster,
            .outside = scenario.outside,
            .guests = scenario.furniture.vms,
            .seed = scenario.seed,
            .authentication = authentication,
            .absent = off_from_the_start(scenario.events),
            .level = scenario.level,
            .bond = scenario.bond,
            .ceph = scenario.ceph};
}

Outcome run(const Scenario& scenario, Authentication authentication,
            const std::vector<Watcher*>& more) {
    Log log;
    Oracle oracle(scenario.cluster);
    LedgerOracle ledgers(authentication);
    LeaseOracle leases(scenario.cluster.members.size());
    VmOracle guests;
    FenceOracle fences;
    OrderOracle orders;
    OwnerOracle owners;
    DiskOracle disks;
    CauseOracle causes;
    Expectations expectations;
    std::vector<Watcher*> watchers{&log,    &oracle, &ledgers, &leases, &guests,      &fences,
                                   &orders, &owners, &disks,   &causes, &expectations};
    Circumstances circumstances;
    Findings findings;
    SteadyHosts steady(circumstances);
    GuestHistory history(circumstances);
    Departures departures(circumstances, history);
    WayDownJudge way_down(circumstances, history, departures, findings);
    WayBackJudge way_back(circumstances, history, departures, findings);
    RemedyJudge remedies(circumstances, history, findings);
    HealthJudge health(circumstances, history, steady, findings);
    StartOrderJudge order(circumstances, history, steady, findings);
    MoveBudgetJudge moves(findings);
    WishJudge wishes(circumstances, steady, moves, findings);
    RunsJudge runs(circumstances, history, departures, order, findings);
    HarmJudge harm(circumstances, history, departures, steady, health, findings);
    TruthJudge truth(circumstances, steady, findings);
    StandstillJudge standstill(circumstances, findings);
    watchers.insert(watchers.end(), {&circumstances, &steady, &history, &departures, &way_down,
                                     &way_back, &remedies, &health, &order, &moves, &wishes, &runs,
                                     &harm, &truth, &standstill});
    watchers.insert(watchers.end(), more.begin(), more.end());

    World world(setup_of(scenario, authentication), std::move(watchers));
    // What happens at the first instant comes before any node: one powered off then never ran.
    world.plan(scenario.events);
    world.power_on_all();
    world.run(dawn + scenario.length);
    run_overtime(world, scenario.overtime, runs, findings.availability);
    runs.conclude();

    Outcome outcome{.violations = oracle.violations(),
                    .breaches = fences.breaches(),
                    .availability = findings.availability,
                    .told = log.told(),
                    .log = log.text(),
                    .counts = world.counts(),
                    .post = world.post(),
                    .ended = world.now()};
    for (const auto* more_of_them :
         {&ledgers.violations(), &leases.violations(), &guests.violations(), &fences.violations(),
          &orders.violations(), &owners.violations(), &disks.violations(), &causes.violations(),
          &expectations.violations(), &std::as_const(findings).violations}) {
        outcome.violations.insert(outcome.violations.end(), more_of_them->begin(),
                                  more_of_them->end());
    }
    for (const auto* breaches : {&owners.breaches(), &disks.breaches()})
        outcome.breaches.insert(outcome.breaches.end(), breaches->begin(), breaches->end());
    for (std::size_t vm = 1; vm <= world.vms(); ++vm) outcome.vms.push_back(vm_state(world, vm));
    outcome.acknowledged = ledgers.acknowledged();
    std::stable_sort(outcome.violations.begin(), outcome.violations.end(),
                     [](const Violation& a, const Violation& b) { return a.when < b.when; });
    return outcome;
}

}  // namespace inquest::sim
