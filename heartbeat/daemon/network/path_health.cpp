#include "heartbeat/daemon/network/path_health.hpp"

#include "heartbeat/core/settings/text_format.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <utility>

namespace inquest::daemon {
namespace {

constexpr std::size_t bad_samples_min = 3;

constexpr std::size_t loss_samples = std::chrono::minutes(2) / PathHealth::interval;
constexpr double loss_to_raise = 0.02;
constexpr double loss_to_clear = 0.005;
/// A few failovers of a bond can lose 2 % too, but in fewer gaps.
constexpr std::uint64_t gaps_min = 8;

constexpr std::chrono::minutes error_window{5};
constexpr std::size_t error_samples = error_window / PathHealth::interval;
constexpr std::uint64_t errors_min = 10;

constexpr std::size_t named_peers_max = 4;

std::uint64_t total_of(const std::deque<std::uint64_t>& counts) {
    return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
}

std::string speed_text(std::uint64_t megabits) {
    return megabits < 1000 ? fmt::format("{} Mb/s", megabits)
                           : fmt::format("{:g} Gb/s", static_cast<double>(megabits) / 1000);
}

std::string peers_text(const std::vector<std::string>& names) {
    return names.size() > named_peers_max ? fmt::format("{} nodes", names.size()) : listing(names);
}

const PathWarning* same_warning(const std::vector<PathWarning>& all, const PathWarning& one) {
    const auto found = std::find_if(all.begin(), all.end(), [&](const PathWarning& each) {
        return each.cause == one.cause && each.subject == one.subject;
    });
    return found == all.end() ? nullptr : &*found;
}

}  // namespace

std::string_view word(PathWarning::Cause cause) {
    switch (cause) {
        case PathWarning::Cause::loss: return "loss";
        case PathWarning::Cause::errors: return "errors";
        case PathWarning::Cause::speed: return "speed";
        case PathWarning::Cause::mtu: return "mtu";
    }
    return "?";
}

std::vector<PathHealth::Change> PathHealth::update(const HealthSample& sample, Instant now) {
    update_ports(sample, update_paths(sample));
    const std::vector<PathWarning> before = std::exchange(warnings_, current_warnings());
    std::vector<Change> changes;
    for (const PathWarning& warning : before) {
        if (same_warning(warnings_, warning) == nullptr)
            changes.push_back({.warning = warning, .raised = false, .reason = why_ended(warning)});
    }
    for (PathWarning& warning : warnings_) {
        const PathWarning* const known = same_warning(before, warning);
        warning.since = known == nullptr ? now : known->since;
        if (known == nullptr)
            changes.push_back({.warning = warning, .raised = true, .reason = warning.what});
    }
    return changes;
}

std::map<std::string, PathHealth::PortUse> PathHealth::update_paths(const HealthSample& sample) {
    std::map<std::string, PortUse> uses;
    auto before = std::exchange(paths_, {});
    for (const auto& [path, peers] : sample.paths) {
        bool is_mesh_peer_silent = false;
        for (const HealthSample::Peer& peer : peers) {
            PeerTrends& trends = paths_[path];
            trends.insert(before[path].extract(peer.name));
            PeerTrend& trend = trends[peer.name];
            trend.add(peer.totals);
            trend.full_size = peer.full_size;
            trend.full_bytes = peer.full_bytes;
            trend.narrow_samples = peer.full_size == FullSize::lost ? trend.narrow_samples + 1 : 0;
            if (peer.is_in_mesh && !trend.is_heard()) is_mesh_peer_silent = true;
            for (const std::string& port : peer.ports) {
                PortUse& use = uses[port];
                if (use.paths.empty() || use.paths.back() != path) use.paths.push_back(path);
                use.is_peer_heard = use.is_peer_heard || trend.is_heard();
            }
        }
        if (!is_mesh_peer_silent) continue;
        for (const HealthSample::Peer& peer : peers) {
            for (const std::string& port : peer.ports) uses[port].is_mesh_peer_silent = true;
        }
    }
    return uses;
}

std::uint64_t PathHealth::speed_of(const std::string& path) const {
    std::uint64_t slowest = 0;
    for (const auto& [name, port] : ports_) {
        if (port.last.up && port.speed > 0 && std::ranges::count(port.use.paths, path) > 0)
            slowest = slowest == 0 ? port.speed : std::min(slowest, port.speed);
    }
    return slowest;
}

/// A port keeps its record while no route uses it: it may return from an outage at a lower speed.
void PathHealth::update_ports(const HealthSample& sample,
                              const std::map<std::string, PortUse>& uses) {
    auto before = std::exchange(ports_, {});
    for (const netmon::PortReading& reading : sample.ports) {
        const auto use = uses.find(reading.name);
        if (use == uses.end() && !before.contains(reading.name)) continue;
        ports_.insert(before.extract(reading.name));
        PortTrend& trend = ports_[reading.name];
        trend.use = use == uses.end() ? PortUse{} : use->second;
        trend.add_errors(reading);
        trend.add_speed(reading);
        trend.last = reading;
    }
}

void PathHealth::PeerTrend::add(const BeatCounts& new_totals) {
    // The totals fall when a new member takes the name of a removed one.
    if (window.empty() || new_totals.received < totals.received || new_totals.lost < totals.lost)
        totals = new_totals;
    window.push_back({new_totals.received - totals.received, new_totals.lost - totals.lost,
                      new_totals.gaps - totals.gaps});
    totals = new_totals;
    if (window.size() > loss_samples) window.pop_front();
    BeatCounts sum;
    std::size_t bad_samples = 0;
    for (const BeatCounts& one : window) {
        sum = {sum.received + one.received, sum.lost + one.lost, sum.gaps + one.gaps};
        if (one.gaps > 0) ++bad_samples;
    }
    loss = static_cast<double>(sum.lost) /
           static_cast<double>(std::max<std::uint64_t>(sum.lost + sum.received, 1));
    const bool is_steady = bad_samples >= bad_samples_min && sum.gaps >= gaps_min;
    // Only new loss raises it: during an outage the ratio rises as good samples leave the window.
    is_lossy = is_lossy ? loss >= loss_to_clear
                        : is_steady && loss >= loss_to_raise && window.back().gaps > 0;
}

void PathHealth::PortTrend::add_errors(const netmon::PortReading& reading) {
    const bool counts = use.is_peer_heard && last.up && reading.up && last.errors &&
                        reading.errors && *reading.errors >= *last.errors;
    errors.push_back(counts ? *reading.errors - *last.errors : 0);
    if (errors.size() > error_samples) errors.pop_front();
    const auto bad_samples = static_cast<std::size_t>(
        std::count_if(errors.begin(), errors.end(), [](std::uint64_t one) { return one > 0; }));
    has_errors = has_errors ? bad_samples > 0
                            : bad_samples >= bad_samples_min && total_of(errors) >= errors_min;
    if (reading.is_counter_full) has_errors = true;
}

void PathHealth::PortTrend::add_speed(const netmon::PortReading& reading) {
    if (!reading.up) slow_samples = 0;
    const std::uint64_t negotiated = reading.megabits_per_second.value_or(0);
    if (!reading.up || negotiated == 0) return;
    speed = negotiated;
    speed_max = std::max(speed_max, speed);
    // A directly cabled peer that is switched off keeps a slow link for Wake-on-LAN.
    if (speed == speed_max)
        slow_samples = 0;
    else if (use.is_peer_heard && !use.is_mesh_peer_silent)
        ++slow_samples;
}

std::vector<PathWarning> PathHealth::current_warnings() const {
    std::vector<PathWarning> all;
    for (const auto& [path, peers] : paths_) {
        if (auto warning = loss_warning(path, peers)) all.push_back(std::move(*warning));
        if (auto warning = mtu_warning(path, peers)) all.push_back(std::move(*warning));
    }
    for (const auto& [name, port] : ports_) {
        if (port.use.paths.empty()) continue;
        if (port.has_errors) all.push_back(error_warning(port));
        if (port.slow_samples >= bad_samples_min) all.push_back(speed_warning(port));
    }
    return all;
}

std::optional<PathWarning> PathHealth::loss_warning(const std::string& path,
                                                    const PeerTrends& peers) {
    PathWarning warning{.cause = PathWarning::Cause::loss, .subject = path, .paths = {path}};
    double worst = 0;
    bool has_clean_peer = false;
    for (const auto& [name, trend] : peers) {
        has_clean_peer = has_clean_peer || (trend.is_heard() && trend.loss < loss_to_clear);
        if (!trend.is_lossy) continue;
        warning.peers.push_back(name);
        worst = std::max(worst, trend.loss);
    }
    if (warning.peers.empty()) return std::nullopt;
    const bool is_one = warning.peers.size() == 1;
    const std::string senders = peers_text(warning.peers);
    warning.what = fmt::format("{} loses {}{:.1f} % of the heartbeats from {}", path,
                               is_one ? "" : "up to ", worst * 100, senders);
    warning.remedy = has_clean_peer ? "check the cable and switch port of " + senders
                     : is_one       ? "check the cables and switch ports at both ends"
                                    : "check this node's cable and switch port, then the switch";
    return warning;
}

/// By the second sample the probes of all peers have a result, and a bond has changed its leg.
std::optional<PathWarning> PathHealth::mtu_warning(const std::string& path,
                                                   const PeerTrends& peers) {
    PathWarning warning{.cause = PathWarning::Cause::mtu, .subject = path, .paths = {path}};
    std::size_t bytes = 0;
    for (const auto& [name, trend] : peers) {
        if (trend.narrow_samples > 0) warning.peers.push_back(name);
        if (trend.narrow_samples > 1) bytes = std::max(bytes, trend.full_bytes);
    }
    if (bytes == 0) return std::nullopt;
    warning.what = fmt::format("{} drops packets of the full MTU ({} bytes) to or from {}", path,
                               bytes, peers_text(warning.peers));
    warning.remedy = "raise the MTU of the switch ports between them, or lower that of the nodes";
    return warning;
}

PathWarning PathHealth::error_warning(const PortTrend& port) {
    if (port.last.is_counter_full)
        return {.cause = PathWarning::Cause::errors,
                .subject = port.last.name,
                .paths = port.use.paths,
                .what = port.last.name + " has a full error counter, which hides new errors",
                .remedy = "check its cable, then reset the counters with `perfquery -R`"};
    const bool is_ethernet = port.last.layer == netmon::PortReading::Layer::ethernet;
    const std::uint64_t total = total_of(port.errors);
    return {.cause = PathWarning::Cause::errors,
            .subject = port.last.name,
            .paths = port.use.paths,
            .what = fmt::format("{} counted {} {} error{} in the last {} minutes", port.last.name,
                                total, is_ethernet ? "CRC" : "symbol or receive",
                                total == 1 ? "" : "s", error_window.count()),
            .remedy = "reseat or replace its cable or transceiver, then try another switch port"};
}

PathWarning PathHealth::speed_warning(const PortTrend& port) {
    return {
        .cause = PathWarning::Cause::speed,
        .subject = port.last.name,
        .paths = port.use.paths,
        .what = fmt::format("{} runs at {}, down from {}", port.last.name, speed_text(port.speed),
                            speed_text(port.speed_max)),
        .remedy = "check its cable and switch port; if the speed is intended, restart inquestd"};
}

std::string PathHealth::why_loss_ended(const PathWarning& warning) const {
    const auto path = paths_.find(warning.subject);
    if (path == paths_.end()) return warning.subject + " is no longer in use";
    std::vector<std::string> silent = warning.peers;
    std::erase_if(silent, [&](const std::string& name) {
        const auto peer = path->second.find(name);
        return peer != path->second.end() && peer->second.is_heard();
    });
    if (silent.empty())
        return fmt::format("the loss on {} is below {:g} % again", warning.subject,
                           loss_to_clear * 100);
    return fmt::format("{} now carries no heartbeats from {}", warning.subject, peers_text(silent));
}

std::string PathHealth::why_mtu_ended(const PathWarning& warning) const {
    const auto path = paths_.find(warning.subject);
    if (path == paths_.end()) return warning.subject + " is no longer in use";
    const bool passes = std::ranges::all_of(warning.peers, [&](const std::string& name) {
        const auto peer = path->second.find(name);
        return peer != path->second.end() && peer->second.full_size == FullSize::passes;
    });
    if (passes) return warning.subject + " carries packets of the full MTU again";
    return fmt::format("the MTU of {} to {} cannot be tested now", warning.subject,
                       peers_text(warning.peers));
}

std::string PathHealth::why_ended(const PathWarning& warning) const {
    if (warning.cause == PathWarning::Cause::mtu) return why_mtu_ended(warning);
    if (warning.cause == PathWarning::Cause::loss) return why_loss_ended(warning);
    const auto found = ports_.find(warning.subject);
    if (found == ports_.end()) return warning.subject + " is gone";
    const PortTrend& port = found->second;
    if (!port.last.up) return warning.subject + " is down";
    if (!port.use.is_peer_heard) return warning.subject + " now carries no heartbeats";
    if (warning.cause == PathWarning::Cause::speed)
        return fmt::format("{} runs at {} again", warning.subject, speed_text(port.speed));
    return fmt::format("{} counted no errors in the last {} minutes", warning.subject,
                       error_window.count());
}

}  // namespace inquest::daemon
