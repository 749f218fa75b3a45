#include "tests/sim/swarm/draw_guests.hpp"

#include "tests/sim/swarm/insertion.hpp"
#include "tests/sim/world/vms.hpp"

#include <fmt/format.h>

#include <map>
#include <string>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

class GuestDrawer {
 public:
    GuestDrawer(Dice& dice, Scenario& scenario) : dice_(dice), scenario_(scenario) {}

    /// Each world stresses some of the three subjects.
    void set_options() {
        const bool has_health = dice_.chance(70), has_order = dice_.chance(50),
                   has_wishes = dice_.chance(55);
        for (std::size_t vm = 1; vm <= vms(); ++vm) {
            Options options;
            if (has_health && dice_.chance(75)) health(options);
            if (has_order) order(vm, options);
            if (has_wishes) wish(options);
            if (options.empty()) continue;
            add({.when = 3s + dice_.length(10ms, 3s),
                 .verb = Verb::vm_guard,
                 .vms = {vm},
                 .options = std::move(options)});
        }
    }

    /// A guest fails, and often something else happens to it or to its first host meanwhile.
    void fault(Duration when) {
        const std::size_t vm = 1 + dice_.below(vms());
        const auto kind = dice_.below(100);
        if (kind < 25) {
            add({.when = when, .verb = Verb::guest_hang, .vms = {vm}});
        } else if (kind < 45) {
            lasting(when, Verb::service_fail, vm);
        } else if (kind < 65) {
            for (auto i = dice_.between(1, 4); i > 0; --i, when += dice_.length(1s, 15s))
                add({.when = when, .verb = Verb::guest_panic, .vms = {vm}});
        } else if (kind < 80) {
            restart_all(when);
        }
        for (auto i = dice_.between(0, 2); i > 0; --i) disturb(when + dice_.length(100ms, 25s), vm);
    }

 private:
    using Options = std::map<std::string, std::string>;

    std::size_t vms() const { return static_cast<std::size_t>(scenario_.furniture.vms); }
    std::size_t nodes() const { return scenario_.cluster.members.size(); }
    void add(Event event) { insert_event(scenario_.events, std::move(event)); }
    std::string seconds(int least, int most) {
        return fmt::format("{}s", dice_.between(least, most));
    }

    void health(Options& options) {
        options["health"] = dice_.chance(35) ? "agent" : "tcp:192.0.2.80:80";
        options["health-timeout"] = seconds(10, 25);
        if (dice_.chance(30)) options["max-restarts"] = std::to_string(dice_.below(3));
    }

    void order(std::size_t vm, Options& options) {
        if (dice_.chance(40)) options["priority"] = std::to_string(dice_.below(4));
        if (!dice_.chance(60)) return;
        // The cluster refuses a cycle.
        options["after"] =
            vm_name(1 + (vm + dice_.below(std::max<std::size_t>(vms() - 1, 1))) % vms());
        options["after-timeout"] = seconds(20, 60);
        if (dice_.chance(40)) options["after-delay"] = seconds(1, 19);
    }

    void wish(Options& options) {
        if (dice_.chance(50)) {
            const std::size_t first = dice_.below(nodes());
            options["prefer"] = scenario_.cluster.members[first].name;
            if (dice_.chance(40))
                options["prefer"] += "," + scenario_.cluster.members[dice_.below(nodes())].name;
            if (dice_.chance(70)) options["failback"] = "on";
        }
        if (dice_.chance(25)) options["spread"] = "apart";
        if (dice_.chance(30)) options["together"] = dice_.chance(75) ? "pair" : "other";
    }

    void lasting(Duration when, Verb verb, std::size_t vm) {
        add({.when = when, .verb = verb, .length = dice_.length(4s, 64s), .vms = {vm}});
    }

    void restart_all(Duration when) {
        const std::vector<std::size_t> all = [&] {
            std::vector<std::size_t> numbers;
            for (std::size_t vm = 1; vm <= vms(); ++vm) numbers.push_back(vm);
            return numbers;
        }();
        add({.when = when, .verb = Verb::vm_stop, .vms = all});
        add({.when = when + dice_.length(1s, 8s), .verb = Verb::vm_start, .vms = all});
    }

    void disturb(Duration when, std::size_t vm) {
        const Nodes host{(vm - 1) % nodes()};
        const Duration length = dice_.length(4s, 64s);
        const auto kind = dice_.below(100);
        if (kind < 40) {
            lasting(when,
                    dice_.pick(std::vector{Verb::guest_overload, Verb::qemu_hang, Verb::backup,
                                           Verb::virsh_suspend}),
                    vm);
        } else if (kind < 55) {
            add({.when = when, .verb = Verb::uplink, .nodes = host, .word = "off"});
            add({.when = when + length, .verb = Verb::uplink, .nodes = host, .word = "on"});
        } else if (kind < 70) {
            const Verb verb = dice_.pick(
                std::vector{Verb::storage_stall, Verb::storage_errors, Verb::libvirt_hang});
            add({.when = when, .verb = verb, .nodes = host, .length = length});
        } else if (kind < 82) {
            add({.when = when, .verb = Verb::migration_slow, .nodes = host, .length = length / 2});
            add({.when = when,
                 .verb = Verb::vm_move,
                 .nodes = {dice_.below(nodes())},
                 .vms = {vm}});
        } else if (kind < 90) {
            add({.when = when, .verb = Verb::disarm});
            add({.when = when + length, .verb = Verb::arm});
        } else {
            add({.when = when,
                 .verb = dice_.chance(60) ? Verb::crash : Verb::guard_crash,
                 .nodes = host});
        }
    }

    Dice& dice_;
    Scenario& scenario_;
};

}  // namespace

void draw_guests(Dice& dice, Scenario& scenario, Duration length) {
    if (scenario.furniture.vms == 0 || !dice.chance(40)) return;
    // In a minute's world the longer time outlasts the failback to a fenced host.
    scenario.events.back().when += dice.chance(4) ? 12 * length : length * 3 / 2;
    GuestDrawer drawer(dice, scenario);
    drawer.set_options();
    for (auto i = dice.between(1, 5); i > 0; --i)
        drawer.fault(dice.between(length / 5 / 1ms, length * 5 / 4 / 1ms) * 1ms);
}

}  // namespace inquest::sim
