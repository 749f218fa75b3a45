// What goes up and down all the time? Whoever is paged ten times for one loose plug stops reading.
// So a path or a leg that flaps is told of once, and once more when it is calm. Pure.
//
// Only alerts wait for that: the state of a path and every verdict are what they are. There is no
// penalty that decays, as routers have it (RFC 2439): "7 changes in 5m" is understood at night.
#pragma once

#include "heartbeat/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace inquest::daemon {

enum class Way : std::uint8_t { up, down };

/// What may flap. Two of one name are the same.
struct Subject {
    std::string name;  ///< for people: "lan-a to n2", "eth1 of bond0"
    std::string peer;
    std::string path;
};

class Flapping {
 public:
    struct Limits {
        std::size_t changes_max = 6;                ///< in a window; one more is flapping
        Duration window = std::chrono::minutes(5);  ///< so long without a change is calm
    };

    struct Flap {
        Subject subject;
        Way way = Way::up;        ///< as it is now
        std::size_t changes = 0;  ///< that it took to be called so
        Duration within{};        ///< in which they came
        std::uint64_t held = 0;   ///< changes since
        Instant calm_at{};        ///< over then, if there is no other
    };

    Flapping() = default;
    explicit Flapping(Limits limits) : limits_(limits) {}

    /// It goes up or down; what it does already is no change. Result: it flaps from now on.
    std::optional<Flap> went(const Subject& subject, Way way, Instant now);
    /// Those that have become calm since the last call, and flap no more.
    std::vector<Flap> take_calm(Instant now);

    bool flaps(const std::string& name) const;
    bool is_down(const std::string& name) const;
    std::vector<Flap> flapping() const;

 private:
    struct Track {
        std::deque<Instant> changes;  ///< newest last, at most changes_max + 1
        Way way = Way::up;
        std::optional<Flap> flap;
    };

    Limits limits_;
    std::map<std::string, Track> tracks_;
};

}  // namespace inquest::daemon
