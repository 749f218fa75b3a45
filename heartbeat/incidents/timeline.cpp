#include "heartbeat/incidents/timeline.hpp"

#include "heartbeat/core/detector/path_state.hpp"
#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/core/node/transition.hpp"
#include "heartbeat/incidents/silence.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string_view>

namespace inquest::incidents {
namespace {

using namespace std::chrono_literals;

/// Meanwhile the world's nodes meet, agree and get their leases.
constexpr Duration warm_up = 10s;
/// What the cluster makes of it may take longer than the fault.
constexpr Duration aftermath = 60s;
/// Several peers that fall silent on a path within this time do so for one reason.
constexpr Duration at_once = 1s;

/// "2.1" is the first run of inquestd in the second boot.
std::string_view boot_in(std::string_view member) { return member.substr(0, member.find('.')); }

class Writer {
 public:
    Writer(const Incident& incident, const std::vector<Event>& events)
        : incident_(incident),
          events_(events.begin() + static_cast<std::ptrdiff_t>(incident.first),
                  events.begin() + static_cast<std::ptrdiff_t>(incident.first + incident.events)),
          silences_(silences_of(events_)) {
        for (const Event& event : events) {
            if (event.kind != word(Transition::Kind::path)) continue;
            observer_ = event.observer;
            peers_.insert(event.peer);
        }
    }

    std::string text() && {
        for (const std::string& node : incident_.nodes) machine(node);
        for (const Silence& silence : silences_) wire(silence);
        own_links();
        std::string all = fmt::format("# {}\n# Seen by {}, from {}.\n", headline(incident_),
                                      observer_, wall_phrase(incident_.begin));
        Duration last = warm_up;
        for (const auto& [when, line] : lines_) {
            all += fmt::format("{:<10} {}\n", written(when), line);
            last = std::max(last, when);
        }
        return all + fmt::format("{:<10} end\n", written(last + aftermath));
    }

 private:
    static std::string written(Duration when) {
        return fmt::format("{}ms",
                           std::chrono::duration_cast<std::chrono::milliseconds>(when).count());
    }

    void add(Wall when, std::string line) {
        const Duration since = std::max(when - first(), Duration::zero());
        lines_.emplace(warm_up + since, std::move(line));
    }

    Wall first() const {
        return silences_.empty() ? incident_.begin
                                 : std::min(incident_.begin, silences_.front().begin);
    }

    /// A node that came back as another boot, or not at all, had lost more than its cables.
    void machine(const std::string& node) {
        const bool is_lost = std::any_of(events_.begin(), events_.end(), [&](const Event& event) {
            return event.peer == node && event.kind == word(Transition::Kind::verdict) &&
                   event.to == word(Verdict::lost);
        });
        const auto back = std::find_if(events_.begin(), events_.end(), [&](const Event& event) {
            return event.peer == node && event.kind == word(Transition::Kind::member) &&
                   boot_in(event.from) != boot_in(event.to);
        });
        const auto fell =
            std::find_if(silences_.begin(), silences_.end(),
                         [&](const Silence& silence) { return silence.peer == node; });
        const bool came_back_itself = back == events_.end() && incident_.end.has_value();
        if (!is_lost || fell == silences_.end() || came_back_itself) return;
        add(fell->begin, "power-off " + node);
        if (back != events_.end()) add(back->time, "start " + node);
        off_.insert(node);
    }

    void wire(const Silence& silence) {
        if (off_.contains(silence.peer)) return;
        const bool nobody_is_heard =
            std::all_of(peers_.begin(), peers_.end(), [&](const auto& peer) {
                return std::any_of(silences_.begin(), silences_.end(), [&](const Silence& other) {
                    return other.peer == peer && other.path == silence.path &&
                           std::chrono::abs(other.begin - silence.begin) < at_once;
                });
            });
        const std::string way =
            nobody_is_heard && peers_.size() > 1
                ? fmt::format("all <-> all {}", silence.path)
                : fmt::format("{} -> {} {}", silence.peer, observer_, silence.path);
        const auto known = cut_.find(way);
        if (known != cut_.end() && silence.begin - known->second < at_once) return;
        cut_[way] = silence.begin;
        add(silence.begin, "cut " + way);
        if (silence.end) add(*silence.end, "heal " + way);
    }

    /// What this node's own links have lost: "eth0: no carrier". Whose fault that was it cannot
    /// know.
    void own_links() {
        std::set<std::string> broken;
        for (const Event& event : events_) {
            if (event.kind != word(Transition::Kind::path)) continue;
            if (event.to == word(PathState::blind) && fact(event.facts, "link") == "down") {
                if (broken.insert(event.path).second)
                    add(event.time, fmt::format("unplug {} {}", observer_, event.path));
            } else if (event.from == word(PathState::blind) && broken.erase(event.path) > 0) {
                add(event.time, fmt::format("plug {} {}", observer_, event.path));
            }
        }
    }

    const Incident& incident_;
    std::vector<Event> events_;
    std::vector<Silence> silences_;
    std::string observer_;
    std::set<std::string> peers_;
    std::set<std::string> off_;
    std::map<std::string, Wall> cut_;  ///< what was cut last, and when
    std::multimap<Duration, std::string> lines_;
};

}  // namespace

std::string timeline_of(const Incident& incident, const std::vector<Event>& events) {
    return Writer(incident, events).text();
}

}  // namespace inquest::incidents
