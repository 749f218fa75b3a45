#include "netmon/host_routes.hpp"

#include "netmon/netlink.hpp"

#include <netlink/attr.h>
#include <netlink/errno.h>

#include <algorithm>
#include <array>
#include <linux/rtnetlink.h>
#include <set>
#include <utility>

namespace inquest::netmon {
namespace {

/// With the default metric, a person's later `ip route add` for the same address would fail.
constexpr std::uint32_t own_route_metric = 7740;

struct MainTable {
    std::vector<HostRoute> own;
    std::set<std::string> foreign;  ///< the addresses with a host route of somebody else
};

void take_entry(nl_msg& message, MainTable& table) {
    const rtmsg* const route = route_in(message);
    std::array<nlattr*, RTA_MAX + 1> parts{};
    if (route == nullptr || !is_to_host(*route) || route->rtm_table != RT_TABLE_MAIN ||
        (route->rtm_flags & RTM_F_CLONED) != 0 ||
        nlmsg_parse(nlmsg_hdr(&message), sizeof(rtmsg), parts.data(), RTA_MAX, nullptr) != 0)
        return;
    const auto address = [&](const nlattr* part) {
        return part == nullptr ? "" : text_of(route->rtm_family, *part);
    };
    if (route->rtm_protocol != own_route_protocol) {
        table.foreign.insert(address(parts[RTA_DST]));
        return;
    }
    table.own.push_back(
        {address(parts[RTA_DST]), address(parts[RTA_GATEWAY]),
         parts[RTA_OIF] == nullptr ? no_link : LinkIndex(nla_get_s32(parts[RTA_OIF])),
         address(parts[RTA_PREFSRC])});
}

Result<MainTable> read_main_table() {
    MainTable table;
    Take taken = [&table](nl_msg& message) { take_entry(message, table); };
    const Result<Socket> socket = connect(taken);
    if (!socket) return tl::unexpected(socket.error());
    if (const int code = request(socket->get(), RTM_GETROUTE); code < 0)
        return netlink_failed(code);
    return table;
}

/// A new message has a page of room, so nothing that is appended can fail.
nl_msg* route_message(int type, int flags, nl_addr& to) {
    nl_msg* const message = nlmsg_alloc_simple(type, flags);
    if (message == nullptr) return nullptr;
    rtmsg header{};
    header.rtm_family = static_cast<unsigned char>(nl_addr_get_family(&to));
    header.rtm_dst_len = static_cast<unsigned char>(8 * nl_addr_get_len(&to));
    header.rtm_table = RT_TABLE_MAIN;
    header.rtm_protocol = own_route_protocol;
    header.rtm_scope = type == RTM_NEWROUTE ? RT_SCOPE_UNIVERSE : RT_SCOPE_NOWHERE;
    header.rtm_type = RTN_UNICAST;
    nlmsg_append(message, &header, sizeof header, NLMSG_ALIGNTO);
    nla_put_addr(message, RTA_DST, &to);
    return message;
}

/// NLM_F_REPLACE would also replace a route of another protocol. Returns libnl's code.
int add_route(nl_sock* socket, const HostRoute& route) {
    const NetAddress to = parsed(route.to);
    const NetAddress via = parsed(route.via);
    const NetAddress from = parsed(route.from);
    if (!to || !via || !from) return -NLE_INVAL;
    if (nl_addr_get_family(to.get()) != nl_addr_get_family(via.get())) return -NLE_AF_MISMATCH;
    nl_msg* const message = route_message(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_EXCL, *to);
    if (message == nullptr) return -NLE_NOMEM;
    nla_put_addr(message, RTA_GATEWAY, via.get());
    nla_put_addr(message, RTA_PREFSRC, from.get());
    nla_put_s32(message, RTA_OIF, route.by.value);
    nla_put_u32(message, RTA_PRIORITY, own_route_metric);
    return nl_send_sync(socket, message);  // frees the message
}

/// The kernel deletes only a route of the message's protocol. Returns libnl's code.
int delete_route(nl_sock* socket, const HostRoute& route) {
    const NetAddress to = parsed(route.to);
    nl_msg* const message = to ? route_message(RTM_DELROUTE, 0, *to) : nullptr;
    return message == nullptr ? -NLE_NOMEM : nl_send_sync(socket, message);
}

}  // namespace

Result<OwnRoutes> own_routes() {
    return read_main_table().map([](MainTable table) {
        return OwnRoutes{std::move(table.own), {}};
    });
}

Result<OwnRoutes> set_own_routes(std::span<const HostRoute> wanted) {
    const Result<MainTable> before = read_main_table();
    if (!before) return tl::unexpected(before.error());
    Take ignore = [](nl_msg&) {};
    const Result<Socket> socket = connect(ignore);
    if (!socket) return tl::unexpected(socket.error());
    OwnRoutes after;
    for (const HostRoute& route : before->own) {
        const bool stays =
            std::ranges::count(wanted, route) > 0 && !before->foreign.contains(route.to);
        const int code = stays ? 0 : delete_route(socket->get(), route);
        if (code < 0) after.failures[route.to] = nl_geterror(code);
        if (stays || code < 0) after.present.push_back(route);
    }
    for (const HostRoute& route : wanted) {
        if (std::ranges::count(after.present, route.to, &HostRoute::to) > 0) continue;
        if (before->foreign.contains(route.to))
            after.failures[route.to] = "it has a route that is not Inquest's";
        else if (const int code = add_route(socket->get(), route); code < 0)
            after.failures[route.to] = nl_geterror(code);
        else
            after.present.push_back(route);
    }
    return after;
}

}  // namespace inquest::netmon
