// Decides when this host sends a peer's traffic on one IP path over another
// (docs/reference/detours.md). Pure: the daemon and the simulator both run it.
//
// Heartbeats are bound to their interface, so they keep testing the path itself. Both ends see both
// directions in the matrix, so each adds its own route. The rule needs that peer, and no quorum.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/detector/bond_reading.hpp"
#include "heartbeat/core/detector/full_size.hpp"
#include "heartbeat/core/detector/matrix.hpp"
#include "heartbeat/core/detector/roster.hpp"
#include "heartbeat/core/settings/config.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace inquest {

/// A host route to the peer's address on `path`, through its address on `over`.
struct Detour {
    MemberId peer;
    PathId path;
    PathId over;

    friend auto operator<=>(const Detour&, const Detour&) = default;
};

struct DetourChange {
    MemberId peer;
    PathId path;
    std::optional<PathId> from;  ///< nothing: the traffic took the path itself
    std::optional<PathId> to;
    std::string reason;
};

/// What only this host knows of a path.
struct DetourPath {
    bool may_be_replaced = true;  ///< false if it is routed, or its address is gone
    bool may_carry = true;        ///< false if the kernel would drop a detour's packets there
    std::vector<PathId> legs{};   ///< the paths on the legs of its bond, if that gets mended
};

struct DetourEvidence {
    const ClusterConfig& cluster;  ///< `recovery.detour_over` names the paths that may stand in
    const Roster& roster;
    const Matrix& matrix;
    const std::vector<DetourPath>& paths;  ///< by PathId
    /// Do packets pass between the two addresses of that path, by whichever route?
    std::function<Passage(PathId, MemberId)> traffic;
    bool is_armed = false;
    Instant now;
    const FullSizeWatch* sizes = nullptr;  ///< with it, a path that loses full-size frames fails
};

/// True if a fence device may cut that member off by a switch port, which a detour would go round.
bool is_fenced_at_a_port(const ClusterConfig& cluster, MemberId member);

class DetourRule {
 public:
    /// Call it about once per beat interval, or more often.
    std::vector<DetourChange> step(const DetourEvidence& evidence);
    /// Takes over a route that an earlier run has left. Call it before the first step.
    void adopt(const Detour& detour);

    /// The routes that the host should have.
    std::vector<Detour> detours() const;
    /// True from a detour that has carried nothing until the path works, or another detour does.
    bool has_tried_in_vain(MemberId peer, PathId path) const;

 private:
    /// Since when something has been true without a break.
    struct Spell {
        void follow(bool is_true, Instant now);
        bool has_lasted(Duration time, Instant now) const;

        std::optional<Instant> since;
    };
    /// One path to one peer.
    struct Way {
        Spell failing, working;
        std::optional<PathId> over;
        Spell over_failing, unused;  ///< of the detour's heartbeats, and of its traffic
        int relapses = 0;
        int failures = 0;  ///< of detours in a row
        Instant rests_until{};
        Instant returned{};
    };
    struct Decision {
        std::optional<PathId> over;
        std::string reason;
    };

    static std::optional<Decision> begin(Way& way, const DetourEvidence& evidence, std::size_t peer,
                                         PathId path);
    static std::optional<Decision> review(Way& way, const DetourEvidence& evidence,
                                          std::size_t peer, PathId path, PathId over);

    std::map<std::pair<MemberId, PathId>, Way> ways_;
};

}  // namespace inquest
