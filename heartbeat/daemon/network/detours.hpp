// Runs the rule of core/detector/detour_rule.hpp, and keeps the kernel's routes as it wants them.
//
// Events and replies tell what the kernel has, and not what the rule wants. The routes outlive the
// daemon, and its next start adopts them.
#pragma once

#include "heartbeat/base/files/failed_step.hpp"
#include "heartbeat/config/host_config.hpp"
#include "heartbeat/core/detector/detour_rule.hpp"
#include "heartbeat/core/node/node.hpp"
#include "heartbeat/daemon/host/journal.hpp"
#include "heartbeat/daemon/network/bond_mender.hpp"
#include "heartbeat/daemon/network/kernel_call.hpp"
#include "heartbeat/daemon/network/links.hpp"
#include "netmon/host_routes.hpp"
#include "netmon/source_filters.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace inquest::daemon {

class Detours {
 public:
    struct Parts {
        const config::HostConfig& config;
        const Node& node;
        const Links& links;
        const BondMender& bonds;
        const FullSizeWatch& sizes;
        Journal& journal;
    };
    /// The state of the bus's link to a peer on a path. Its packets follow the routes.
    using BusPassage = std::function<Passage(PathId, MemberId)>;

    /// Why a path gets no detour, although it has an address on one link.
    enum class Obstacle : std::uint8_t {
        none,
        rp_filter,  ///< nor does it carry one
        arp_filter,
        rdma_over_ipv6,  ///< the kernel would resolve the peer's card along the detour
        not_in_plug,     ///< the detour's source address would escape a cut by fence_ceph
    };

    Detours(const Parts& parts, const std::filesystem::path& run)
        : parts_(parts), routing_(run, "inquestd", "cannot keep the routes of its detours") {}

    /// Call it after each wake of the core. Returns the changes that the kernel has made.
    std::vector<DetourChange> tick(bool is_armed, const BusPassage& bus, Instant now);
    /// Deletes all routes. No tick may follow.
    void withdraw();

    bool is_enabled() const;
    /// The path that carries the traffic of `path` to the peer.
    std::optional<PathId> over(MemberId peer, PathId path) const;
    bool is_in_vain(MemberId peer, PathId path) const;
    /// Why the kernel has not got the route that the rule has wanted; empty if it has.
    std::string failure(MemberId peer, PathId path) const;
    Obstacle obstacle(PathId path) const;
    /// The link that has this node's address on an IP path; null for a routed path.
    const netmon::Link* link_of(PathId path) const;

 private:
    using Way = std::pair<MemberId, PathId>;
    struct Look {
        netmon::OwnRoutes routes;
        std::map<std::string, netmon::SourceFilters> filters;  ///< by link
    };

    std::string address_of(MemberId member, PathId path) const;
    void decide(bool is_armed, const BusPassage& bus, Instant now);
    std::vector<netmon::HostRoute> wanted_routes() const;
    void ask_kernel(std::vector<netmon::HostRoute> wanted, Instant now);
    std::vector<DetourChange> take(Result<Look> look);
    void note_failures(const netmon::OwnRoutes& routes);
    std::map<Way, PathId> detours_of(const std::vector<netmon::HostRoute>& routes) const;

    Parts parts_;
    files::FailedStep routing_;
    DetourRule rule_;
    KernelCall<Look> call_;
    std::optional<Look> look_;  ///< nothing before the first answer of the kernel
    std::vector<netmon::HostRoute> asked_;
    std::map<Way, PathId> present_;
    std::map<Way, DetourChange> decided_;  ///< the rule's last change, for its reason
    std::map<Way, std::string> failures_;
    Instant due_{};
    Instant asked_at_{};
};

}  // namespace inquest::daemon
