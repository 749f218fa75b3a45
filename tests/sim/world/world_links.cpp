// The daemons' full-size probes and their rule for the bond, and what depends on that bond. This is
// heartbeat/daemon/network/size_prober.cpp and bond_mender.cpp in the world.
#include "heartbeat/core/cluster/service_options.hpp"
#include "tests/sim/world/guard.hpp"
#include "tests/sim/world/other_traffic.hpp"
#include "tests/sim/world/world.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

namespace inquest::sim {
namespace {

std::vector<FullSizeWatch::Target> size_targets(const ClusterConfig& cluster, MemberId self) {
    std::vector<FullSizeWatch::Target> targets;
    const auto own = std::ranges::find(cluster.members, self, &MemberConfig::id);
    if (own == cluster.members.end()) return targets;
    for (const PathId path : own->paths) {
        const PathConfig& config = cluster.paths[path.value];
        if (config.kind == PathKind::disk || config.admin == Switched::off) continue;
        for (const MemberConfig& peer : cluster.members) {
            if (peer.id != self && std::ranges::count(peer.paths, path) > 0)
                targets.push_back({path, peer.id, host_mtu, config.kind == PathKind::l2});
        }
    }
    return targets;
}

}  // namespace

/// Only migrations and bonds depend on the probes, so a world without both sends none.
void World::probe_sizes(std::size_t from) {
    Host& host = hosts_[from];
    Host::LinkRules& rules = host.link_rules();
    if ((vms() == 0 && !setup_.bond) || now_ < rules.probes_due) return;
    rules.probes_due = now_ + FullSizeWatch::tick;
    const ClusterState& state = host.scribe().agreement().state();
    if (std::exchange(rules.targets_index, state.index) != state.index)
        rules.sizes.set_targets(size_targets(host.papers().cluster, host.self()));
    const auto loss = [&](PathId path, MemberId peer) { return host.node().loss_from(path, peer); };
    for (const auto& [member, probe] : rules.sizes.take_due(host.clock().since_boot(now_), loss)) {
        const bool is_multicast = setup_.cluster.paths[probe.path.value].kind == PathKind::l2;
        for (std::size_t to = 0; to < hosts_.size(); ++to) {
            if (to != from && (is_multicast || hosts_[to].self() == member))
                send_probe(from, to, probe);
        }
    }
}

/// A probe takes no time.
void World::send_probe(std::size_t from, std::size_t to, const SizeProbe& probe) {
    Host& peer = hosts_[to];
    if (!peer.awake(now_) || !in_touch(from, to)) return;
    if (probe.is_long && !network_.fits_full_size(from, to, probe.path)) return;
    for (const Network::Passage& copy :
         network_.carry(from, to, probe.path, probe_random_, Network::Traffic::beats)) {
        if (copy.bytes == Network::Passage::Bytes::sound)
            peer.link_rules().sizes.heard(probe, peer.clock().since_boot(now_));
    }
}

void World::mend_bond(std::size_t place) {
    if (!setup_.bond) return;
    const Bond& bond = *setup_.bond;
    Host& host = hosts_[place];
    Host::LinkRules& rules = host.link_rules();
    if (now_ < rules.bond_due) return;
    const Timing& timing = host.papers().cluster.timing;
    rules.bond_due = now_ + timing.beat_interval / 2;
    const Node& node = host.node();
    const ClusterState& state = host.scribe().agreement().state();
    const Instant local = host.clock().since_boot(now_);
    BondReading reading{
        .paths = {bond.ip},
        .active =
            network_.carrier(place, bond.ip) ? port_name(network_.port_of(place, bond.ip)) : "",
        .may_change = state.armed == Armed::yes && recovery_policy(state).mend_bonds};
    for (const PathId leg : bond.legs)
        reading.legs.push_back(
            {.name = port_name(leg), .paths = {leg}, .is_up = network_.carrier(place, leg)});
    const auto loss = std::bind_front(&Node::loss_from, &node);
    add_evidence(reading, {node.matrix(), node.roster(), rules.sizes, loss, local});
    const auto order = rules.bond.step(reading, timing, local);
    if (!order) return;
    const Transition told{.kind = Transition::Kind::leg,
                          .when = local,
                          .observer = host_name(*this, place),
                          .peer = host_name(*this, place),
                          .path = setup_.cluster.paths[bond.ip.value].name,
                          .to = "chosen",
                          .facts = "bond=bond0 leg=" + order->leg,
                          .reason = order->reason};
    for (Watcher* watcher : watchers_) watcher->told(*this, place, told);
    const PathId leg = *std::ranges::find(bond.legs, order->leg, port_name);
    put(Due::Kind::leg, now_ + std::chrono::milliseconds(1), place, 0, leg);
}

/// The storages `san` and `nas` answer a host that exchanges full-size frames with
/// a majority, and loss only slows them down. The guests need a way to any other host's port.
void World::follow_bond(std::size_t place) {
    Guard* guard = hosts_[place].guard();
    if (!setup_.bond || guard == nullptr) return;
    const PathId path = setup_.bond->ip;
    BondState is{.path = path,
                 .has_carrier = network_.carrier(place, path),
                 .receives = false,
                 .has_uplink = false};
    std::size_t servers = 1;
    for (std::size_t other = 0; other < hosts_.size(); ++other) {
        if (other == place || !passes_others(network_, other, place, path)) continue;
        is.receives = true;
        if (!passes_others(network_, place, other, path)) continue;
        is.has_uplink = true;
        if (network_.fits_full_size(place, other, path) &&
            network_.fits_full_size(other, place, path))
            ++servers;
    }
    is.has_storage = 2 * servers > hosts_.size();
    const BondState was = hosts_[place].exchange_bond(is);
    if (was.has_uplink != is.has_uplink) guard->hypervisor().set_uplink(is.has_uplink, now_);
    if (was.has_storage == is.has_storage) return;
    for (const char* storage : {san_storage, nas_storage})
        guard->hypervisor().storage().set_served(storage, is.has_storage, now_);
    arm_guard(place);
}

/// A full queue drops what comes.
void World::hold(const HeldBeat& beat) {
    constexpr std::size_t queue_length = 1000;
    if (held_beats_.size() >= queue_length) return;
    post_.send(beat.letter);
    held_beats_.push_back(beat);
}

void World::release_held_beats() {
    for (const HeldBeat& beat : std::exchange(held_beats_, {})) {
        send(beat.from, beat.to, beat.path, beat.letter);
        post_.done(beat.letter);
    }
}

}  // namespace inquest::sim
