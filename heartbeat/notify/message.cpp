#include "heartbeat/notify/message.hpp"

#include "heartbeat/base/shell_word.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/wire/bytes/sanitize.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <map>
#include <set>
#include <string_view>

namespace inquest::notify {
namespace {

using incidents::Downtime;
using Lines = std::vector<std::string>;

constexpr std::size_t subject_bytes_max = 200;
constexpr std::size_t item_bytes_max = 600;
constexpr std::size_t items_max = 20;
/// The status shows a failure so soon after its first event.
constexpr Duration shown_within = std::chrono::seconds(5);

bool tells_of_recovery(const incidents::Event& event) {
    constexpr EntryFact steps[] = {
        EntryFact::condemned,       EntryFact::acquitted,         EntryFact::fence_result,
        EntryFact::self_fenced,     EntryFact::confirmed_off,     EntryFact::recovered,
        EntryFact::vm_move_ordered, EntryFact::incarnation_begun, EntryFact::power_on};
    constexpr std::string_view failures[] = {"crashed", "start-failed", "lacking", "unhealthy"};
    const EntryFact entry = accepted_entry(event);
    if (entry == EntryFact::vm_target_set) return fact_of(event, "wanted") == "stopped";
    if (entry == EntryFact::vm_failed)
        return std::ranges::count(failures, std::string_view(fact_of(event, "what"))) > 0;
    return std::ranges::count(steps, entry) > 0;
}

std::tm local_time(Wall time) {
    const std::time_t seconds = time.time_since_epoch() / std::chrono::seconds(1);
    std::tm parts{};
    ::localtime_r(&seconds, &parts);
    return parts;
}

std::string time_text(Wall time) { return fmt::format("{:%b %d %H:%M:%S}", local_time(time)); }

std::string section(const char* title, const Lines& items) {
    std::string text;
    std::set<std::string> shown;
    for (const std::string& item : items) {
        if (!item.empty() && shown.insert(item).second && shown.size() <= items_max)
            text += "- " + wire::sanitize(item, item_bytes_max) + "\n";
    }
    if (shown.size() > items_max) text += fmt::format("- and {} more\n", shown.size() - items_max);
    return text.empty() ? "" : fmt::format("{}\n{}\n", title, text);
}

bool is_power_cut(const Tracked& one) { return one.problem.key == power_cut_key; }

bool is_power_cut(const News& news) {
    const auto is_it = [](const Tracked& one) { return is_power_cut(one); };
    return std::ranges::any_of(news.begun, is_it) || std::ranges::any_of(news.ended, is_it);
}

/// A power cut is noticed later than any other failure.
Wall first_sign(const Tracked& one) {
    return one.begin - (is_power_cut(one) ? std::chrono::seconds(30) : shown_within);
}

/// Both have ended, and measure the same outage.
bool is_same(const Downtime& one, const Downtime& other) {
    return one.end && other.end && one.begin < *other.end && other.begin < *one.end &&
           one.vm == other.vm;
}

bool is_among(const Downtime& one, const std::vector<Downtime>& all) {
    return std::ranges::any_of(all, [&](const Downtime& other) { return is_same(one, other); });
}

/// The message ends a lack of the quorum that has been told.
bool was_away(const News& news, const Observation& seen) {
    return std::ranges::any_of(news.ended, [&](const Tracked& one) {
        return one.problem.key == node_key(seen.node) && !one.told_begin.empty();
    });
}

/// This node's downtimes as the history has them, and those that no node could measure.
std::vector<Downtime> downtimes_since(Wall since, const std::vector<Downtime>& own,
                                      const std::vector<Downtime>& shared) {
    std::vector<Downtime> all;
    for (const Downtime& one : shared) {
        const auto seen =
            std::ranges::find_if(own, [&](const Downtime& each) { return is_same(one, each); });
        if (seen != own.end()) {
            Downtime& taken = all.emplace_back(one);
            // A coordinator of release 0.5 records no nodes.
            if (taken.node.empty()) taken.node = seen->node;
            if (taken.new_node.empty()) taken.new_node = seen->new_node;
        } else if (!one.is_exact && one.end && *one.end >= since) {
            all.push_back(one);
        }
    }
    for (const Downtime& one : own) {
        if (!is_among(one, shared)) all.push_back(one);
    }
    std::ranges::stable_sort(all, {}, &Downtime::begin);
    return all;
}

class Story {
 public:
    Story(const News& news, const std::vector<incidents::Event>& events, const Observation& seen,
          const std::vector<Downtime>& shared)
        : news_(news), seen_(seen), events_(events), was_away_(was_away(news, seen)) {
        for (const auto* list : {&news.begun, &news.ended}) {
            for (const Tracked& one : *list) {
                if (one.problem.is_failure)
                    add_failed(one.problem.node + one.problem.vm, first_sign(one));
            }
        }
        for (const Downtime& one :
             downtimes_since(story_begin(news), incidents::downtimes_of(events), shared)) {
            // A VM without a node was down before this node began to measure.
            const Wall end = one.end.value_or(Wall::max());
            const bool has_node_failed =
                had_failed(one.node, end) || (!one.is_exact && (is_power_cut(news) || was_away_));
            if (had_failed(one.vm, end) || (has_node_failed && !incidents::is_planned(one.cause)))
                downtimes_.push_back(one);
        }
        for (const Downtime& one : downtimes_) add_failed(one.vm, one.begin);
    }

    bool has_open_downtime() const {
        return std::ranges::any_of(downtimes_, [](const Downtime& one) { return !one.end; });
    }
    bool has_failure() const { return !failed_.empty(); }

    std::string subject() const {
        Lines parts, others;
        for (const auto* list : {&news_.begun, &news_.ended}) {
            for (const Tracked& one : *list) {
                const Problem& problem = one.problem;
                if (!problem.is_notable && has_downtime(problem.vm)) continue;
                if (one.end && problem.over.empty()) continue;
                if (!problem.is_failure && one.end && !news_.begun.empty()) continue;
                Lines& some =
                    (problem.is_failure && !one.end) || is_power_cut(one) ? parts : others;
                some.insert(is_power_cut(one) ? some.begin() : some.end(),
                            one.end ? problem.over : problem.what);
            }
        }
        parts.insert(parts.end(), others.begin(), others.end());
        if (const std::size_t count = parts.size(); count > 3) {
            parts.resize(2);
            parts.push_back(fmt::format("{} more", count - 2));
        }
        if (!downtimes_.empty()) parts.insert(parts.begin(), incidents::cost_text(labelled()));
        return join(parts, "; ");
    }

    Lines costs() const {
        Lines lines;
        for (const Downtime& one : labelled()) {
            const std::string since = time_text(one.begin);
            if (!one.end)
                lines.insert(lines.begin(),
                             fmt::format("{} has not been seen running since {}.", one.vm, since));
            else
                lines.push_back(
                    fmt::format("{} from {}{}.", incidents::cost_text({one}), since,
                                one.new_node.empty() ? "" : ", and then ran on " + one.new_node));
        }
        for (const Tracked& one : news_.begun) {
            if (!one.problem.impact.empty()) lines.insert(lines.begin(), one.problem.impact);
        }
        return lines;
    }

    Lines failures() const {
        Lines lines;
        for (const auto* list : {&news_.begun, &news_.ended}) {
            for (const Tracked& one : *list) {
                const Problem& problem = one.problem;
                const Downtime* down = downtime_of(one);
                const Wall begin = down != nullptr ? down->begin : one.begin;
                const char* const vagueness =
                    down != nullptr && !down->is_exact ? " or soon after: " : " ";
                std::string line = time_text(begin) + vagueness + problem.what +
                                   (problem.why.empty() ? "" : ": " + problem.why) + ".";
                if (one.end && !(problem.is_notable && problem.over == problem.what))
                    line += fmt::format(" This ended at {}, after {}.", time_text(*one.end),
                                        format_duration(*one.end - begin));
                lines.push_back(line);
            }
        }
        for (const incidents::Event& event : events_) {
            if (event.kind == "panic" && had_failed(event.peer, event.time))
                lines.push_back(time_text(event.time) + " " + event.peer + " had a " +
                                event.reason);
        }
        return lines;
    }

    Lines actions() const {
        Lines lines;
        std::set<std::string> results;  // a device may report again, in a later level or attempt
        for (const incidents::Event& event : events_) {
            const auto has_failed = [&](std::string_view key) {
                return had_failed(fact_of(event, key), event.time);
            };
            const EntryFact entry = accepted_entry(event);
            if (entry == EntryFact::condemned) results.clear();
            const std::string result = fact_of(event, "node") + " " + fact_of(event, "device") +
                                       " " + fact_of(event, "result");
            if (entry == EntryFact::fence_result && !results.insert(result).second) continue;
            if (tells_of_recovery(event) && (was_away_ || has_failed("node") || has_failed("vm")))
                lines.push_back(time_text(event.time) + " " + plain(event) + ".");
            const auto down = incidents::downtime_in(event);
            if (down && !down->new_node.empty() && !incidents::is_planned(down->cause) &&
                down->end != down->begin && has_downtime(down->vm) &&
                had_failed(down->vm, event.time))
                lines.push_back(fmt::format("{} {} runs again, on {}.", time_text(event.time),
                                            label_in(seen_, down->vm), down->new_node));
        }
        return lines;
    }

    Lines remedies() const {
        Lines lines;
        for (const Tracked& one : news_.begun) lines.push_back(one.problem.remedy);
        // These include the items whose own message is not due yet.
        for (const Problem& one : seen_.problems) {
            const auto is_it = [&](const Tracked& begun) { return begun.problem.key == one.key; };
            if (one.is_listed && std::ranges::none_of(news_.begun, is_it))
                lines.push_back("Still open: " + one.what + ". " + one.remedy);
        }
        for (const Tracked& one : news_.ended) lines.push_back(one.problem.afterwards);
        for (const Downtime& one : downtimes_) {
            const auto owner = seen_.owners.find(one.vm);
            if (one.cause == "node" && seen_.present.contains(one.node) &&
                owner != seen_.owners.end() && owner->second != one.node)
                lines.push_back(
                    fmt::format("If {} is to run on {} again, run `inquest vm move {} {}`.",
                                label_in(seen_, one.vm), one.node, shell_name(one.vm), one.node));
        }
        std::erase(lines, "");
        return lines.empty() ? Lines{"Nothing."} : lines;
    }

 private:
    void add_failed(const std::string& name, Wall since) {
        Wall& first = failed_.try_emplace(name, since).first->second;
        first = std::min(first, since);
    }

    /// Failures of different times share a message, and each tells only of its own time.
    bool had_failed(const std::string& name, Wall time) const {
        const auto known = failed_.find(name);
        return !name.empty() && known != failed_.end() && known->second <= time;
    }

    /// A failure dates from the downtime in which it was noticed, and from no earlier one.
    const Downtime* downtime_of(const Tracked& one) const {
        const Problem& problem = one.problem;
        const Downtime* last = nullptr;
        for (const Downtime& down : downtimes_) {
            if (down.begin > one.begin || (down.end && *down.end < one.begin - shown_within))
                continue;
            // A node notices its own boot, and its own lack of a quorum, when they happen.
            const bool is_on_node =
                !problem.node.empty() && down.node == problem.node && down.node != seen_.node;
            const bool is_cut = is_power_cut(one) && !down.is_exact;
            if (down.vm == problem.vm || (problem.is_failure && is_on_node) || is_cut) last = &down;
        }
        return last;
    }

    std::vector<Downtime> labelled() const {
        std::vector<Downtime> all = downtimes_;
        for (Downtime& one : all) {
            one.vm = label_in(seen_, one.vm);
            // The meter learns the cause only with the fencing, and the list knows it already.
            if (!one.end && std::ranges::any_of(news_.begun, [&](const Tracked& begun) {
                    return begun.problem.is_urgent && begun.problem.key == node_key(one.node);
                }))
                one.cause = "node";
        }
        return all;
    }

    bool has_downtime(const std::string& vm) const {
        return std::ranges::count(downtimes_, vm, &Downtime::vm) > 0;
    }

    /// The event's sentence, without the ledger's number of the boot.
    static std::string plain(const incidents::Event& event) {
        if (accepted_entry(event) == EntryFact::incarnation_begun)
            return fact_of(event, "node") + " booted and rejoined";
        std::string sentence = event.reason;
        const std::string number = ", incarnation " + fact_of(event, "incarnation");
        if (const std::size_t at = sentence.find(number); at != std::string::npos)
            sentence.erase(at, number.size());
        return sentence;
    }

    const News& news_;
    const Observation& seen_;
    const std::vector<incidents::Event>& events_;
    bool was_away_;
    std::map<std::string, Wall> failed_;  ///< nodes and VMs, and since when
    std::vector<Downtime> downtimes_;
};

}  // namespace

Wall story_begin(const News& news) {
    Wall begin = news.time - shown_within;
    for (const auto* list : {&news.begun, &news.ended}) {
        for (const Tracked& one : *list) {
            if (one.problem.is_failure) begin = std::min(begin, first_sign(one));
        }
    }
    return begin;
}

bool is_history_behind(const std::vector<incidents::Event>& events,
                       const std::vector<Downtime>& shared) {
    return std::ranges::any_of(incidents::downtimes_of(events), [&](const Downtime& one) {
        return one.end && !is_among(one, shared);
    });
}

Message compose(News news, const Observation& seen, const std::vector<incidents::Event>& events,
                const std::vector<Downtime>& shared) {
    for (Tracked& one : news.ended) {
        const std::string& node = one.problem.node;
        if (one.told_begin.empty() && !one.problem.over.empty() &&
            one.problem.over != one.problem.what)
            one.problem.over = one.problem.what + "; " + one.problem.over;
        if (node.empty() || !seen.has_quorum || seen.present.contains(node) ||
            seen.absent.contains(node))
            continue;
        one.problem.over = node + " was removed";
        one.problem.afterwards.clear();
    }
    const Story story(news, events, seen, shared);
    const bool is_over = news.begun.empty() && !story.has_open_downtime();
    const bool has_new_failure =
        std::ranges::any_of(news.begun, [](const Tracked& one) { return one.problem.is_failure; });
    const bool is_known =
        std::ranges::none_of(news.ended, [](const Tracked& one) { return one.told_begin.empty(); });
    Lines costs = story.costs();
    // The lack of a record proves nothing, so the message says only what holds now.
    if (costs.empty() && story.has_failure() && seen.has_quorum && !seen.labels.empty())
        costs.push_back(fmt::format("Guarded VMs that run now: {} of {}.", seen.owners.size(),
                                    seen.labels.size()));
    if (is_power_cut(news) && !seen.labels.empty())
        costs.insert(costs.begin(), "The VMs went down with their nodes.");
    const std::string subject =
        fmt::format("[{}] {}{}", seen.cluster, is_over ? "Resolved: " : "", story.subject());
    return {.cluster = seen.cluster,
            .sender = seen.node,
            .state = is_over ? "resolved" : "problem",
            .severity = has_new_failure       ? "error"
                        : is_over && is_known ? "notice"
                                              : "warning",
            .subject = wire::sanitize(subject, subject_bytes_max),
            .body = section("VMs", costs) + section("What failed", story.failures()) +
                    section("What Inquest did", story.actions()) +
                    section("What is left to do", story.remedies()) +
                    fmt::format("Sent by {}; `inquest health` and `inquest incident list` have "
                                "more. Times are {:%Z}.\n",
                                seen.node, local_time(news.time)),
            .time = news.time};
}

Message test_message(const std::string& cluster, const std::string& node, Wall now) {
    return {
        .cluster = cluster,
        .sender = node,
        .state = "test",
        .severity = "warning",
        .subject = fmt::format("[{}] Test message from {}", cluster, node),
        .body = fmt::format("Inquest on {} can reach you this way. You will get one message when "
                            "something fails in the cluster {}, and one when that is over.\n",
                            node, cluster),
        .time = now};
}

}  // namespace inquest::notify
