// The network links under the paths, for `inquest paths` and `inquest doctor`.
#pragma once

#include "heartbeat/daemon/control/reply_context.hpp"
#include "netmon/findings.hpp"

#include <nlohmann/json_fwd.hpp>

#include <string>
#include <vector>

namespace inquest::daemon {

/// The link that bears the path and all below it, from the top down, with their counters.
nlohmann::ordered_json links_of_path(const ReplyContext& context, PathId path);

/// The bond that the path goes over, and each of its legs; null: it goes over none.
nlohmann::ordered_json bond_of_path(const ReplyContext& context, PathId path);

/// The port of the RDMA card that the path goes over, with its faults; null: it goes over none.
nlohmann::ordered_json hca_of_path(const ReplyContext& context, PathId path);

/// The route to a peer on the path: `by` which link, over which `router`, and whether its address
/// has `answered`; null if there is no route, or it has not been looked up yet.
nlohmann::ordered_json way_to(const ReplyContext& context, PathId path, const std::string& peer);

/// Faults that may later break a path. A finding without a remedy only describes a bond, an
/// RDMA port or Open vSwitch.
std::vector<netmon::Finding> link_findings(const ReplyContext& context);

/// For `status`: the findings that two paths share a point of failure.
nlohmann::ordered_json shared_paths(const ReplyContext& k);

}  // namespace inquest::daemon
