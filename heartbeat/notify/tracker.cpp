#include "heartbeat/notify/tracker.hpp"

#include "heartbeat/core/cluster/notification.hpp"
#include "heartbeat/core/settings/digest.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

namespace inquest::notify {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Problem, key, node, vm, is_failure, is_notable,
                                                what, why, remedy, over, afterwards, needs_arming)

namespace {

using namespace std::chrono_literals;

/// A message waits until nothing has happened for this long, so that it tells the whole failover.
constexpr Duration quiet_time = 10s;
constexpr Duration gathering_max = 200s;
constexpr Duration retry_pause_max = 5min;
constexpr Duration kept_max = 7 * 24h;
constexpr std::size_t topic_bytes = 17;
/// So many outages within a day get a message, although each was too short for one.
constexpr std::size_t short_outages_told = 4;

/// A problem that returns within this time has not ended.
Duration calm_time(const Problem& problem) { return problem.is_failure ? 30s : 5min; }

std::string topic(char sign, const Tracked& one) {
    return fmt::format("{}{:016x}", sign, digest_of(one.problem.key));
}

/// The nodes may differ on whether a short problem has outlasted its grace. So the end of one is
/// told only after its begin, or where a delivery must have failed.
bool is_untold(const Tracked& one, const std::string& target) {
    if (!one.confirmed || one.told_end.contains(target)) return false;
    if (!one.end) return !one.told_begin.contains(target) && one.problem.grace != Duration::max();
    if (one.problem.key == halt_key) return false;
    return !one.told_begin.empty() || one.problem.is_notable ||
           one.last_seen - *one.confirmed > 2min;
}

/// A problem whose grace changes gets the new one in full. A cause that hides it only pauses its
/// grace and the nodes' turns, because a flapping port is hidden by each of its outages.
void update_grace(Tracked& one, Duration grace, Wall now) {
    if (one.problem.grace == Duration::max()) {
        one.grace_begin += now - one.last_seen;
        if (one.confirmed && !one.end) one.hidden += now - one.last_seen;
    }
    if (grace == Duration::max() || grace == one.grace) return;
    one.grace = grace;
    one.grace_begin = now;
}

std::int64_t count_of(Wall time) { return time.time_since_epoch().count(); }
Wall wall_at(const nlohmann::json& count) { return Wall(Duration(count.get<std::int64_t>())); }

}  // namespace

std::vector<std::string> topics_of(const News& news) {
    std::vector<std::string> words;
    const auto add = [&](const std::string& one) {
        if (words.empty() || words.back().size() + one.size() > notify_text_bytes_max)
            words.emplace_back();
        words.back() += one;
    };
    for (const Tracked& one : news.begun) add(topic('+', one));
    for (const Tracked& one : news.ended) add(topic('-', one));
    return words;
}

std::optional<Problem> problem_of_cold_start(const std::string& node, const Boots& boots,
                                             const std::vector<incidents::Event>& events) {
    const Tracked all{.problem = power_cut(node)}, own{.problem = unclean_boot(node)};
    bool is_after_cut = false, is_told = false, was_missed = false, was_condemned = false;
    // A node applies its last entries again when it starts, so only the latest of a kind counts.
    for (const incidents::Event& event : events) {
        const std::string topics = fact_of(event, "topics");
        const auto has = [&](char sign, const Tracked& one) {
            return topics.find(topic(sign, one)) != std::string::npos;
        };
        is_told = is_told || (is_after_cut && has('-', all));
        was_missed = (was_missed || has('+', own)) && !has('-', own);
        if (accepted_entry(event) != EntryFact::incarnation_begun) continue;
        const std::string booted = fact_of(event, "node");
        if (booted == node) was_condemned = fact_of(event, "was") == "condemned";
        // A host that still runs in this boot has seen no power cut since.
        const auto boot = boots.find(booted);
        if (boot != boots.end() && std::to_string(boot->second) == fact_of(event, "incarnation"))
            is_after_cut = true;
    }
    if (was_missed || was_condemned) return own.problem;
    return is_told ? std::nullopt : std::optional(all.problem);
}

void Tracker::see(const Problem& problem, Wall now) {
    const Tracked fresh{.problem = problem, .begin = now, .last_seen = now, .grace_begin = now};
    Tracked& one = problems_.try_emplace(problem.key, fresh).first->second;
    if (!one.told_end.empty()) one = fresh;
    update_grace(one, problem.grace, now);
    if (problem.is_notable && one.confirmed && problem.key == node_key(node_)) {
        // What this node saw before it crashed keeps its name and its time.
        if (!std::exchange(one.problem.is_notable, true)) one.problem.over += "; " + problem.what;
        one.problem.afterwards = problem.afterwards;
    } else if (problem.is_notable || !one.problem.is_notable) {
        // A fenced node that boots looks merely suspect for a moment.
        const Problem before = std::exchange(one.problem, problem);
        // The end of a failure names that failure, and not the last step of its recovery.
        const bool is_settled = !one.told_begin.empty() || problem.grace == Duration::max();
        if (one.confirmed && is_settled && problem.is_failure && !problem.is_notable) {
            one.problem.what = before.what;
            one.problem.why = before.why;
            if (problem.vm.empty()) one.problem.over = before.over;
        }
    }
    one.last_seen = now;
    one.end.reset();
    one.urgent_since = problem.is_urgent ? one.urgent_since.value_or(now) : std::optional<Wall>();
    if (!one.confirmed && now - one.grace_begin >= problem.grace) one.confirmed = now;
    if (!one.confirmed && problem.is_failure && problem.grace < gathering_max) unsettled_ = now;
    if (problem.is_under_way && one.told_begin.empty()) unsettled_ = now;
    // A node that has just come up finds the problems that the others told of in its absence.
    if (!one.confirmed || !first_quorum_ || one.begin > *first_quorum_ + 1min ||
        problem.key == node_key(node_))
        return;
    for (const auto& [target, topics] : announced_) {
        if (topics.contains(topic('+', one))) one.told_begin.insert(target);
    }
}

void Tracker::shift_times(Duration step) {
    for (auto& [key, one] : problems_) {
        one.begin += step;
        one.last_seen += step;
        one.grace_begin += step;
        if (one.confirmed) *one.confirmed += step;
        if (one.urgent_since) *one.urgent_since += step;
        if (one.end) *one.end += step;
    }
    for (auto& [target, retry] : retries_) retry.at += step;
    unsettled_ += step;
    not_before_ += step;
    if (first_quorum_) *first_quorum_ += step;
}

void Tracker::update(const Observation& seen, const std::set<std::string>& targets, Wall now) {
    // A clock that is set back must not hold a message.
    if (now < updated_) shift_times(now - updated_);
    updated_ = now;
    if (seen.has_quorum && !has_quorum_) {
        not_before_ = std::max(not_before_, now + quiet_time);
        retries_.clear();
        first_quorum_ = first_quorum_.value_or(now);
    }
    node_ = seen.node;
    has_quorum_ = seen.has_quorum;
    turn_ = static_cast<std::size_t>(std::distance(seen.present.begin(), seen.present.find(node_)));
    senders_ = std::max(seen.present.size(), turn_ + 1);
    std::set<std::string> present;
    for (const Problem& problem : seen.problems) {
        const bool is_first = present.insert(problem.key).second;
        if (is_first || (problem.is_notable && !problems_.at(problem.key).problem.is_notable))
            see(problem, now);
    }
    update_ends(seen, targets, now);
}

void Tracker::update_ends(const Observation& seen, const std::set<std::string>& targets, Wall now) {
    std::set<std::string> vms_down;
    for (const Problem& problem : seen.problems) {
        if (!problem.vm.empty()) vms_down.insert(problem.vm);
    }
    for (auto place = problems_.begin(); place != problems_.end();) {
        Tracked& one = place->second;
        const bool is_gone = one.last_seen != now;
        // A VM's failure lasts until it runs again.
        const bool lasts = vms_down.contains(one.problem.vm);
        const bool can_tell = seen.has_quorum && !seen.absent.contains(one.problem.node) &&
                              (seen.is_armed || !one.problem.needs_arming);
        if (is_gone && can_tell && !lasts && !one.end) one.end = now;
        const bool is_done =
            one.end && (now - *one.end > kept_max || std::ranges::none_of(targets, [&](auto& to) {
                            return is_untold(one, to);
                        }));
        const bool has_passed = is_gone && !one.confirmed && now - one.last_seen > 5s;
        if (has_passed && place->first.starts_with("path:")) count_short_outage(one, now);
        place = is_done || has_passed ? problems_.erase(place) : std::next(place);
    }
}

/// An outage counts only for the time in which no cause hid it. Flapping has its own message.
void Tracker::count_short_outage(const Tracked& one, Wall now) {
    const std::string& key = one.problem.key;
    const std::string path = key.substr(key.find(':') + 1);
    if (one.last_seen - one.grace_begin < 2s || problems_.contains("path-flapping:" + path)) return;
    std::vector<Wall>& ends = short_outages_[key];
    std::erase_if(ends, [&](Wall end) { return now - end > 24h; });
    ends.push_back(now);
    if (ends.size() != short_outages_told) return;
    const std::string what =
        fmt::format("the path {} was down {} times within a day", path, ends.size());
    see({.key = "short-outages:" + path,
         .is_notable = true,
         .what = what,
         .why = "`inquest events` lists each time",
         .over = what,
         .afterwards = one.problem.remedy},
        now);
}

/// The others may know more of this node's absence, so they get their turns first. If only this
/// node has told of it, nobody else will tell its end.
bool Tracker::yields(const Tracked& one, const std::string& target, Wall now) const {
    if (!one.end || one.problem.key != node_key(node_)) return false;
    const auto topics = announced_.find(target);
    const bool is_announced =
        topics != announced_.end() && topics->second.contains(topic('+', one));
    if (!is_announced && one.told_begin.contains(target)) return false;
    const Wall latest = *one.end + gathering_max;
    const Wall settled = is_announced ? latest : std::clamp(unsettled_, *one.end, latest);
    return now < settled + turn_length * static_cast<int>(senders_ + turn_ + 1);
}

Wall Tracker::ready_at(const News& news, const std::string& target) const {
    Wall first = Wall::max(), last = unsettled_ + quiet_time;
    for (const Tracked& one : news.begun) {
        if (one.urgent_since) return std::max(*one.urgent_since, not_before_);
        const Wall confirmed = *one.confirmed + one.hidden;
        first = std::min(first, confirmed);
        last = std::max(last, confirmed + quiet_time);
    }
    for (const Tracked& one : news.ended) {
        const Wall calm = *one.end + calm_time(one.problem);
        first = std::min(first, one.told_begin.contains(target) ? calm : *one.confirmed);
        last = std::max(last, calm);
    }
    // A VM may be waiting for the node that has just returned.
    const auto is_of_vm = [](const Tracked& one) { return !one.problem.vm.empty(); };
    if (news.begun.empty() && std::ranges::any_of(news.lasting, is_of_vm)) last = Wall::max();
    return std::max(std::min(last, std::max(first, not_before_) + gathering_max), not_before_);
}

std::optional<News> Tracker::due(const std::string& target, Wall now) const {
    const auto retry = retries_.find(target);
    if (retry != retries_.end() && now < retry->second.at) return std::nullopt;
    const auto own = problems_.find(node_key(node_));
    // An election is no reason to speak alone.
    if (!has_quorum_ && (own == problems_.end() || !own->second.confirmed || own->second.end))
        return std::nullopt;
    News news{.time = now};
    for (const auto& [key, one] : problems_) {
        const bool is_calming = one.end && now - *one.end < calm_time(one.problem);
        if (yields(one, target, now) || (is_calming && !one.problem.is_failure)) continue;
        // Without a quorum nothing is recorded, so another node would tell this end again.
        if (one.end && !has_quorum_) continue;
        if (is_untold(one, target))
            (one.end ? news.ended : news.begun).push_back(one);
        else if ((one.confirmed || one.problem.awaits_order) && !one.end &&
                 !one.told_end.contains(target))
            news.lasting.push_back(one);
    }
    if (news.begun.empty() && news.ended.empty()) return std::nullopt;
    if (now < ready_at(news, target) + turn_length * static_cast<int>(turn_)) return std::nullopt;
    // A wait is no failure. But who reads that a VM is down must also read that it runs again.
    if (std::ranges::any_of(news.begun, [](const Tracked& one) { return one.problem.is_notable; }))
        std::ranges::copy_if(news.lasting, std::back_inserter(news.begun),
                             [](const Tracked& one) { return !one.confirmed; });
    return news;
}

void Tracker::delivered(const std::string& target, std::string_view topics, Wall time,
                        Recorded recorded) {
    retries_.erase(target);
    for (std::size_t at = 0; recorded == Recorded::yes && at < topics.size(); at += topic_bytes) {
        const std::string begin = "+" + std::string(topics.substr(at + 1, topic_bytes - 1));
        if (topics[at] == '+')
            announced_[target].insert(begin);
        else
            announced_[target].erase(begin);
    }
    for (auto& [key, one] : problems_) {
        if (time >= one.begin && topics.find(topic('+', one)) != std::string_view::npos) {
            one.told_begin.insert(target);
            if (!one.confirmed) one.confirmed = time;
        }
        if (topics.find(topic('-', one)) == std::string_view::npos) continue;
        if (time >= one.last_seen) {
            one.told_end.insert(target);
        } else if (one.told_begin.erase(target) > 0) {
            // It is over for the sender, but not here, so it is news again.
            one.confirmed = std::max(*one.confirmed, time);
            one.hidden = {};
        }
    }
}

/// Each node retries in its own slots of the clock, so that only one sends when the network
/// returns.
void Tracker::failed(const std::string& target, Wall now) {
    constexpr Duration slot = 10s;
    Retry& retry = retries_[target];
    retry.pause = std::clamp<Duration>(2 * retry.pause, 5s, retry_pause_max);
    auto number = static_cast<std::size_t>((now + retry.pause).time_since_epoch() / slot) + 1;
    while (number % senders_ != turn_) ++number;
    retry.at = Wall(slot * static_cast<std::int64_t>(number));
}

std::size_t Tracker::untold(const std::string& target) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        problems_, [&](const auto& known) { return is_untold(known.second, target); }));
}

nlohmann::json Tracker::saved() const {
    auto all = nlohmann::json::array();
    for (const auto& [key, one] : problems_) {
        if (!one.confirmed) continue;
        all.push_back({{"problem", one.problem},
                       {"begin", count_of(one.begin)},
                       {"confirmed", count_of(*one.confirmed)},
                       {"told_begin", one.told_begin},
                       {"told_end", one.told_end}});
        if (one.end) all.back()["end"] = count_of(*one.end);
    }
    return all;
}

void Tracker::restore(const nlohmann::json& saved, Wall now) {
    for (const nlohmann::json& stored : saved) {
        Tracked one{.problem = stored.at("problem").get<Problem>(),
                    .begin = wall_at(stored.at("begin")),
                    .confirmed = wall_at(stored.at("confirmed"))};
        // Release 0.4 had other keys for these, so they would seem to have ended.
        if (one.problem.key.starts_with("fence:") || one.problem.key.starts_with("link:")) continue;
        if (stored.contains("end")) one.end = wall_at(stored.at("end"));
        one.last_seen = one.end.value_or(*one.confirmed);
        stored.at("told_begin").get_to(one.told_begin);
        stored.at("told_end").get_to(one.told_end);
        updated_ = std::max({updated_, one.last_seen, now});
        not_before_ = updated_ + 1min;
        problems_[one.problem.key] = one;
    }
}

}  // namespace inquest::notify
