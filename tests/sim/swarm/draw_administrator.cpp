#include "tests/sim/swarm/draw_administrator.hpp"

#include "tests/sim/swarm/insertion.hpp"

#include <set>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// From one node's upgrade to the next one's.
constexpr Duration upgrade_step = 7s;

/// Returns when the last node is done.
Duration upgrade_all(Scenario& scenario, Duration when) {
    for (std::size_t node = 0; node < scenario.cluster.members.size(); ++node) {
        for (const Verb verb : {Verb::upgrade, Verb::guard_crash, Verb::stop})
            insert_event(scenario.events, {.when = when, .verb = verb, .nodes = {node}});
        insert_event(scenario.events,
                     {.when = when + 1500ms, .verb = Verb::start, .nodes = {node}});
        when += upgrade_step;
    }
    return when;
}

class Administrator {
 public:
    Administrator(Dice& dice, Scenario& scenario) : dice_(dice), scenario_(scenario) {}

    void work(Duration when) {
        const auto kind = dice_.below(100);
        if (kind < 20) {
            const std::size_t to = node();
            return move(when, 1 + dice_.below(vms()), to);
        }
        if (kind < 45) return drain(when);
        if (kind < 60) return disarm(when);
        if (kind < 80) return add(when, Verb::reboot, {node()});
        if (kind < 95) return restart(when);
        upgrade_all(scenario_, when);
    }

 private:
    std::size_t nodes() const { return scenario_.cluster.members.size(); }
    std::size_t vms() const { return static_cast<std::size_t>(scenario_.furniture.vms); }
    std::size_t node() { return dice_.below(nodes()); }

    void add(Duration when, Verb verb, Nodes of = {}, std::string word = "") {
        insert_event(scenario_.events,
                     {.when = when, .verb = verb, .nodes = std::move(of), .word = std::move(word)});
    }

    void move(Duration when, std::size_t vm, std::size_t to) {
        const Verb verb = dice_.chance(25) ? Verb::vm_move_restart : Verb::vm_move;
        insert_event(scenario_.events, {.when = when, .verb = verb, .nodes = {to}, .vms = {vm}});
    }

    /// It moves the VMs that began on the node. The node may die before they have left.
    void drain(Duration when) {
        const std::size_t drained = node();
        add(when, Verb::maintenance, {drained}, "on");
        for (std::size_t vm = drained + 1; vm <= vms(); vm += nodes()) {
            when += dice_.length(100ms, 2s);
            move(when, vm, (drained + 1 + dice_.below(nodes() - 1)) % nodes());
        }
        when += dice_.length(50ms, 10s);
        const Verb then = dice_.pick(std::vector{Verb::reboot, Verb::shutdown, Verb::power_off});
        if (dice_.chance(75)) add(when, then, {drained});
        if (dice_.chance(50))
            add(when + dice_.length(10s, 60s), Verb::maintenance, {drained}, "off");
    }

    /// Often for work on all switches, which outlasts a lease.
    void disarm(Duration when) {
        add(when, Verb::disarm);
        when += dice_.length(6s, 10s);
        if (dice_.chance(60)) {
            const Duration until = when + dice_.length(20s, 50s);
            std::set<std::string> fates;
            for (const PathConfig& path : scenario_.cluster.paths) fates.insert(path.fate);
            for (const std::string& fate : fates) {
                insert_event(scenario_.events,
                             {.when = when, .verb = Verb::switch_off, .fate = fate});
                insert_event(scenario_.events,
                             {.when = until, .verb = Verb::switch_on, .fate = fate});
            }
            when = until;
        }
        if (dice_.chance(85)) add(when + dice_.length(100ms, 10s), Verb::arm);
    }

    void restart(Duration when) {
        const Nodes restarted{node()};
        add(when, Verb::stop, restarted);
        add(when + dice_.length(1s, 5s), Verb::start, restarted);
    }

    Dice& dice_;
    Scenario& scenario_;
};

}  // namespace

void draw_administrator(Dice& dice, Scenario& scenario, Duration length) {
    if (scenario.furniture.vms == 0) return;
    Administrator administrator(dice, scenario);
    for (std::int64_t i = dice.between(0, 3); i > 0; --i)
        administrator.work(dice.between(0, length * 7 / 8 / 1ms) * 1ms);
}

void begin_with_upgrade(Scenario& scenario) {
    Events later = std::exchange(scenario.events, {});
    const Duration done = upgrade_all(scenario, 3s);
    for (Event& event : later) {
        event.when += done;
        scenario.events.push_back(std::move(event));
    }
    scenario.level = oldest_level;
}

}  // namespace inquest::sim
