#include "heartbeat/incidents/incident.hpp"

#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/core/node/transition.hpp"
#include "heartbeat/core/settings/phrase.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <string_view>

namespace inquest::incidents {
namespace {

using namespace std::chrono_literals;

constexpr Duration same_within = 1min;
/// What happened so shortly before and after belongs to it: paths go before verdicts.
constexpr Duration margin = 3s;
constexpr Duration blip_max = 2s;

/// As the ledger tells that a member has gone: nobody waits for it any more.
constexpr std::string_view removed = "removed ";

/// From bad to worse.
constexpr std::array badness{Verdict::degraded, Verdict::partitioned, Verdict::suspect,
                             Verdict::isolated, Verdict::hung,        Verdict::held,
                             Verdict::fenced,   Verdict::lost};

/// 0: nothing is wrong.
std::ptrdiff_t rank(std::string_view verdict) {
    const auto found = std::find_if(badness.begin(), badness.end(),
                                    [&](Verdict known) { return word(known) == verdict; });
    return found == badness.end() ? 0 : found - badness.begin() + 1;
}

void add_once(std::vector<std::string>& names, const std::string& name) {
    if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
}

class Grouping {
 public:
    void take(const Event& event) {
        if (event.kind == word(Transition::Kind::verdict)) {
            if (rank(event.to) > 0)
                fall_ill(event);
            else if (event.to != word(Verdict::unknown))
                recover(event.peer, event.time);
        } else if (event.kind == word(Transition::Kind::agreed) &&
                   event.reason.starts_with(removed)) {
            recover(event.reason.substr(removed.size()), event.time);
        }
    }

    std::vector<Incident> all() && {
        std::erase_if(found_, [](const Incident& one) {
            return one.worst == word(Verdict::degraded) && one.end &&
                   *one.end - one.begin < blip_max;
        });
        return std::move(found_);
    }

 private:
    void fall_ill(const Event& event) {
        if (ill_.empty()) begin(event.time);
        ill_[event.peer] = event.to;
        Incident& now = found_.back();
        add_once(now.nodes, event.peer);
        if (rank(event.to) > rank(now.worst)) {
            now.worst = event.to;
            now.reason = event.reason;
            now.who.clear();
        }
        if (event.to == now.worst) add_once(now.who, event.peer);
        if (!now.who.empty() && event.peer == now.who.back()) now.now = event.to;
    }

    void begin(reboot_reason::Wall time) {
        const bool goes_on =
            !found_.empty() && found_.back().end && time - *found_.back().end < same_within;
        if (!goes_on) found_.push_back({.begin = time});
        found_.back().end.reset();
    }

    void recover(const std::string& name, reboot_reason::Wall time) {
        if (ill_.erase(name) > 0 && ill_.empty()) found_.back().end = time;
    }

    std::map<std::string, std::string> ill_;
    std::vector<Incident> found_;
};

void count_events(const std::vector<Event>& events, Incident& incident) {
    const auto first = std::find_if(events.begin(), events.end(), [&](const Event& event) {
        return event.time >= incident.begin - margin;
    });
    const auto last = std::find_if(first, events.end(), [&](const Event& event) {
        return incident.end && event.time > *incident.end + margin;
    });
    incident.first = static_cast<std::size_t>(first - events.begin());
    incident.events = static_cast<std::size_t>(last - first);
}

std::string listed(const std::vector<std::string>& names) {
    std::string all;
    for (std::size_t i = 0; i < names.size(); ++i)
        all += (i == 0 ? "" : i + 1 == names.size() ? " and " : ", ") + names[i];
    return all;
}

}  // namespace

std::vector<Incident> incidents_of(const std::vector<Event>& events) {
    Grouping grouping;
    for (const Event& event : events) grouping.take(event);
    std::vector<Incident> all = std::move(grouping).all();
    for (Incident& incident : all) count_events(events, incident);
    return all;
}

std::string id_of(const Incident& incident) {
    std::string id;
    for (const char c : reboot_reason::wall_phrase(incident.begin)) {
        if (c >= '0' && c <= '9') id += c;
        if (c == 'T') id += '-';
    }
    return id;
}

std::string headline(const Incident& incident) {
    const std::string who = listed(incident.who);
    const bool one = incident.who.size() == 1;
    const bool has_reason = rank(incident.worst) <= rank(word(Verdict::partitioned));
    const std::string reason = has_reason && !incident.reason.empty() ? ": " + incident.reason : "";
    if (!incident.end && incident.now == word(Verdict::fenced))
        return fmt::format("{} {} lost, and {} fenced", who, one ? "was" : "were",
                           one ? "is" : "are");
    if (!incident.end)
        return fmt::format("{} {} {}{}", who, one ? "is" : "are", incident.worst, reason);
    return fmt::format(
        "{} {} {} for {}{}", who, one ? "was" : "were", incident.worst,
        phrase(*incident.end - incident.begin),
        reason.empty() ? fmt::format(", and {} recovered", one ? "has" : "have") : reason);
}

std::string to_json(const Incident& incident) {
    nlohmann::ordered_json json{
        {"id", id_of(incident)},    {"begin", reboot_reason::wall_text(incident.begin)},
        {"end", nullptr},           {"nodes", incident.nodes},
        {"worst", incident.worst},  {"headline", headline(incident)},
        {"events", incident.events}};
    if (incident.end) json["end"] = reboot_reason::wall_text(*incident.end);
    return json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

}  // namespace inquest::incidents
