#include "heartbeat/daemon/network/size_prober.hpp"

#include "heartbeat/wire/beats/size_probe.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::daemon {
namespace {

/// A lowered MTU must be known before the probes that no longer fit add up to a loss.
constexpr Duration size_targets_interval = std::chrono::seconds(2);

// NOLINTNEXTLINE(cppcoreguidelines-virtual-class-destructor): the class is final
class SizeProbeSink final : public Port::Sink {
 public:
    SizeProbeSink(Traffic& traffic, Port& port, PathId path, Instant now)
        : traffic_(traffic), port_(port), path_(path), now_(now) {}

    void datagram(Port::Datagram bytes, const paths::Endpoint& from, Instant arrived) override {
        if (!traffic_.take_size_probe(bytes, path_, arrived))
            traffic_.answer_key_request(bytes, port_, path_, from, now_);
    }
    void event(const Event&) override {}
    void poison_pill(const wire::PoisonPill&) override {}

 private:
    Traffic& traffic_;
    Port& port_;
    PathId path_;
    Instant now_;
};

}  // namespace

void SizeProber::tick(const Clocks& clocks, const Node& node) {
    const Instant now = clocks.now;
    if (now < due_) return;
    due_ = std::max(due_ + FullSizeWatch::tick, now + FullSizeWatch::tick / 2);
    if (now >= targets_due_) {
        targets_due_ = now + size_targets_interval;
        follow_ip_sides(now);
        choose_targets();
    }
    for (const auto& [path, side] : ip_sides_) {
        SizeProbeSink sink(traffic_, *side.port, path, now);
        side.port->drain(clocks, sink);
    }
    const auto loss = [&](PathId path, MemberId peer) { return node.loss_from(path, peer); };
    for (const FullSizeWatch::Send& send : traffic_.full_size().take_due(now, loss)) {
        const PathId path = send.probe.path;
        const auto side = ip_sides_.find(path);
        Port& port = side == ip_sides_.end() ? traffic_.port(path.value) : *side->second.port;
        port.relay(wire::encode_size_probe(send.probe, header_bytes(path), traffic_.keys()),
                   send.to, now);
    }
}

/// A peer behind a router is left out: a router may have a smaller MTU, and tells the sender so.
void SizeProber::choose_targets() {
    std::map<std::pair<PathId, std::string_view>, const netmon::Way*> ways;
    for (const netmon::Way& way : links_.ways())
        ways[{way.destination.path, way.destination.peer}] = &way;
    std::vector<FullSizeWatch::Target> targets;
    for (std::size_t i = 0; i < traffic_.size(); ++i) {
        const PathId path(static_cast<std::uint8_t>(i));
        const PathKind kind = config_.cluster.paths[i].kind;
        const bool is_l2 = kind == PathKind::l2;
        const bool has_socket = is_l2 || kind == PathKind::udp || ip_sides_.contains(path);
        if (!has_socket || !traffic_.port(i).is_here()) continue;
        const netmon::Link* const bound = links_.is_routed(path) ? nullptr : links_.link_of(path);
        for (const config::Endpoint& there : config_.endpoints) {
            if (there.path != path || there.member == config_.self) continue;
            const netmon::Link* link = bound;
            if (!is_l2) {
                const auto way = ways.find({path, config_.member(there.member).name});
                if (way == ways.end() || !way->second->router.empty()) continue;
                if (link == nullptr) link = links_.table().link(way->second->by);
            }
            if (link != nullptr) targets.push_back({path, there.member, link->mtu_bytes, is_l2});
        }
    }
    traffic_.full_size().set_targets(targets);
}

void SizeProber::follow_ip_sides(Instant now) {
    for (std::size_t i = 0; i < traffic_.size(); ++i) {
        const PathId path(static_cast<std::uint8_t>(i));
        const netmon::Link* const link = needs_ip_side(path) ? links_.link_of(path) : nullptr;
        if (link == nullptr) {
            ip_sides_.erase(path);
            continue;
        }
        IpSide& side = ip_sides_[path];
        if (!side.port || side.link != link->index)
            side = {link->index, socket_port(path, traffic_.keys())};
        side.port->update_from(config_, now);
        side.port->link_changed({.path = path, .good = true, .reason = "", .interface = link->name},
                                now);
    }
}

/// A `udp` path with the same address probes that link already, and may need the same port.
bool SizeProber::needs_ip_side(PathId path) const {
    const auto kind_of = [&](PathId one) { return config_.cluster.paths[one.value].kind; };
    const config::Endpoint* const own = config_.endpoint(config_.self, path);
    return own != nullptr && kind_of(path) == PathKind::rdma &&
           std::ranges::none_of(config_.endpoints, [&](const config::Endpoint& other) {
               return kind_of(other.path) == PathKind::udp &&
                      other.address.text == own->address.text;
           });
}

std::size_t SizeProber::header_bytes(PathId path) const {
    constexpr std::size_t frame_length = 2, udp_in_ipv4 = 28, udp_in_ipv6 = 48;
    const config::Endpoint* const own = config_.endpoint(config_.self, path);
    if (own == nullptr || !config::is_ip(own->address)) return frame_length;
    return own->address.text.find(':') == std::string::npos ? udp_in_ipv4 : udp_in_ipv6;
}

}  // namespace inquest::daemon
