// Paths whose peers lie behind different links, as in a full mesh or a routed fabric. Pure.
//
// Their address is on several links, or on `lo` or a dummy, so it does not tell which cable carries
// a heartbeat. The route to each peer does.
#pragma once

#include "netmon/local_side.hpp"
#include "netmon/ways.hpp"

#include <span>
#include <string_view>
#include <vector>

namespace inquest::netmon {

/// `Judgement::usable_on` of a routed path, whose socket is bound to no link.
inline constexpr LinkIndex any_link{-1};

/// `address` is canonical. heartbeat/paths/local_interface.hpp applies the same rule to the socket.
bool is_routed(const Table& table, std::string_view address);

/// The links that have a routed `address`, and those by which `ways` leave from it; never `lo` or a
/// dummy. In the order of their numbers.
std::vector<const Link*> routed_links(const Table& table, std::string_view address,
                                      std::span<const Way> ways);

/// When a routing daemon withdraws the route to a peer, the kernel falls back to the default route.
/// If that leaves by the link of another of the `paths`, the way becomes one without a route.
void drop_fallback_routes(const Table& table, std::span<const Wanted> paths, std::span<Way> ways);

/// Like judge(), but a routed path is broken only if the route to every peer is. A peer that loses
/// power takes the carrier of its cable along, and this node must still testify to its silence.
Judgement judge_with_routes(const Table& table, const Wanted& wanted, std::span<const Way> ways);

}  // namespace inquest::netmon
