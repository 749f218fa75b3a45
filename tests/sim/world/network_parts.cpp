// What the faults of ports, switches and the trunk do to each link, and the kernel's part of a
// bond: it leaves a leg that has lost its carrier, and notices nothing else.
#include "tests/sim/world/network.hpp"

#include <algorithm>

namespace inquest::sim {

PathId Network::port_of(std::size_t host, PathId path) const {
    return bond_ && path == bond_->ip ? active_legs_[host] : path;
}

bool Network::has_link(std::size_t host, PathId path) const {
    return switches_[switch_of_[path.value]] != Defect::no_carrier &&
           ports_[port(host, path)] != Defect::no_carrier;
}

bool Network::carrier(std::size_t host, PathId path) const {
    return has_link(host, path) && has_link(host, port_of(host, path));
}

void Network::Conditions::suffer(Defect defect, Direction direction) {
    constexpr std::int64_t lossy_ppm = 200'000;
    constexpr std::size_t small_mtu_bytes = 1400;
    const bool is_sent = direction == Direction::sent;
    bool drops = false;
    switch (defect) {
        case Defect::none: break;
        case Defect::no_carrier:
        case Defect::deaf: drops = true; break;
        case Defect::no_send: drops = is_sent; break;
        case Defect::no_receive: drops = !is_sent; break;
        case Defect::lossy: loss = std::max(loss, lossy_ppm); break;
        case Defect::stuck: holds = holds || is_sent; break;
        case Defect::small_mtu:
            mtu = mtu == 0 ? small_mtu_bytes : std::min(mtu, small_mtu_bytes);
            break;
    }
    if (drops) drops_beats = drops_bus = true;
}

Network::Conditions Network::trace(std::size_t from, std::size_t to, PathId path) const {
    Conditions conditions = wires_[link(from, to, path)];
    const auto pass = [&](std::size_t host, PathId on, Direction direction) {
        conditions.suffer(ports_[port(host, on)], direction);
        // A switch whose buffers are stuck forwards in neither direction.
        const Defect defect = switches_[switch_of_[on.value]];
        const bool is_sent = from < to || defect == Defect::stuck;
        conditions.suffer(defect, is_sent ? Direction::sent : Direction::received);
    };
    pass(from, path, Direction::sent);
    pass(to, path, Direction::received);
    if (!bond_ || path != bond_->ip) return conditions;
    const PathId near = active_legs_[from];
    const PathId far = active_legs_[to];
    pass(from, near, Direction::sent);
    pass(to, far, Direction::received);
    if (switch_of_[near.value] != switch_of_[far.value])
        conditions.suffer(trunk_, near == bond_->legs[0] ? Direction::sent : Direction::received);
    return conditions;
}

void Network::settle() {
    for (std::size_t host = 0; bond_ && host < hosts_; ++host) {
        for (const PathId leg : bond_->legs) {
            if (!has_link(host, active_legs_[host]) && has_link(host, leg))
                active_legs_[host] = leg;
        }
    }
    for (std::size_t i = 0; i < switch_of_.size(); ++i) {
        const PathId path(static_cast<std::uint8_t>(i));
        for (std::size_t from = 0; from < hosts_; ++from) {
            for (std::size_t to = 0; to < hosts_; ++to)
                links_[link(from, to, path)] = trace(from, to, path);
        }
    }
}

void Network::set_port(const Event& event, std::size_t host, PathId path) {
    Defect& defect = ports_[port(host, path)];
    if (event.verb == Verb::unplug) defect = Defect::no_carrier;
    if (event.verb == Verb::plug) defect = Defect::none;
    if (event.verb == Verb::port_fault) defect = event.defect;
    if (event.verb == Verb::active_leg && bond_ && std::ranges::count(bond_->legs, path) > 0 &&
        has_link(host, path))
        active_legs_[host] = path;
}

}  // namespace inquest::sim
