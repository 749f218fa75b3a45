#include "tests/sim/swarm/draw_incidents.hpp"

#include "tests/sim/swarm/insertion.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

class IncidentDrawer {
 public:
    IncidentDrawer(Dice& dice, const ClusterConfig& cluster) : dice_(dice), cluster_(cluster) {}

    void incident(Duration when) {
        const auto kind = dice_.below(100);
        if (kind < 35) return host_fails(when, node());
        if (kind < 50) {
            const Duration length = dice_.length(20s, 90s);
            return cut_off(when, node(), Verb::cut, length);
        }
        if (kind < 62) return two_hosts(when);
        if (kind < 70) return site_outage(when);
        if (kind < 78) return switch_outage(when);
        if (kind < 88) return firewall(when);
        software_fails(when);
    }

    Events finish(Duration length) {
        const Duration last = events_.empty() ? length : events_.back().when;
        events_.push_back({.when = std::max(length, last) + 15s, .verb = Verb::end});
        return std::move(events_);
    }

 private:
    std::size_t node() { return dice_.below(cluster_.members.size()); }
    void add(Duration when, Verb verb, std::size_t of, Duration length = {}) {
        insert_event(events_, {.when = when, .verb = verb, .nodes = {of}, .length = length});
    }

    void host_fails(Duration when, std::size_t host) {
        add(when, dice_.chance(70) ? Verb::power_off : Verb::hang, host);
        if (dice_.chance(40)) add(when + dice_.length(5s, 60s), Verb::start, host);
    }

    void cut_off(Duration when, std::size_t host, Verb verb, Duration length) {
        Event event{.when = when, .verb = verb, .nodes = {host}, .ways = Ways::both};
        for (std::size_t other = 0; other < cluster_.members.size(); ++other) {
            if (other != host) event.to.push_back(other);
        }
        insert_event(events_, event);
        event.when += length;
        event.verb = Verb::heal;
        if (length < 20s || dice_.chance(60)) insert_event(events_, event);
    }

    /// The second one dies too, or is away for a moment.
    void two_hosts(Duration when) {
        const Nodes both = dice_.places(2, cluster_.members.size());
        const std::size_t first = dice_.below(2);
        host_fails(when, both[first]);
        when += dice_.length(1ms, 12s);
        if (dice_.chance(50)) return host_fails(when, both[1 - first]);
        cut_off(when, both[1 - first], Verb::cut, dice_.length(1s, 15s));
    }

    void site_outage(Duration when) {
        const Duration back = when + dice_.length(1s, 20s);
        for (std::size_t host = 0; host < cluster_.members.size(); ++host) {
            add(when, Verb::power_off, host);
            if (dice_.chance(90)) add(back + dice_.length(100ms, 25s), Verb::start, host);
        }
    }

    void switch_outage(Duration when) {
        const Duration until = when + dice_.length(2s, 50s);
        const Verb verb = dice_.chance(50) ? Verb::switch_off : Verb::switch_hang;
        for (const PathConfig& path : cluster_.paths) {
            insert_event(events_, {.when = when, .verb = verb, .fate = path.fate});
            insert_event(events_, {.when = until, .verb = Verb::switch_on, .fate = path.fate});
        }
    }

    void firewall(Duration when) {
        const std::size_t host = node();
        const Verb verb = dice_.chance(60) ? Verb::filter_bus : Verb::filter_beats;
        cut_off(when, host, verb, dice_.length(20s, 90s));
        if (dice_.chance(50)) add(when + dice_.length(1s, 20s), Verb::crash, host);
    }

    void software_fails(Duration when) {
        const Verb verb = dice_.pick(std::vector{Verb::crash, Verb::guard_crash, Verb::libvirt_hang,
                                                 Verb::pause, Verb::stop});
        const bool lasts = verb == Verb::libvirt_hang || verb == Verb::pause;
        const Duration length = lasts ? dice_.length(1s, 45s) : Duration::zero();
        add(when, verb, node(), length);
    }

    Dice& dice_;
    const ClusterConfig& cluster_;
    Events events_;
};

}  // namespace

Events draw_incidents(Dice& dice, const ClusterConfig& cluster, Duration length) {
    IncidentDrawer drawer(dice, cluster);
    for (std::int64_t i = dice.between(1, 3); i > 0; --i)
        drawer.incident(dice.between(length / 12 / 1ms, length / 1ms) * 1ms);
    return drawer.finish(length);
}

}  // namespace inquest::sim
