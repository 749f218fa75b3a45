#include "heartbeat/daemon/control/link_replies.hpp"

#include "heartbeat/core/detector/fault_side.hpp"
#include "heartbeat/daemon/control/history_replies.hpp"
#include "heartbeat/daemon/host/wall_time.hpp"
#include "heartbeat/daemon/network/fence_networks.hpp"
#include "netmon/bonds.hpp"
#include "netmon/hca.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <set>

namespace inquest::daemon {
namespace {

using netmon::Finding;

/// A disk has neither a link nor a port.
netmon::Bearer bearer_of(const ReplyContext& k, PathId path) {
    return netmon::bearer_of(k.links.table(), k.links.hca_ports(), k.links.link_of(path),
                             k.traffic.port(path.value).interface());
}

/// The uppermost links of a path. Only a routed path has several.
std::vector<const netmon::Link*> top_links(const ReplyContext& k, PathId path) {
    std::vector<const netmon::Link*> links = k.links.routed_links(path);
    const netmon::Link* const with_address = bearer_of(k, path).link;
    if (links.empty() && with_address != nullptr) links.push_back(with_address);
    return links;
}

/// Those and all below them, each once.
std::vector<const netmon::Link*> all_links(const ReplyContext& k, PathId path) {
    std::vector<const netmon::Link*> links;
    for (const netmon::Link* top : top_links(k, path)) {
        for (const netmon::Link* link : netmon::foundation(k.links.table(), *top)) {
            if (std::find(links.begin(), links.end(), link) == links.end()) links.push_back(link);
        }
    }
    return links;
}

/// Each active RDMA port below a path, once. The path's own check reports a port that is down.
void describe_hca_ports(const ReplyContext& k, std::vector<Finding>& found) {
    std::set<const netmon::HcaPort*> described;
    for (std::size_t i = 0; i < k.traffic.size(); ++i) {
        const netmon::HcaPort* port = bearer_of(k, PathId(static_cast<std::uint8_t>(i))).port;
        if (port != nullptr && port->is_up() && described.insert(port).second)
            found.push_back(netmon::summary_of(k.links.table(), *port));
    }
}

std::vector<netmon::PathOnLink> paths_on_links(const ReplyContext& k) {
    std::vector<netmon::PathOnLink> found;
    for (std::size_t i = 0; i < k.traffic.size(); ++i) {
        const PathId path(static_cast<std::uint8_t>(i));
        for (const netmon::Link* link : top_links(k, path))
            found.push_back({k.config.cluster.paths[i].name, link, k.links.is_routed(path)});
    }
    return found;
}

/// Two paths over one switch, as far as cluster.toml says so.
void check_fates(const ReplyContext& k, std::vector<Finding>& found) {
    const std::vector<PathConfig>& paths = k.config.cluster.paths;
    for (std::size_t i = 0; i < paths.size(); ++i) {
        for (std::size_t j = i + 1; j < paths.size(); ++j) {
            const bool both_here = k.traffic.port(i).is_here() && k.traffic.port(j).is_here();
            if (!both_here || paths[i].fate.empty() || paths[i].fate != paths[j].fate) continue;
            found.push_back({fmt::format("{} and {}", paths[i].name, paths[j].name),
                             fmt::format("both go over {}: they fail together", paths[i].fate),
                             "use a separate switch for each path"});
        }
    }
}

/// What this host's links have in common already says more.
void check_history(const ReplyContext& k, std::vector<Finding>& found) {
    for (Finding& finding : joint_loss_findings(k)) {
        const bool is_explained =
            std::any_of(found.begin(), found.end(),
                        [&](const Finding& known) { return known.name == finding.name; });
        if (!is_explained) found.push_back(std::move(finding));
    }
}

/// The kernel sees only a leg's carrier. The `l2` paths on the leg show whether frames pass.
bool is_leg_silent(const ReplyContext& k, const netmon::KnownLeg& leg) {
    for (std::size_t i = 0; i < k.traffic.size(); ++i) {
        const netmon::Link* const link = k.links.link_of(PathId(static_cast<std::uint8_t>(i)));
        if (link != nullptr && link->index == leg.link &&
            fails_with_all_peers(i, k.node.matrix(), k.node.roster(), k.clocks.now))
            return true;
    }
    return false;
}

}  // namespace

std::vector<api::Link> links_of_path(const ReplyContext& k, PathId path) {
    std::vector<api::Link> links;
    for (const netmon::Link* link : all_links(k, path)) {
        links.push_back({.name = link->name,
                         .kind = link->kind.empty() ? "card" : link->kind,
                         .carrier = link->carrier != netmon::Carrier::lost,
                         .state = std::string(link->state),
                         .mtu = link->mtu_bytes,
                         .received_wrong = link->counters.received_wrong,
                         .received_dropped = link->counters.received_dropped,
                         .sent_wrong = link->counters.sent_wrong,
                         .sent_dropped = link->counters.sent_dropped});
    }
    return links;
}

std::optional<api::Bond> bond_of_path(const ReplyContext& k, PathId path) {
    // Of the bonds of a routed path, one with a broken leg matters most.
    const netmon::Link* bond = nullptr;
    for (const netmon::Link* top : top_links(k, path)) {
        const netmon::Link* const under = netmon::bond_under(k.links.table(), *top);
        const auto is_broken = [&](const netmon::KnownLeg& leg) {
            return under != nullptr && leg.bond == under->index && !leg.trouble.empty();
        };
        if (bond == nullptr || std::ranges::any_of(k.links.legs().known(), is_broken)) bond = under;
    }
    if (bond == nullptr) return std::nullopt;
    std::vector<api::BondLeg> legs;
    for (const netmon::KnownLeg& leg : k.links.legs().known()) {
        if (leg.bond != bond->index) continue;
        // In the other modes the switch may deliver a leg's frames to another leg.
        if (bond->bond->mode == netmon::BondMode::active_backup && leg.trouble.empty() &&
            is_leg_silent(k, leg)) {
            legs.push_back({.name = leg.name,
                            .in_use = leg.in_use,
                            .reason = "it has a carrier, but heartbeats do not pass",
                            .since = wall_time(leg.since, k.clocks)});
            continue;
        }
        legs.push_back({.name = leg.name,
                        .in_use = leg.in_use,
                        .good = leg.trouble.empty(),
                        .reason = leg.trouble,
                        .since = wall_time(leg.since, k.clocks),
                        .age = k.clocks.now - leg.since});
    }
    std::optional<api::BondTrouble> trouble;
    if (const auto found = k.bonds.trouble_of(*bond))
        trouble = {found->code, found->what, found->remedy};
    return api::Bond{.name = bond->name,
                     .mode = std::string(netmon::word(bond->bond->mode)),
                     .miimon = bond->bond->miimon,
                     .legs = std::move(legs),
                     .trouble = std::move(trouble)};
}

std::optional<api::Hca> hca_of_path(const ReplyContext& k, PathId path) {
    const netmon::HcaPort* const port = bearer_of(k, path).port;
    if (port == nullptr) return std::nullopt;
    std::vector<std::pair<std::string, std::uint64_t>> faults;
    for (const netmon::HcaPort::Count& count : port->faults)
        faults.emplace_back(count.what, count.times);
    const netmon::Link* const link = netmon::interface_of(k.links.table(), *port);
    return api::Hca{.device = port->device,
                    .port = port->port,
                    .up = port->is_up(),
                    .state = port->state,
                    .physical = port->physical,
                    .layer = port->layer,
                    .rate = port->rate,
                    .lid = port->lid,
                    .gid_types = port->gid_types,
                    .partitions = port->partitions,
                    .interface = link == nullptr ? "" : link->name,
                    .faults = std::move(faults),
                    .bytes_per_second = port->bytes_per_second()};
}

std::optional<api::Route> way_to(const ReplyContext& k, PathId path, const std::string& peer) {
    const std::vector<netmon::Way>& ways = k.links.ways();
    const auto way = std::find_if(ways.begin(), ways.end(), [&](const netmon::Way& each) {
        return each.destination.path == path && each.destination.peer == peer;
    });
    if (way == ways.end()) return std::nullopt;
    const netmon::Link* const by = k.links.table().link(way->by);
    return api::Route{.by = by == nullptr ? "" : by->name,
                      .router = way->router,
                      .answered = api::Word<api::NeighbourAnswer>(netmon::word(way->answer)),
                      .fault = netmon::route_fault(k.links.table(), *way)};
}

std::vector<Finding> link_findings(const ReplyContext& k) {
    const std::vector<netmon::PathOnLink> paths = paths_on_links(k);
    std::vector<Finding> found = netmon::findings(k.links.table(), paths);
    for (const netmon::PathOnLink& path : paths) {
        const netmon::Link* bond = netmon::bond_under(k.links.table(), *path.link);
        if (bond == nullptr) continue;
        const bool is_named = std::any_of(found.begin(), found.end(), [&](const Finding& finding) {
            return finding.name == bond->name;
        });
        if (is_named) continue;
        found.push_back({bond->name,
                         fmt::format("{}: {}", netmon::word(bond->bond->mode),
                                     netmon::runs_on(k.links.table(), *bond)),
                         ""});
    }
    for (Finding& finding : netmon::findings_of_ways(k.links.table(), paths, k.links.ways()))
        found.push_back(std::move(finding));
    describe_hca_ports(k, found);
    check_fates(k, found);
    check_history(k, found);
    if (const AgreementRunner* runner = k.membership.runner())
        for (Finding& finding :
             fence_network_findings(runner->agreement().state(), k.links.table(), paths))
            found.push_back(std::move(finding));
    return found;
}

std::vector<api::SharedPath> shared_paths(const ReplyContext& k) {
    const std::vector<netmon::PathOnLink> paths = paths_on_links(k);
    std::vector<api::SharedPath> all;
    for (const auto& found : {netmon::findings(k.links.table(), paths),
                              netmon::findings_of_ways(k.links.table(), paths, k.links.ways())}) {
        for (const Finding& finding : found) {
            if (finding.joins_paths)
                all.push_back(
                    {.name = finding.name, .what = finding.what, .remedy = finding.remedy});
        }
    }
    return all;
}

}  // namespace inquest::daemon
