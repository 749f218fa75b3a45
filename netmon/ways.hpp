// The way that datagrams take from this host to its peers: by which link they leave, whether a
// router stands in between, and whether anybody there answers for the address.
//
// A heartbeat is bound to its interface, unless its path is routed (routed.hpp). Ledger traffic
// always follows the routes. Two cards in one network are the classic trap: all leaves by the
// first, and one cable takes both paths along.
//
// Source: rtnetlink(7), arp(7).
#pragma once

#include "heartbeat/base/result.hpp"
#include "netmon/findings.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <vector>

namespace inquest::netmon {

/// A peer on a path, as configured.
struct Destination {
    PathId path;
    std::string path_name;
    std::string peer;
    std::string from;  ///< this node's address on that path
    std::string to;

    friend bool operator==(const Destination&, const Destination&) = default;
};

/// To the question who has an address (ARP, or neighbour discovery).
enum class Answer : std::uint8_t {
    unknown,  ///< not asked lately, or a router is in between
    given,
    none,
};
constexpr std::string_view word(Answer answer) {
    switch (answer) {
        case Answer::unknown: return "unknown";
        case Answer::given: return "given";
        case Answer::none: return "none";
    }
    return "?";
}

struct Way {
    Destination destination;
    LinkIndex by;        ///< no_link: there is no route
    std::string router;  ///< empty: none is needed
    Answer answer = Answer::unknown;
    bool is_default = false;  ///< only the default route matches
};

/// The ways as the kernel would choose them now without detours (host_routes.hpp). Waits for it,
/// as survey() does. Errors: libnl's, in libnl's words.
[[nodiscard]] Result<std::vector<Way>> find_ways(const Table& table,
                                                 std::span<const Destination> destinations);

/// The ways to all single hosts that have a route of their own, but for detours. Only `to` is set
/// in their destinations. Waits and fails like find_ways().
[[nodiscard]] Result<std::vector<Way>> find_host_routes();

/// Why this node cannot send on the way: "no route", or "eth1: no carrier". Empty if it can.
std::string route_fault(const Table& table, const Way& way);

/// What somebody should look after: ways that leave by another link than their path's, that need a
/// router, or that are not there. `paths` are the links that the paths are on. A routed path may
/// use any link and router, so its findings name the link to each peer, or the fault there.
std::vector<Finding> findings_of_ways(const Table& table, std::span<const PathOnLink> paths,
                                      std::span<const Way> ways);

}  // namespace inquest::netmon
