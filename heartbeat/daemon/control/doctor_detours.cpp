// The rows of `inquest doctor` on what keeps this node's detours from working.
#include "heartbeat/daemon/control/doctor_checks.hpp"

#include <fmt/format.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace inquest::daemon {
namespace {

struct DetourFault {
    std::string what;
    std::string remedy;
};

/// The remedies separate the parts of a key by slashes, since the name of a VLAN has a dot.
std::optional<DetourFault> obstacle_of(const ReplyContext& k, PathId path) {
    const netmon::Link* const link = k.detours.link_of(path);
    if (link == nullptr) return std::nullopt;
    switch (k.detours.obstacle(path)) {
        case Detours::Obstacle::none: break;
        case Detours::Obstacle::rp_filter:
            return DetourFault{
                fmt::format("rp_filter is strict on {}, so the path neither gets nor carries a "
                            "detour",
                            link->name),
                fmt::format("run `sysctl -w net/ipv4/conf/{}/rp_filter=2`, and keep that in "
                            "/etc/sysctl.d",
                            link->name)};
        case Detours::Obstacle::arp_filter:
            return DetourFault{
                fmt::format("arp_filter is set on {}, so the path gets no detour", link->name),
                fmt::format("run `sysctl -w net/ipv4/conf/all/arp_filter=0 "
                            "net/ipv4/conf/{}/arp_filter=0`, and keep that in /etc/sysctl.d",
                            link->name)};
        case Detours::Obstacle::rdma_over_ipv6:
            return DetourFault{"an rdma path with IPv6 addresses gets no detour",
                               "give the path IPv4 addresses"};
        case Detours::Obstacle::not_in_plug:
            return DetourFault{
                "this node's plug of fence_ceph lacks its address there, so the path gets no "
                "detour",
                "add the address to the plug, and push the configuration"};
    }
    return std::nullopt;
}

std::optional<DetourFault> failure_of(const ReplyContext& k, PathId path) {
    for (const MemberConfig& peer : k.config.cluster.members) {
        if (const std::string why = k.detours.failure(peer.id, path); !why.empty())
            return DetourFault{fmt::format("the detour to {} was not added: {}", peer.name, why),
                               "see `ip route`; a detour needs a path of the same address family "
                               "without a router, and an address without a route of its own"};
    }
    return std::nullopt;
}

}  // namespace

void check_detours(const ReplyContext& k, api::Checks& checks) {
    if (!k.detours.is_enabled()) return;
    for (std::size_t i = 0; i < k.config.cluster.paths.size(); ++i) {
        const PathId path(static_cast<std::uint8_t>(i));
        std::optional<DetourFault> fault = obstacle_of(k, path);
        if (!fault) fault = failure_of(k, path);
        if (fault)
            checks.push_back(api::Check{"detours of " + k.config.cluster.paths[i].name,
                                        api::Check::warning, fault->what, fault->remedy}
                                 .coded("detour-blocked"));
    }
}

}  // namespace inquest::daemon
