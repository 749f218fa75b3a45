// inquest readdress NODE PATH=ADDR: a member gets another address, and stays a member.
#include "heartbeat/api/paths.hpp"
#include "heartbeat/cli/arguments/placed_address.hpp"
#include "heartbeat/cli/client/agreeing.hpp"
#include "heartbeat/cli/client/asking.hpp"
#include "heartbeat/cli/client/catching_up.hpp"
#include "heartbeat/cli/commands/life.hpp"

#include <fmt/format.h>

#include <map>

namespace inquest::cli {
namespace {

/// A peer to which only the changing path works; empty: there is none. A member that is away would
/// come back with the old address in its files, so it needs a second network too.
std::string peer_without_detour(const api::Paths& reply, const std::string& node,
                                const std::string& changing) {
    std::map<std::string, bool> has_detour;
    for (const api::Path& path : reply.paths) {
        for (const api::PathPeer& peer : path.peers) {
            const std::string& name = peer.name;
            if (node != name && node != reply.node) continue;
            has_detour[name] |=
                path.name != changing && peer.state == PathState::fresh && peer.bus && peer.bus->up;
        }
    }
    for (const auto& [name, has] : has_detour) {
        if (!has) return name;
    }
    return "";
}

}  // namespace

wire::Exit run_readdress(const Command& command) {
    const std::string& node = command.life.name;
    const std::string what = "the address of " + node + " is not changed";
    const auto typed = parse_addresses(command.life.addresses);
    if (!typed || !typed->front().fate.empty())
        return refused(
            what, typed ? "a path's fate is changed with `inquest config push`" : typed.error(),
            "see `inquest readdress --help`", wire::Exit::usage);
    const PlacedAddress& placed = typed->front();
    Waiting waiting(command.life.timeout);
    if (const auto behind = catch_up(command, what, waiting)) return refused(*behind);
    const auto paths = ask<api::Paths>(command);
    if (!paths) return refused(paths.error());
    if (const std::string peer = peer_without_detour(*paths, node, placed.path); !peer.empty())
        return refused(
            what,
            fmt::format("no network but {} reaches {} now, so the change could cut it off",
                        placed.path, peer),
            "repair or add a second network first: see `inquest paths`");
    const Or<Agreed> agreed =
        agree(command, wire::AddressChange{node, placed.path, placed.address}, what, waiting);
    if (!agreed) return refused(agreed.error());
    print(command.json ? line({{"changed", agreed->news == Agreed::News::yes}}) + "\n"
                       : fmt::format("{0} has the address {1} on {2}. The path works as soon as an "
                                     "interface of {0} carries it.\n",
                                     node, placed.address, placed.path));
    return wire::Exit::healthy;
}

}  // namespace inquest::cli
