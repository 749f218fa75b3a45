#include "tests/sim/world/network.hpp"

#include <algorithm>

namespace inquest::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t certain_ppm = 1'000'000;
constexpr std::int64_t tolerable_ppm = 100'000;
/// A wire's own delay, and up to so much more at random.
constexpr Duration wire_delay = 60us;
constexpr Duration wire_jitter = 120us;
/// IP and UDP, version 4, in front of a datagram.
constexpr std::size_t packet_header_bytes = 28;

bool happens(std::int64_t millionths, Random& random) {
    return millionths > 0 && random.next() % certain_ppm < static_cast<std::uint64_t>(millionths);
}

}  // namespace

Network::Network(const ClusterConfig& cluster, std::uint64_t seed, std::optional<Bond> bond)
    : hosts_(cluster.members.size()),
      interval_(cluster.timing.beat_interval),
      random_(seed),
      bond_(bond) {
    for (const PathConfig& path : cluster.paths) {
        const auto known = std::find(fates_.begin(), fates_.end(), path.fate);
        switch_of_.push_back(static_cast<std::size_t>(known - fates_.begin()));
        if (known == fates_.end()) fates_.push_back(path.fate);
    }
    switches_.assign(fates_.size(), Defect::none);
    wires_.resize(hosts_ * hosts_ * switch_of_.size());
    links_ = wires_;
    routes_.resize(wires_.size());
    ports_.assign(hosts_ * switch_of_.size(), Defect::none);
    if (bond_) active_legs_.assign(hosts_, bond_->legs.front());
}

bool Network::passes(std::size_t from, std::size_t to, PathId path, Traffic traffic) const {
    const Conditions& conditions = links_[link(from, to, path)];
    return !conditions.holds &&
           !(traffic == Traffic::beats ? conditions.drops_beats : conditions.drops_bus);
}

bool Network::fits_full_size(std::size_t from, std::size_t to, PathId path) const {
    const std::size_t mtu = links_[link(from, to, path)].mtu;
    return mtu == 0 || mtu >= host_mtu;
}

bool Network::carries_migration(std::size_t from, std::size_t to, PathId path) const {
    return carries_stream(from, to, path, path);
}

bool Network::routes_migration(std::size_t from, std::size_t to, PathId path) const {
    return carries_stream(from, to, route(from, to, path), route(to, from, path));
}

void Network::clear_routes(std::size_t host) {
    const auto first = routes_.begin() + static_cast<std::ptrdiff_t>(link(host, 0, PathId(0)));
    std::fill_n(first, hosts_ * switch_of_.size(), std::nullopt);
}

bool Network::carries_stream(std::size_t from, std::size_t to, PathId path, PathId back) const {
    const Conditions& forth = links_[link(from, to, path)];
    return passes(from, to, path) && passes(to, from, back) && fits_full_size(from, to, path) &&
           forth.loss + forth.corrupt <= tolerable_ppm;
}

bool Network::is_well(std::size_t from, std::size_t to, PathId path) const {
    return passes(from, to, path) && links_[link(from, to, path)] == Conditions{};
}

bool Network::is_usable(std::size_t from, std::size_t to, PathId path, Traffic traffic) const {
    constexpr std::size_t ample_mtu = 1280;
    const Conditions& link_is = links_[link(from, to, path)];
    return passes(from, to, path, traffic) &&
           link_is.loss + link_is.corrupt + link_is.reorder <= tolerable_ppm &&
           link_is.delay <= std::min<Duration>(interval_, 50ms) &&
           (link_is.mtu == 0 || link_is.mtu >= ample_mtu);
}

std::optional<std::size_t> Network::most_bytes(std::size_t from, std::size_t to,
                                               PathId path) const {
    const std::size_t mtu = links_[link(from, to, path)].mtu;
    if (mtu == 0) return std::nullopt;
    return mtu - std::min(mtu, packet_header_bytes);
}

Duration Network::delay_max() const {
    Duration longest{};
    for (const Conditions& conditions : links_) {
        longest =
            std::max(longest, conditions.delay + (conditions.reorder > 0 ? 3 * interval_ : 0ns));
    }
    return longest + wire_delay + wire_jitter;
}

Duration Network::delay_of(const Conditions& conditions, Random& random) const {
    Duration delay = wire_delay + random.below(wire_jitter) + conditions.delay;
    if (happens(conditions.reorder, random)) delay += interval_ + random.below(2 * interval_);
    return delay;
}

Network::Passages Network::carry(std::size_t from, std::size_t to, PathId path, Random& random,
                                 Traffic traffic) const {
    Passages passages;
    if (!passes(from, to, path, traffic)) return passages;
    const Conditions& conditions = links_[link(from, to, path)];
    const int copies = happens(conditions.duplicate, random) ? 2 : 1;
    for (int copy = 0; copy < copies; ++copy) {
        if (happens(conditions.loss, random)) continue;
        const auto bytes =
            happens(conditions.corrupt, random) ? Passage::Bytes::damaged : Passage::Bytes::sound;
        passages.push_back({delay_of(conditions, random), bytes});
    }
    return passages;
}

void Network::set_switch(const std::string& fate, Defect state) {
    const auto known = std::find(fates_.begin(), fates_.end(), fate);
    if (known != fates_.end()) switches_[static_cast<std::size_t>(known - fates_.begin())] = state;
}

template <typename Change>
void Network::change(const Event& event, Change&& change) {
    const auto wanted = [&](std::size_t path) {
        return event.paths.empty() ||
               std::any_of(event.paths.begin(), event.paths.end(),
                           [&](PathId named) { return named.value == path; });
    };
    for (std::size_t path = 0; path < switch_of_.size(); ++path) {
        if (!wanted(path)) continue;
        const PathId id(static_cast<std::uint8_t>(path));
        for (const std::size_t from : event.nodes) {
            for (const std::size_t to : event.to) {
                if (from == to) continue;
                change(wires_[link(from, to, id)]);
                if (event.ways == Ways::both) change(wires_[link(to, from, id)]);
            }
            set_port(event, from, id);
        }
    }
}

void Network::set(const Event& event, Conditions& conditions) const {
    if (event.verb == Verb::cut || event.verb == Verb::filter_beats) conditions.drops_beats = true;
    if (event.verb == Verb::cut || event.verb == Verb::filter_bus) conditions.drops_bus = true;
    if (event.verb == Verb::heal) conditions = {};
    if (event.verb == Verb::loss) conditions.loss = event.millionths;
    if (event.verb == Verb::duplicate) conditions.duplicate = event.millionths;
    if (event.verb == Verb::reorder) conditions.reorder = event.millionths;
    if (event.verb == Verb::corrupt) conditions.corrupt = event.millionths;
    if (event.verb == Verb::delay) conditions.delay = event.length;
    if (event.verb == Verb::mtu) conditions.mtu = event.bytes;
}

void Network::apply(const Event& event) {
    if (event.verb == Verb::switch_off) set_switch(event.fate, Defect::no_carrier);
    if (event.verb == Verb::switch_hang) set_switch(event.fate, Defect::deaf);
    if (event.verb == Verb::switch_on) set_switch(event.fate, Defect::none);
    if (event.verb == Verb::switch_fault) set_switch(event.fate, event.defect);
    if (event.verb == Verb::trunk_fault) trunk_ = event.defect;
    if (event.verb == Verb::heal && event.nodes.empty()) {
        // `heal all`: every wire and every switch and plug.
        wires_.assign(wires_.size(), {});
        switches_.assign(switches_.size(), Defect::none);
        ports_.assign(ports_.size(), Defect::none);
        trunk_ = Defect::none;
    }
    change(event, [&](Conditions& conditions) { set(event, conditions); });
    settle();
}

}  // namespace inquest::sim
