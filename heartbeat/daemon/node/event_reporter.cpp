#include "heartbeat/daemon/node/event_reporter.hpp"

#include "heartbeat/core/settings/event_facts.hpp"
#include "heartbeat/core/settings/text_format.hpp"
#include "heartbeat/daemon/events/alert.hpp"
#include "heartbeat/daemon/events/logged_event.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/daemon/network/health_sample.hpp"

#include <fmt/format.h>

#include <chrono>
#include <cstdint>
#include <string_view>
#include <utility>

namespace inquest::daemon {
namespace {

/// The first sample of the paths' health waits for the first survey of the links.
constexpr Duration first_survey_time = std::chrono::seconds(1);

Level level_of(const Transition& transition) {
    if (transition.kind == Transition::Kind::would_have_failed_over ||
        transition.kind == Transition::Kind::calls_for_condemnation)
        return Level::warning;
    if (transition.kind == Transition::Kind::fencing)
        return transition.to == "unfenceable" || transition.to == "cut-off" ? Level::error
               : transition.to == "later-level"                             ? Level::warning
                                                                            : Level::notice;
    if (transition.kind == Transition::Kind::space && transition.to != "enough")
        return Level::error;
    if (transition.kind == Transition::Kind::vm && transition.to == "down") return Level::error;
    if (transition.kind == Transition::Kind::leg)
        return transition.to == "good" || transition.to == "in-use" ? Level::notice
                                                                    : Level::warning;
    if (transition.kind == Transition::Kind::watchdog &&
        (transition.to == "starved" || transition.to == "no-holder"))
        return Level::error;
    if (transition.to == "lost" || transition.to == "hung" || transition.to == "partitioned" ||
        transition.to == "isolated" || transition.to == "held" || transition.to == "refused") {
        return Level::warning;
    }
    return transition.kind == Transition::Kind::path ? Level::info : Level::notice;
}

/// Lets an incident name the switch, even after the configuration has changed.
void add_failure_domain(Transition& event, const ClusterConfig& cluster) {
    if (event.kind != Transition::Kind::path) return;
    for (const PathConfig& path : cluster.paths) {
        if (path.name == event.path && !path.fate.empty())
            event.facts += (event.facts.empty() ? "fate=" : " fate=") + path.fate;
    }
}

}  // namespace

EventReporter::EventReporter(const Parts& parts)
    : config_(parts.config),
      core_(parts.core),
      journal_(parts.journal),
      control_(parts.control),
      membership_(parts.membership),
      event_log_(parts.event_log),
      traffic_(parts.traffic),
      links_(parts.links),
      history_(config_.cluster, core_.name()),
      sample_due_(read_clocks().now + first_survey_time) {}

void EventReporter::report(const Transition& transition, const Clocks& clocks) {
    const auto flaps = history_.heed(transition, clocks);
    ++count_;
    if (transition.kind == Transition::Kind::verdict || transition.kind == Transition::Kind::agreed)
        recent_.push_back(transition);
    journal_.log(level_of(transition), transition);
    LoggedEvent event{transition, wall_of(transition.when, clocks)};
    add_failure_domain(event.transition, config_.cluster);
    if (control_.has_followers()) control_.report(event_message(event));
    if (!config_.notify.empty() && is_alert(transition) && !history_.holds_back(transition))
        membership_.notify(config_.notify,
                           alert_environment(transition, wall_time(transition.when, clocks)));
    event_log_.note(std::move(event));
    if (flaps) report(*flaps, clocks);
    if (transition.kind == Transition::Kind::final_log) return;
    traffic_.record_log_line(
        fmt::format("{} {}", wall_time(transition.when, clocks), log_line(transition)));
    const auto peer = core_.node().roster().index_of(transition.peer);
    if (transition.kind == Transition::Kind::verdict && transition.to == "hung" && peer)
        traffic_.request_final_log(core_.node().roster().id(*peer));
}

void EventReporter::report_local_side(std::size_t path, bool good, const std::string& reason) {
    journal_.log(
        good ? Level::notice : Level::warning,
        fmt::format("path={} local-half={}{}", config_.cluster.paths[path].name,
                    good ? "good" : "broken", good ? "" : fmt::format(" reason=\"{}\"", reason)));
    const Clocks clocks = read_clocks();
    const PathId id(static_cast<std::uint8_t>(path));
    if (const auto flaps = history_.own_half(id, good ? Way::up : Way::down, clocks))
        report(*flaps, clocks);
}

void EventReporter::report_hung_peer_events(const Clocks& clocks) {
    for (const auto& [member, lines] : traffic_.take_final_log()) {
        const auto peer = core_.node().roster().index_of(member);
        if (!peer) continue;
        final_log_[core_.node().roster().name(*peer)] = {clocks.now, lines};
        for (const std::string& line : lines)
            report({.kind = Transition::Kind::final_log,
                    .when = clocks.now,
                    .observer = core_.name(),
                    .peer = core_.node().roster().name(*peer),
                    .reason = line},
                   clocks);
    }
}

void EventReporter::tick(const Clocks& clocks) {
    for (const Transition& calm : history_.tick(clocks)) report(calm, clocks);
    if (clocks.now < sample_due_) return;
    sample_due_ = clocks.now + PathHealth::interval;
    const HealthSample sample = health_sample(config_, traffic_, links_);
    for (const PathHealth::Change& change : path_health_.update(sample, clocks.now))
        report_path_health(change, clocks);
}

void EventReporter::report_path_health(const PathHealth::Change& change, const Clocks& clocks) {
    constexpr std::string_view name = "path-health";
    const PathWarning& warning = change.warning;
    const Transition fields{.kind = Transition::Kind::path,
                            .when = clocks.now,
                            .observer = core_.name(),
                            .peer = core_.name(),
                            .path = join(warning.paths, ","),
                            .from = change.raised ? "none" : "warning",
                            .to = change.raised ? "warning" : "none",
                            .facts = fmt::format("cause={}", word(warning.cause)),
                            .reason = change.reason};
    const std::string line = fmt::format("path={} {}={}->{} {} reason=\"{}\"", fields.path, name,
                                         fields.from, fields.to, fields.facts, fields.reason);
    report_named(name, fields, change.raised ? Level::warning : Level::notice, line, clocks);
}

void EventReporter::report_panic(MemberId member, const std::string& reason, const Clocks& clocks) {
    const Transition fields{.kind = Transition::Kind::member,
                            .when = clocks.now,
                            .observer = core_.name(),
                            .peer = config_.member(member).name,
                            .to = "announced",
                            .reason = reason.empty() ? "kernel panic" : "kernel panic: " + reason};
    const std::string line =
        fmt::format("peer={} panic={} reason=\"{}\"", fields.peer, fields.to, fields.reason);
    report_named("panic", fields, Level::warning, line, clocks);
}

/// heartbeat/incidents/downtime.cpp reads these facts.
void EventReporter::report_downtime(const guests::DowntimeMeter::Change& change,
                                    const Clocks& clocks) {
    const bool begins = change.state == "down";
    const std::string length = (change.is_exact ? "" : "up to ") + format_duration(change.length);
    std::string what = "was down for " + length;
    if (begins) what = "has not been seen running for " + length;
    if (!begins && change.length == Duration::zero()) what = "has kept running";
    const Transition fields{
        .kind = Transition::Kind::vm,
        .when = clocks.now,
        .observer = core_.name(),
        .peer = change.node,
        .from = begins ? "running" : "down",
        .to = std::string(change.state),
        .facts = fmt::format(
            "cause={} down_ms={} exact={} on={} {}", change.cause,
            change.length / std::chrono::milliseconds(1), change.is_exact ? "yes" : "no",
            change.new_node.empty() ? "-" : change.new_node, fact_text("vm", change.vm)),
        .reason = change.vm + " " + what};
    record_named("downtime", fields, Level::notice,
                 fmt::format("downtime={}->{} {}", fields.from, fields.to, fields.facts), clocks);
}

void EventReporter::record_named(std::string_view name, const Transition& fields, Level level,
                                 const std::string& line, const Clocks& clocks) {
    journal_.log(level, line);
    LoggedEvent event{fields, wall_of(clocks.now, clocks), name};
    if (control_.has_followers()) control_.report(event_message(event));
    event_log_.note(std::move(event));
}

void EventReporter::report_named(std::string_view name, const Transition& fields, Level level,
                                 const std::string& line, const Clocks& clocks) {
    record_named(name, fields, level, line, clocks);
    if (!config_.notify.empty())
        membership_.notify(config_.notify,
                           alert_environment(fields, wall_time(clocks.now, clocks), name, line));
}

}  // namespace inquest::daemon
