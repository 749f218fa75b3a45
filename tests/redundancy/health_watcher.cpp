#include "tests/redundancy/health_watcher.hpp"

#include "heartbeat/base/wall/wall.hpp"
#include "heartbeat/core/detector/fault_side.hpp"
#include "heartbeat/daemon/control/history_replies.hpp"
#include "heartbeat/daemon/control/matrix_replies.hpp"
#include "heartbeat/daemon/network/leg_transition.hpp"
#include "heartbeat/health/assess.hpp"
#include "tests/sim/world/world.hpp"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

namespace inquest::sim {
namespace {

constexpr Duration assess_interval = std::chrono::seconds(2);

PathId path_at(std::size_t index) { return PathId(static_cast<std::uint8_t>(index)); }

/// All hosts have the same time of day.
Clocks clocks_on(const World& world, std::size_t host) {
    constexpr std::chrono::seconds start{1'800'000'000};
    Clocks clocks{};
    clocks.now = world.host(host).clock().since_boot(world.now());
    clocks.realtime = start + (world.now() - dawn);
    return clocks;
}

api::Status status_on(const World& world, std::size_t host) {
    const Clocks clocks = clocks_on(world, host);
    const NodeReport report = world.host(host).node().report(clocks.now);
    api::Status status;
    status.time = wall_text(Wall(std::chrono::floor<std::chrono::seconds>(clocks.realtime)));
    status.level = supported_level;
    status.node = report.name;
    status.quorate = report.quorate;
    status.isolated = report.isolated;
    status.votes_together = report.partition_votes;
    status.voters = report.voters;
    status.armed = true;
    status.ledger = true;
    status.lease_remaining = report.lease.remaining;
    if (const auto leader = world.coordinator()) status.coordinator = host_name(world, *leader);
    status.matrix = daemon::matrix_of_status(report, world.cluster());
    for (const PeerReport& peer : report.peers) {
        status.peers.push_back({.name = peer.name,
                                .standing = api::Standing::joined,
                                .votes = peer.votes,
                                .verdict = peer.verdict});
        for (const PathReport& path : peer.paths)
            status.peers.back().paths.push_back({.name = world.cluster().paths[path.path].name,
                                                 .state = path.status.state,
                                                 .age = path.age,
                                                 .loss = path.loss});
    }
    return status;
}

api::Paths paths_on(const World& world, std::size_t host) {
    const Network& network = world.network();
    const Node& node = world.host(host).node();
    api::Paths paths{.node = host_name(world, host)};
    for (const PathConfig& config : world.cluster().paths) {
        const PathId path = path_at(paths.paths.size());
        api::LocalEnd local{.address = paths.node,
                            .interface = port_name(path),
                            .good = network.carrier(host, path)};
        if (network.bond() && network.bond()->ip == path) {
            local.bond = api::Bond{.name = "bond0"};
            for (const PathId leg : network.bond()->legs) {
                const bool is_silent = fails_with_all_peers(leg.value, node.matrix(), node.roster(),
                                                            clocks_on(world, host).now);
                local.bond->legs.push_back({port_name(leg), network.port_of(host, path) == leg,
                                            network.carrier(host, leg) && !is_silent});
            }
        }
        paths.paths.push_back({.name = config.name,
                               .kind = config.kind,
                               .fate = config.fate,
                               .local = local,
                               .peers = {api::PathPeer{}}});
    }
    return paths;
}

}  // namespace

struct HealthWatcher::Observer {
    daemon::PathHistory history;
    daemon::BeatLoss loss{};
    daemon::PathHealth warnings{};
    std::map<PathId, bool> is_unplugged{};
    health::Assessment last{};

    void follow_carriers(const World& world, std::size_t host) {
        using To = netmon::LegChange::To;
        const Clocks clocks = clocks_on(world, host);
        const auto& bond = world.network().bond();
        for (std::size_t i = 0; i < world.cluster().paths.size(); ++i) {
            const PathId path = path_at(i);
            const bool is_down = !world.network().carrier(host, path);
            if (std::exchange(is_unplugged[path], is_down) == is_down) continue;
            history.own_half(path, is_down ? daemon::Way::down : daemon::Way::up, clocks);
            if (!bond || std::ranges::count(bond->legs, path) == 0) continue;
            const netmon::LegChange change{
                is_down ? To::broken : To::good, "bond0", port_name(path), "", {bond->ip}};
            history.heed(
                daemon::transition_of(change, world.cluster(), host_name(world, host), clocks.now),
                clocks);
        }
        history.tick(clocks);
    }

    void take_sample(const World& world, std::size_t host) {
        const FullSizeWatch& sizes = world.host(host).link_rules().sizes;
        daemon::HealthSample sample;
        for (std::size_t i = 0; i < world.cluster().paths.size(); ++i) {
            const PathId path = path_at(i);
            for (std::size_t peer = 0; peer < world.size(); ++peer) {
                if (peer == host) continue;
                const MemberId id = world.host(peer).self();
                sample.paths[world.cluster().paths[i].name].push_back(
                    {.name = host_name(world, peer),
                     .totals = loss.counts(path, id),
                     .ports = {},
                     .full_size = sizes.state(path, id),
                     .full_bytes = sizes.bytes(path, id)});
            }
        }
        warnings.update(sample, clocks_on(world, host).now);
    }
};

HealthWatcher::HealthWatcher() = default;
HealthWatcher::~HealthWatcher() = default;

const api::Health& HealthWatcher::health(std::size_t host) const {
    return observers_.at(host)->last.list;
}

HealthWatcher::Observer& HealthWatcher::observer(const World& world, std::size_t host) {
    auto& one = observers_[host];
    if (!one) one = std::make_unique<Observer>(Observer{{world.cluster(), host_name(world, host)}});
    return *one;
}

void HealthWatcher::sampled(const World& world) {
    elapsed_ += sample_interval;
    for (std::size_t host = 0; host < world.size(); ++host) {
        Observer& one = observer(world, host);
        if (!world.host(host).is_member()) continue;
        one.follow_carriers(world, host);
        if (elapsed_ % daemon::PathHealth::interval == Duration::zero())
            one.take_sample(world, host);
        if (elapsed_ % assess_interval == Duration::zero()) assess(world, host);
    }
}

void HealthWatcher::heard(const World& world, std::size_t host, const BeatHeard& event, Moment) {
    observer(world, host).loss.count(event.beat);
}

void HealthWatcher::told(const World& world, std::size_t host, const Transition& transition) {
    observer(world, host).history.heed(transition, clocks_on(world, host));
}

void HealthWatcher::assess(const World& world, std::size_t host) {
    Observer& own = observer(world, host);
    api::Status status = status_on(world, host);
    status.path_warnings = daemon::path_warnings(own.warnings, clocks_on(world, host));
    status.flapping = daemon::flapping(own.history, clocks_on(world, host));
    api::Findings findings{.onsets = own.last.report.onsets};
    for (const auto& [place, other] : observers_) {
        if (place != host) findings.peers.push_back(other->last.report);
    }
    own.last = health::assess({status, {}, paths_on(world, host), findings});
}

}  // namespace inquest::sim
