// Finds the rules of a host's firewall that would defeat a detour, for `doctor`. Pure.
//
// It reads the ruleset of nftables, where ufw and firewalld keep their rules too.
// Source: libnftables-json(5).
#pragma once

#include "heartbeat/api/check.hpp"
#include "heartbeat/api/paths.hpp"
#include "heartbeat/cli/text/reply.hpp"

#include <string>
#include <vector>

namespace inquest::cli {

/// `ruleset` is the output of `nft -j list ruleset`. At most one row for each path.
api::Checks detour_firewall_checks(const Json& ruleset, const api::Paths& paths,
                                   const std::vector<std::string>& detour_over);

}  // namespace inquest::cli
