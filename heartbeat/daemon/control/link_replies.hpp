// The network links under the paths, for `inquest paths` and `inquest doctor`.
#pragma once

#include "heartbeat/api/status.hpp"
#include "heartbeat/daemon/control/reply_context.hpp"
#include "netmon/findings.hpp"

#include <string>
#include <vector>

namespace inquest::daemon {

/// The link that bears the path and all below it, from the top down, with their counters.
std::vector<api::Link> links_of_path(const ReplyContext& context, PathId path);

/// The bond that the path goes over, and each of its legs; nothing: it goes over none.
std::optional<api::Bond> bond_of_path(const ReplyContext& context, PathId path);

/// The port of the RDMA card that the path goes over, with its faults; nothing: it goes over none.
std::optional<api::Hca> hca_of_path(const ReplyContext& context, PathId path);

/// The route to a peer on the path: `by` which link, over which `router`, and whether its address
/// has `answered`; nothing if there is no route, or it has not been looked up yet.
std::optional<api::Route> way_to(const ReplyContext& context, PathId path, const std::string& peer);

/// Faults that may later break a path. A finding without a remedy only describes a bond, an
/// RDMA port or Open vSwitch.
std::vector<netmon::Finding> link_findings(const ReplyContext& context);

/// For `status`: the findings that two paths share a point of failure.
std::vector<api::SharedPath> shared_paths(const ReplyContext& k);

}  // namespace inquest::daemon
