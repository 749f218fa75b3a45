#include "heartbeat/daemon/node/uplink_monitor.hpp"

#include "heartbeat/core/cluster/service_options.hpp"
#include "netmon/uplink.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

namespace inquest::daemon {
namespace {

/// Below the guard's second, so that none of its regular reports is skipped.
constexpr Duration uplink_interval_min = std::chrono::milliseconds(750);
/// Bounds the time for which probes hold up the event loop.
constexpr std::size_t probed_links_max = 64;
/// Of one member on one link between two updates. More frames are a flood.
constexpr std::size_t probes_per_update_max = 4;

PortListener::Place listening_place(const Links& links, PathId path, const netmon::Link& card) {
    PortListener::Place place{.port = card.index, .asks_on = links.link_of(path)->index};
    std::set<std::string> neighbours;
    for (const netmon::Way& way : links.ways()) {
        if (way.destination.path != path || way.by != place.asks_on) continue;
        place.own = way.destination.from;
        neighbours.insert(way.router.empty() ? way.destination.to : way.router);
    }
    place.neighbours.assign(neighbours.begin(), neighbours.end());
    return place;
}

/// Otherwise the guests' frames may leave by a sound leg while this node's requests do not.
bool has_one_way_out(const std::vector<const netmon::Link*>& cards) {
    return cards.size() == 1 &&
           (!cards.front()->bond || cards.front()->bond->mode == netmon::BondMode::active_backup);
}

}  // namespace

void UplinkMonitor::update(const wire::Preflight* preflight, Instant now) {
    if (now < due_) return;
    due_ = now + uplink_interval_min;
    std::vector<Observed> all;
    if (preflight != nullptr) all = follow_ports(*preflight);
    const Probed probed = choose_probed(all);
    probe(probed, now);
    report_unprobed(all.size(), probed);
    listen_on_lost_vlans(all, now);
    follow_paths(all, now);
    std::map<std::string, guests::Uplink> states;
    for (Observed& link : all) states[link.label] = std::move(link.uplink);
    uplinks_.update(states, now);
}

std::vector<UplinkMonitor::Observed> UplinkMonitor::follow_ports(const wire::Preflight& preflight) {
    using Kind = netmon::UplinkState::Kind;
    using State = guests::Uplink::State;
    std::map<std::string, std::set<std::uint16_t>> vlans;
    for (const wire::GuestLink& link : preflight.links) vlans[link.name].insert(link.vlan);
    std::vector<Observed> all;
    for (const auto& [name, tags] : vlans) {
        const netmon::UplinkState found = parts_.links.uplink_of(name);
        if (found.kind == Kind::good || found.kind == Kind::lost) had_ports_.insert(name);
        if (found.kind == Kind::opaque) had_ports_.erase(name);
        // A bridge that never had a port is meant for this host's guests alone.
        guests::Uplink uplink;
        if (found.kind == Kind::good)
            uplink.state = State::good;
        else if (had_ports_.contains(name))
            uplink = {.state = State::lost,
                      .why = found.why,
                      .is_closed = true,
                      .dead_ports = found.dead_ports};
        for (const std::uint16_t vlan : tags)
            all.push_back(
                {guests::link_label({{}, name, vlan}), vlan, uplink, found.ports, found.cards});
    }
    return all;
}

UplinkMonitor::Probed UplinkMonitor::choose_probed(std::vector<Observed>& all) {
    const AgreementRunner* runner = parts_.membership.runner();
    Probed probed;
    if (all.empty() || runner == nullptr ||
        !recovery_policy(runner->agreement().state()).probe_vlans)
        return probed;
    for (Observed& link : all) {
        if (probed.size() < probed_links_max) probed[wire::digest32(link.label)] = &link;
    }
    return probed;
}

void UplinkMonitor::report_unprobed(std::size_t links, const Probed& probed) {
    std::string why;
    if (!probed.empty() && links > probed_links_max)
        why = fmt::format("the guarded VMs use {} VLANs, and only {} are probed", links,
                          probed_links_max);
    for (const auto& [port, socket] : sockets_) {
        if (socket.error())
            why = fmt::format("the VLANs on {} are not probed: {}",
                              parts_.links.table().link(port)->name, socket.error().message());
    }
    if (why.empty()) return probing_.succeed();
    if (probing_.fail(why)) parts_.journal.log(Level::warning, why);
}

/// Keeps a socket on each working port. Returns the ports that may have missed a probe.
std::set<netmon::LinkIndex> UplinkMonitor::receive_probes(const Probed& probed, Instant now) {
    const wire::Keyring& keys = parts_.traffic.keys();
    const MemberId self = parts_.identity.self;
    std::map<netmon::LinkIndex, std::set<std::uint32_t>> links_on;
    for (const auto& [digest, link] : probed) {
        for (const netmon::Link* port : link->ports) links_on[port->index].insert(digest);
    }
    std::erase_if(sockets_, [&](const auto& one) { return !links_on.contains(one.first); });
    std::set<netmon::LinkIndex> unsure;
    for (const auto& [index, digests] : links_on) {
        const ClusterState& state = parts_.membership.runner()->agreement().state();
        const std::string& port = parts_.links.table().link(index)->name;
        ProbeSocket& socket = sockets_.try_emplace(index, port, keys.cluster(), self).first->second;
        socket.keep_open(now);
        const auto take = [&, &expected = digests](const wire::VlanProbe& one) {
            if (expected.contains(one.link) && one.member != self &&
                state.member(one.member) != nullptr)
                evidence_[one.link].receive(one, now);
        };
        // A trunk also brings the probes of links that stand on other interfaces.
        const std::size_t frames_max = probes_per_update_max * state.members.size() * probed.size();
        if (!socket.receive(frames_max, keys, take)) unsure.insert(index);
    }
    return unsure;
}

void UplinkMonitor::probe(const Probed& probed, Instant now) {
    std::erase_if(evidence_, [&](const auto& one) { return !probed.contains(one.first); });
    const std::set<netmon::LinkIndex> unsure = receive_probes(probed, now);
    if (probed.empty()) return;
    const Identity& own = parts_.identity;
    const placement::Hosts hosts = parts_.membership.runner()->agreement().vm_hosts();
    for (const auto& [digest, link] : probed) {
        guests::VlanEvidence& evidence = evidence_[digest];
        for (const netmon::Link* port : link->ports) {
            if (unsure.contains(port->index)) evidence.interrupt();
            sockets_.at(port->index)
                .send({own.self, own.incarnation, now, digest}, link->vlan, parts_.traffic.keys());
        }
        if (link->ports.empty())
            evidence.interrupt();
        else
            link->uplink = evidence.judge(link->label, hosts, own.self, now);
    }
}

/// A switch may filter only the probes, so the VLAN is closed only if no other frame arrives.
void UplinkMonitor::listen_on_lost_vlans(std::vector<Observed>& all, Instant now) {
    std::set<PortListener::Place> places;
    for (Observed& link : all) {
        if (link.uplink.state != guests::Uplink::State::lost) continue;
        link.uplink.is_closed = true;
        for (const netmon::Link* port : link.ports) {
            // By default a bridge gives untagged frames to VLAN 1.
            const PortListener::Place place{port->index,
                                            link.vlan == 1 ? paths::untagged : link.vlan};
            places.insert(place);
            SuspectVlan& suspect = suspect_vlans_.try_emplace(place, place).first->second;
            const PortListener::Heard heard = suspect.listener.take();
            if (heard.has_frames) suspect.open_until = now + guests::frame_counts_for;
            if (!heard.is_listening || now < suspect.open_until) link.uplink.is_closed = false;
        }
    }
    std::erase_if(suspect_vlans_, [&](const auto& one) { return !places.contains(one.first); });
}

/// Judges those of the `used` cards that bear a path which may be silent by this node's fault.
std::map<netmon::LinkIndex, guests::Uplink> UplinkMonitor::judge_silent_cards(
    const std::set<netmon::LinkIndex>& used, Instant now) {
    const Roster& roster = parts_.node.roster();
    std::map<netmon::LinkIndex, guests::Uplink> judged, unproven;
    std::set<PortListener::Place> places;
    for (std::size_t position = 0; position < roster.path_count() && !used.empty(); ++position) {
        const PathId path(static_cast<std::uint8_t>(position));
        const netmon::Link* link = parts_.links.link_of(path);
        if (link == nullptr || parts_.links.is_routed(path)) continue;
        const auto silence = guests::own_silence(position, parts_.node.matrix(), roster, now);
        if (silence == guests::OwnSilence::none) continue;
        const auto cards = parts_.links.uplink_of(link->name).cards;
        for (const netmon::Link* card : cards) {
            if (!used.contains(card->index) || judged.contains(card->index)) continue;
            if (silence == guests::OwnSilence::unclear) {
                unproven.emplace(card->index, guests::Uplink{.state = guests::Uplink::State::good,
                                                             .is_unproven = true});
                continue;
            }
            const PortListener::Place place = listening_place(parts_.links, path, *card);
            places.insert(place);
            SuspectCard& suspect = suspect_cards_.try_emplace(place, place).first->second;
            const PortListener::Heard heard = suspect.listener.take();
            guests::Uplink& uplink = judged[card->index];
            uplink = suspect.evidence.judge(
                {roster.path_name(position), card->name, card->bond.has_value()},
                {.is_listening = heard.is_listening,
                 .has_frames = heard.has_frames,
                 .has_asked = heard.has_asked && has_one_way_out(cards),
                 .has_answer = heard.has_answer,
                 .hears_peers = heard.has_request || silence == guests::OwnSilence::mute},
                now);
            if (uplink.state == guests::Uplink::State::lost)
                uplink.dead_ports = netmon::port_names(parts_.links.table(), *card);
        }
    }
    std::erase_if(suspect_cards_, [&](const auto& one) { return !places.contains(one.first); });
    judged.merge(unproven);
    return judged;
}

/// One sound card is enough. A doubt hides a loss by the probes only where a bond may be mended.
void UplinkMonitor::follow_paths(std::vector<Observed>& all, Instant now) {
    using State = guests::Uplink::State;
    std::set<netmon::LinkIndex> used;
    for (const Observed& link : all) {
        for (const netmon::Link* card : link.cards) used.insert(card->index);
    }
    const auto judged = judge_silent_cards(used, now);
    const auto state_of_card = [&](const netmon::Link* card) {
        const auto found = judged.find(card->index);
        return found == judged.end() ? State::good : found->second.state;
    };
    const auto is_mending = [&](const netmon::Link* card) {
        return judged.at(card->index).is_mending;
    };
    const auto is_unproven = [&](const netmon::Link* card) {
        return judged.contains(card->index) && judged.at(card->index).is_unproven;
    };
    for (Observed& link : all) {
        link.uplink.is_unproven = std::ranges::any_of(link.cards, is_unproven);
        if (link.cards.empty() || std::ranges::count(link.cards, State::good, state_of_card) > 0)
            continue;
        if (std::ranges::count(link.cards, State::unknown, state_of_card) == 0)
            link.uplink = judged.at(link.cards.front()->index);
        else if (std::ranges::any_of(link.cards, is_mending))
            link.uplink = {.is_mending = true};
        else if (link.uplink.state == State::good)
            link.uplink = {};
    }
}

}  // namespace inquest::daemon
