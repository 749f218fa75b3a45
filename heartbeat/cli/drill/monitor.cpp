#include "heartbeat/cli/drill/monitor.hpp"

#include "heartbeat/api/paths.hpp"
#include "heartbeat/api/status.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/waiting.hpp"
#include "heartbeat/cli/drill/console.hpp"

#include <algorithm>
#include <chrono>

namespace inquest::cli::drill {
namespace {

Instant steady_now() { return at(std::chrono::steady_clock::now().time_since_epoch()); }

bool is_same_path(const PathWiring& one, const PathWiring& other) {
    return one.name == other.name && one.kind == other.kind && one.fate == other.fate;
}

}  // namespace

Or<Sample> take_sample(const Command& command) {
    const auto wiring = ask<api::Paths>(command);
    if (!wiring) return tl::unexpected(wiring.error());
    const auto status = ask<api::Status>(command);
    if (!status) return tl::unexpected(status.error());
    return read_sample(*status, *wiring);
}

void stop_for(const Damage& unasked) {
    if (!unasked.empty()) throw DrillStopped{unasked.description() + ", which it did not ask for"};
}

ClusterMonitor::ClusterMonitor(const Command& command, const Sample& first, Duration path_limit)
    : command_(command),
      settling_(path_limit + std::max<Duration>(std::chrono::seconds(1), path_limit / 2)),
      latest_(first),
      log_(first) {}

void ClusterMonitor::refresh() {
    const Or<Sample> sample = take_sample(command_);
    if (!sample) throw DrillStopped{clean(sample.error().error.what)};
    if (sample->peers != latest_.peers ||
        !std::ranges::equal(sample->paths, latest_.paths, is_same_path))
        throw DrillStopped{"the cluster's members or paths have changed"};
    latest_ = *sample;
    log_.add(latest_, steady_now());
}

void ClusterMonitor::expect_no_damage() {
    refresh();
    stop_for(log_.damage(settling_));
}

void ClusterMonitor::await_steady(Duration length, const std::function<void()>& watch) {
    const Waiting waiting(command_.life.timeout);
    const Instant earliest = steady_now() + length;
    for (;;) {
        await_next_sample();
        const bool is_due = steady_now() >= earliest;
        watch();
        if (is_due && log_.unchanged_for() >= length) return;
        if (is_due && waiting.left() == Duration::zero())
            throw DrillStopped{"paths keep going up and down; see `inquest events`"};
    }
}

std::string ClusterMonitor::flaw() const {
    const Damage down = log_.damage();
    return down.empty() ? latest_.flaw() : down.description();
}

void ClusterMonitor::await_health(const std::function<void()>& watch) {
    const Waiting waiting(command_.life.timeout);
    Instant next_note = steady_now() + 2 * settling_;
    for (watch(); !flaw().empty(); watch()) {
        if (waiting.left() == Duration::zero())
            throw DrillStopped{"after " + command_.life.timeout + ", " + flaw()};
        if (steady_now() >= next_note) {
            say("Waiting, because " + flaw() + ".\n");
            next_note = steady_now() + std::chrono::seconds(30);
        }
        await_next_sample();
    }
    log_ = OutageLog(latest_);
}

void ClusterMonitor::await_lasting_health(Duration length, const std::function<void()>& watch) {
    const Waiting waiting(command_.life.timeout);
    await_health(watch);
    Instant due = steady_now() + length;
    while (steady_now() < due || !flaw().empty()) {
        if (!flaw().empty() && waiting.left() == Duration::zero())
            throw DrillStopped{"paths keep going up and down; see `inquest events`"};
        if (log_.has_outage(settling_)) {
            await_health(watch);
            due = steady_now() + length;
        }
        await_next_sample();
        watch();
    }
    log_ = OutageLog(latest_);
}

void ClusterMonitor::require_health() {
    await_health([this] { expect_no_damage(); });
}

}  // namespace inquest::cli::drill
