#include "heartbeat/daemon/membership/bus_endpoint.hpp"

#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/bus/ping_timers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <string>
#include <unistd.h>
#include <utility>

namespace inquest::daemon {
namespace {

/// A knet link is up after its second ping, so all pings are quick for this long after the start.
constexpr Duration quick_pings_time = std::chrono::seconds(5);

/// The other members, each with the IP paths that it shares with this node.
std::vector<bus::Peer> peers_of(const config::HostConfig& config) {
    const std::vector<MemberConfig>& members = config.cluster.members;
    const auto self = std::find_if(members.begin(), members.end(),
                                   [&](const MemberConfig& one) { return one.id == config.self; });
    std::vector<bus::Peer> peers;
    for (const MemberConfig& member : members) {
        if (member.id == config.self) continue;
        bus::Peer peer{.id = member.id, .lanes = {}};
        if (self != members.end())
            peer.ping_interval = bus::ping_interval_between(*self, member, members.size());
        for (const PathId path : member.paths) {
            const config::Endpoint* own = config.endpoint(config.self, path);
            const config::Endpoint* other = config.endpoint(member.id, path);
            const PathConfig& settings = config.cluster.paths[path.value];
            const bool carries = is_ip(settings.kind) && settings.admin == Switched::on;
            if (own != nullptr && other != nullptr && carries)
                peer.lanes.push_back({path, own->address.text, other->address.text});
        }
        if (!peer.lanes.empty()) peers.push_back(std::move(peer));
    }
    return peers;
}

std::vector<bus::Peer> pinged_quickly(std::vector<bus::Peer> peers) {
    for (bus::Peer& peer : peers) peer.ping_interval = {};
    return peers;
}

std::unique_ptr<bus::KnetBus> start_bus(const config::HostConfig& config,
                                        const wire::Keyring& keyring) {
    auto bus = bus::KnetBus::start({.self = config.self, .timing = config.cluster.timing}, keyring,
                                   pinged_quickly(peers_of(config)));
    if (!bus) throw service::Failure(bus.error());
    return std::move(*bus);
}

}  // namespace

BusEndpoint::BusEndpoint(boost::asio::io_context& io, const config::HostConfig& config,
                         const wire::Keyring& keyring, Journal& journal, OnMessage on_message)
    : journal_(journal),
      on_message_(std::move(on_message)),
      bus_(start_bus(config, keyring)),
      bus_ready_(io, ::dup(bus_->fd())) {
    set_members(config);
}

void BusEndpoint::begin() {
    quick_pings_until_ = read_clocks().now + quick_pings_time;
    wait_for_bus();
}

void BusEndpoint::wait_for_bus() {
    bus_ready_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                          [this](boost::system::error_code error) {
                              if (error) return;
                              bus_->receive(*this);
                              wait_for_bus();
                          });
}

void BusEndpoint::reconfigure(const config::HostConfig& config, const wire::Keyring& keyring) {
    bus_->set_keys(keyring);
    set_members(config);
    apply_peers();
}

/// Former members stay in the list, behind the current ones.
void BusEndpoint::set_members(const config::HostConfig& config) {
    std::vector<bus::Peer> peers = peers_of(config);
    const auto is_known = [&](const bus::Peer& peer) {
        return std::any_of(peers.begin(), peers.end(),
                           [&](const bus::Peer& known) { return known.id == peer.id; });
    };
    std::vector<bus::Peer> gone;
    std::copy_if(peers_.begin(), peers_.end(), std::back_inserter(gone),
                 [&](const bus::Peer& peer) { return !is_known(peer); });
    std::vector<MemberId> members;
    for (const bus::Peer& peer : peers) members.push_back(peer.id);
    bus_peers_.update_from(std::move(members), read_clocks().now);
    peers.insert(peers.end(), gone.begin(), gone.end());
    peers_ = std::move(peers);
}

void BusEndpoint::apply_peers() {
    std::erase_if(peers_, [&](const bus::Peer& peer) { return !bus_peers_.has(peer.id); });
    bus_->set_peers(quick_pings_until_ ? pinged_quickly(peers_) : peers_);
}

void BusEndpoint::add_unknown_peer(MemberId stranger, const bus::Lane& lane,
                                   const agreement::Agreement& agreement) {
    if (!bus_peers_.meet(stranger, agreement, read_clocks().now)) return;
    auto peer = std::find_if(peers_.begin(), peers_.end(),
                             [&](const bus::Peer& known) { return known.id == stranger; });
    if (peer == peers_.end()) {
        journal_.log(Level::notice,
                     fmt::format("member {} is unknown here and no leader is reachable: its "
                                 "heartbeats carry the cluster key, so the bus contacts it at {}",
                                 stranger.value, lane.remote));
        peer = peers_.insert(peers_.end(), bus::Peer{.id = stranger, .lanes = {}});
    }
    const bool is_known =
        std::any_of(peer->lanes.begin(), peer->lanes.end(),
                    [&](const bus::Lane& known) { return known.path == lane.path; });
    if (is_known) return;
    peer->lanes.push_back(lane);
    apply_peers();
}

void BusEndpoint::tick(const ledger::Ledger& ledger) {
    const bus::Counters counted = counters();
    std::uint64_t refusals = counted.unauthentic;
    for (const std::uint64_t count : counted.refused) refusals += count;
    if (std::exchange(refusals_, refusals) != refusals) refused_at_ = read_clocks().now;
    const Instant now = read_clocks().now;
    const bool slows_pings = quick_pings_until_ && now >= *quick_pings_until_;
    if (slows_pings) quick_pings_until_.reset();
    if (bus_peers_.expire(ledger, now) || slows_pings) apply_peers();
}

void BusEndpoint::said(const bus::LogLine& line) {
    if (line.severity == bus::Severity::info || line.severity == bus::Severity::debug) return;
    // The bus's own complaints have this prefix. Unlike knet's lines they never flood.
    if (line.text.starts_with("bus: "))
        return journal_.log(line.severity == bus::Severity::error ? Level::error : Level::warning,
                            line.text);
    if (const auto text = bus_log_.pass(line.text, read_clocks().now))
        journal_.log(Level::warning, "bus: " + *text);
}

}  // namespace inquest::daemon
