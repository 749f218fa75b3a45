// The wires: what becomes of a datagram between two hosts on one path.
//
// Every direction of every path between every two hosts has conditions of its own. Switches are
// fates: a path whose fate has no power passes nothing, and its links have no carrier. The
// path over a bond also takes the ports and switches of the active legs (network_parts.cpp).
#pragma once

#include "heartbeat/base/fixed_vector.hpp"
#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/random.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "tests/sim/world/timeline.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace inquest::sim {

class Network {
 public:
    /// One copy of a datagram that gets through.
    struct Passage {
        Duration delay;
        enum class Bytes : std::uint8_t { sound, damaged } bytes;
    };
    using Passages = FixedVector<Passage, 2>;

    enum class Traffic : std::uint8_t { beats, bus };

    Network(const ClusterConfig& cluster, std::uint64_t seed, std::optional<Bond> bond = {});

    /// What becomes of a beat that is sent now.
    Passages carry(std::size_t from, std::size_t to, PathId path) {
        return carry(from, to, path, random_, Traffic::beats);
    }
    /// The same of another datagram, by a chance that is not the beats'.
    Passages carry(std::size_t from, std::size_t to, PathId path, Random& random,
                   Traffic traffic = Traffic::bus) const;

    /// The largest datagram that fits the path, where a fault has made it narrow.
    std::optional<std::size_t> most_bytes(std::size_t from, std::size_t to, PathId path) const;

    bool fits_full_size(std::size_t from, std::size_t to, PathId path) const;
    /// Can a guest's memory get through? TCP needs full-size frames, little loss, and its answers.
    bool carries_migration(std::size_t from, std::size_t to, PathId path) const;
    /// The same for a connection between the two addresses on that path, by the routes of now.
    bool routes_migration(std::size_t from, std::size_t to, PathId path) const;
    /// Does a stuck queue keep the datagrams?
    bool holds(std::size_t from, std::size_t to, PathId path) const {
        return links_[link(from, to, path)].holds;
    }

    /// The path that the kernel of `from` takes to the address of `to` on `path`. Heartbeats and
    /// probes are bound to their interface, and do not ask.
    PathId route(std::size_t from, std::size_t to, PathId path) const {
        return routes_[link(from, to, path)].value_or(path);
    }
    void set_route(std::size_t from, std::size_t to, PathId path, PathId over) {
        routes_[link(from, to, path)] = over;
    }
    void clear_routes(std::size_t host);

    const std::optional<Bond>& bond() const { return bond_; }
    /// For the path over the bond, the path of the host's active leg; any other path is its own.
    PathId port_of(std::size_t host, PathId path) const;
    /// Does the link of this host on this path have carrier?
    bool carrier(std::size_t host, PathId path) const;
    /// Is nothing in the way of a datagram but chance?
    bool passes(std::size_t from, std::size_t to, PathId path,
                Traffic traffic = Traffic::beats) const;
    /// Has it no fault at all?
    bool is_well(std::size_t from, std::size_t to, PathId path) const;
    /// Does it pass that traffic in time and at any size, with little loss?
    bool is_usable(std::size_t from, std::size_t to, PathId path, Traffic traffic) const;
    /// The longest that a datagram can take on any link as things are.
    Duration delay_max() const;

    /// Carries out cut, heal, switch-*, plug, unplug, loss, delay, duplicate, reorder, corrupt,
    /// mtu, the defects of parts, and active-leg.
    void apply(const Event& event);

 private:
    enum class Direction : std::uint8_t { sent, received };
    struct Conditions {
        bool drops_beats = false;
        bool drops_bus = false;
        bool holds = false;
        std::int64_t loss = 0;  ///< millionths of all datagrams; so are the next three
        std::int64_t duplicate = 0;
        std::int64_t reorder = 0;
        std::int64_t corrupt = 0;
        Duration delay{};     ///< beside the wire's own
        std::size_t mtu = 0;  ///< bytes of the largest IP packet; 0: whatever is sent

        void suffer(Defect defect, Direction direction);
        friend bool operator==(const Conditions&, const Conditions&) = default;
    };

    std::size_t link(std::size_t from, std::size_t to, PathId path) const {
        return (from * hosts_ + to) * switch_of_.size() + path.value;
    }
    std::size_t port(std::size_t host, PathId path) const {
        return host * switch_of_.size() + path.value;
    }
    bool has_link(std::size_t host, PathId path) const;
    bool carries_stream(std::size_t from, std::size_t to, PathId path, PathId back) const;
    Conditions trace(std::size_t from, std::size_t to, PathId path) const;
    void settle();
    void set_port(const Event& event, std::size_t host, PathId path);
    template <typename Change>
    void change(const Event& event, Change&& change);
    void set(const Event& event, Conditions& conditions) const;
    void set_switch(const std::string& fate, Defect state);
    Duration delay_of(const Conditions& conditions, Random& random) const;

    std::size_t hosts_;
    Duration interval_;  ///< between two beats on a path: what is reordered comes after the next
    Random random_;
    std::vector<Conditions> wires_;       ///< [from][to][path]: as the verbs of links set them
    std::vector<Conditions> links_;       ///< the same, with the defects of the parts on the way
    std::vector<std::string> fates_;      ///< every fate once
    std::vector<Defect> switches_;        ///< [fate]
    std::vector<std::size_t> switch_of_;  ///< [path]
    std::vector<Defect> ports_;           ///< [host][path]
    Defect trunk_ = Defect::none;
    std::optional<Bond> bond_;
    std::vector<PathId> active_legs_;            ///< [host]
    std::vector<std::optional<PathId>> routes_;  ///< [from][to][path]
};

}  // namespace inquest::sim
