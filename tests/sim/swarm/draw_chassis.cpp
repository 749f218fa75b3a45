#include "tests/sim/swarm/draw_chassis.hpp"

#include "tests/sim/swarm/draw_cluster.hpp"
#include "tests/sim/swarm/insertion.hpp"
#include "tests/sim/world/vms.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <utility>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

/// Each step adds its events from `now_` on, and moves that past them.
class ChassisDrawer {
 public:
    ChassisDrawer(Dice& dice, Scenario& scenario)
        : dice_(dice),
          scenario_(scenario),
          hosts_(scenario.cluster.members.size()),
          vms_(static_cast<std::size_t>(scenario.furniture.vms)),
          has_proxmox_(dice.chance(80)) {
        std::iota(hosts_.begin(), hosts_.end(), 0);
        std::iota(vms_.begin(), vms_.end(), 1);
    }

    void furnish() {
        if (has_proxmox_) add({.verb = Verb::proxmox, .nodes = hosts_});
        if (has_proxmox_ && dice_.chance(40))
            add({.verb = Verb::container, .vms = {dice_.pick(vms_)}});
        now_ = 3s;
        add({.verb = Verb::recovery});
        // The clients leave these hosts alone, so that no maintenance keeps a VM from its last one.
        add({.verb = Verb::maintenance, .nodes = hosts_, .word = "off"});
        const bool has_orders = dice_.chance(70);
        const bool has_startup = has_proxmox_ && dice_.chance(70);
        for (const std::size_t vm : vms_) {
            Event setting{.verb = has_startup ? Verb::qm_startup : Verb::vm_guard, .vms = {vm}};
            pace(setting);
            if (has_orders && dice_.chance(70)) order(setting);
            if (!setting.options.empty()) add(std::move(setting));
        }
        now_ = 8s;
        if (dice_.chance(4)) add({.verb = Verb::disarm});
        now_ = 30s + dice_.length(1s, 15s);
    }

    void go_down() {
        Nodes hosts = shuffled_hosts();
        if (dice_.chance(12)) {
            add({.verb = Verb::power_off, .nodes = {hosts.back()}});
            hosts.pop_back();
            now_ += 70s;
        }
        const auto way = dice_.below(100);
        if (way < 20) return cut_power();
        if (way < 35) stop_guests();
        const Verb verb = dice_.chance(12) ? Verb::reboot : Verb::shutdown;
        // The hosts go all at once, as a UPS tells them, or one after another.
        const Duration longest_gap = dice_.pick(std::vector<Duration>{0s, 8s, 80s, 80s});
        if (dice_.chance(10)) hosts.resize(2);
        for (const std::size_t host : hosts) {
            add({.verb = verb, .nodes = {host}});
            now_ += dice_.between(0, longest_gap / 1ms) * 1ms;
        }
        if (dice_.chance(15)) mishap(dice_.pick(hosts));
        now_ += stopping_takes_ + 1min;
    }

    void come_back() {
        Nodes hosts = shuffled_hosts();
        if (dice_.chance(20)) hosts.pop_back();
        Duration without_ceph{};
        if (dice_.chance(30)) {
            without_ceph = dice_.length(64s, 3min);
            add({.verb = Verb::ceph_stop, .nodes = hosts_, .length = without_ceph});
        }
        const Duration ceph_returns = now_ + without_ceph;
        const Duration longest_gap = dice_.pick(std::vector<Duration>{1s, 10s, 10s, 50s});
        for (const std::size_t host : hosts) {
            now_ += dice_.between(0, longest_gap / 1ms) * 1ms;
            add({.verb = Verb::start, .nodes = {host}});
        }
        now_ += dice_.length(4s, 30s);
        if (restart_) add(*restart_);
        now_ = std::max(now_, ceph_returns) + 30s;
        add({.verb = Verb::end});
    }

 private:
    void add(Event event) {
        event.when = now_;
        insert_event(scenario_.events, std::move(event));
    }

    Nodes shuffled_hosts() {
        Nodes hosts = hosts_;
        for (std::size_t i = 1; i < hosts.size(); ++i)
            std::swap(hosts[i], hosts[dice_.below(i + 1)]);
        return hosts;
    }

    /// A few guests need nearly all their time, or ignore the button.
    void pace(Event& setting) {
        const Duration allowed = dice_.pick(std::vector<Duration>{20s, 60s, 60s, 60s, 180s});
        const char* option = setting.verb == Verb::qm_startup ? "down" : "shutdown-timeout";
        if (allowed != 60s) setting.options[option] = fmt::format("{}s", allowed / 1s);
        Duration takes = dice_.length(1s, 18s);
        if (dice_.chance(20)) takes = dice_.chance(70) ? allowed - 2s : 1h;
        add({.verb = Verb::guest_slow, .length = takes, .vms = setting.vms});
        stopping_takes_ += std::min(takes, allowed) + 5s;
    }

    void order(Event& setting) {
        const std::size_t vm = setting.vms.front();
        const std::string delay = fmt::format("{}s", dice_.between(1, 15));
        if (setting.verb == Verb::qm_startup) {
            setting.options["order"] = std::to_string(dice_.between(1, 3));
            if (dice_.chance(50)) setting.options["up"] = delay;
        } else if (vm < vms_.size()) {
            setting.options["after"] = vm_name(vm + 1 + dice_.below(vms_.size() - vm));
            if (dice_.chance(50)) setting.options["after-delay"] = delay;
        }
    }

    /// To the cluster, Bulk Shutdown is a person's stop of each guest, and "Start at boot" a start.
    void stop_guests() {
        const bool is_bulk = has_proxmox_ && dice_.chance(40);
        add(is_bulk ? Event{.verb = Verb::qm_stop, .vms = vms_}
                    : Event{.verb = Verb::cluster_stop});
        restart_ = is_bulk ? Event{.verb = Verb::vm_start, .vms = vms_}
                           : Event{.verb = Verb::cluster_start};
        now_ += is_bulk || dice_.chance(30) ? dice_.length(1s, 15s) : stopping_takes_;
    }

    void cut_power() {
        add({.verb = Verb::power_off, .nodes = hosts_});
        now_ += dice_.length(4s, 2min);
    }

    /// The battery runs out, or one host fails on its way down.
    void mishap(std::size_t host) {
        now_ += dice_.length(100ms, 20s);
        if (dice_.chance(40)) return cut_power();
        add({.verb = dice_.pick(std::vector{Verb::power_off, Verb::crash, Verb::guard_crash}),
             .nodes = {host}});
    }

    Dice& dice_;
    Scenario& scenario_;
    Nodes hosts_;
    std::vector<std::size_t> vms_;
    bool has_proxmox_;
    Duration now_ = 1s;
    Duration stopping_takes_{};     ///< all guests, one after another
    std::optional<Event> restart_;  ///< of the guests that a person has stopped
};

}  // namespace

Scenario draw_chassis(Dice& dice, const Drawing& drawing) {
    Scenario scenario = draw_ceph_cluster(dice, drawing);
    // The fifth VM has no disk on Ceph.
    scenario.furniture.vms = dice.pick(std::vector{2, 3, 5, 5, 5, 6});
    ChassisDrawer drawer(dice, scenario);
    drawer.furnish();
    drawer.go_down();
    drawer.come_back();
    scenario.length = scenario.events.back().when;
    scenario.overtime = 2min;
    return scenario;
}

}  // namespace inquest::sim
