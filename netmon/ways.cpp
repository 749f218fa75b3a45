#include "netmon/ways.hpp"

#include "netmon/bonds.hpp"
#include "netmon/host_routes.hpp"
#include "netmon/local_side.hpp"
#include "netmon/netlink.hpp"

#include <fmt/format.h>
#include <netlink/attr.h>
#include <netlink/errno.h>

#include <algorithm>
#include <array>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <map>
#include <sys/socket.h>
#include <utility>

namespace inquest::netmon {
namespace {

// ---- Routes -------------------------------------------------------------------------------------

void take_route(nl_msg& message, Way& way) {
    std::array<nlattr*, RTA_MAX + 1> found{};
    nlmsghdr* const header = nlmsg_hdr(&message);
    if (header->nlmsg_type != RTM_NEWROUTE ||
        nlmsg_parse(header, sizeof(rtmsg), found.data(), RTA_MAX, nullptr) != 0)
        return;
    const auto& route = *static_cast<const rtmsg*>(nlmsg_data(header));
    if (found[RTA_OIF] != nullptr && nla_len(found[RTA_OIF]) >= 4)
        way.by = LinkIndex(static_cast<std::int32_t>(nla_get_u32(found[RTA_OIF])));
    if (found[RTA_GATEWAY] != nullptr) way.router = text_of(route.rtm_family, *found[RTA_GATEWAY]);
}

void take_host_route(nl_msg& message, std::vector<Destination>& hosts) {
    const rtmsg* const route = route_in(message);
    if (route == nullptr || route->rtm_type != RTN_UNICAST ||
        route->rtm_protocol == own_route_protocol)
        return;
    const nlattr* const to = nlmsg_find_attr(nlmsg_hdr(&message), sizeof(rtmsg), RTA_DST);
    if (is_to_host(*route) && to != nullptr)
        hosts.emplace_back().to = text_of(route->rtm_family, *to);
}

struct MessageCloser {
    void operator()(nl_msg* message) const { nlmsg_free(message); }
};

/// As the kernel would choose it for a datagram with this sender that is bound to no interface.
/// With RTM_F_FIB_MATCH the answer is the matching entry of the table, and not its next hop.
/// With `bound` it is for a socket on that link, and names no sender, or IPv6 would ignore the
/// link.
int ask_route(nl_sock* socket, const Destination& destination, const Link* bound, unsigned flags) {
    const NetAddress from =
        destination.from.empty() || bound != nullptr ? NetAddress() : parsed(destination.from);
    const NetAddress to = parsed(destination.to);
    if (!to) return -NLE_INVAL;
    const std::unique_ptr<nl_msg, MessageCloser> message(
        nlmsg_alloc_simple(RTM_GETROUTE, NLM_F_REQUEST));
    if (!message) return -NLE_NOMEM;
    rtmsg route{};
    route.rtm_family = static_cast<unsigned char>(nl_addr_get_family(to.get()));
    route.rtm_dst_len = static_cast<unsigned char>(8 * nl_addr_get_len(to.get()));
    route.rtm_flags = flags;
    if (from) route.rtm_src_len = static_cast<unsigned char>(8 * nl_addr_get_len(from.get()));
    if (const int code = nlmsg_append(message.get(), &route, sizeof route, NLMSG_ALIGNTO); code < 0)
        return code;
    if (const int code = nla_put_addr(message.get(), RTA_DST, to.get()); code < 0) return code;
    if (const int code = from ? nla_put_addr(message.get(), RTA_SRC, from.get()) : 0; code < 0)
        return code;
    if (bound != nullptr) nla_put_s32(message.get(), RTA_OIF, bound->index.value);
    const int sent = nl_send_auto(socket, message.get());
    return sent < 0 ? sent : nl_recvmsgs_default(socket);
}

// ---- Neighbours ---------------------------------------------------------------------------------

using Answers = std::map<std::pair<LinkIndex, std::string>, Answer>;

Answer answer_of(std::uint16_t state) {
    // Each heartbeat turns a failed entry into an incomplete one again.
    if ((state & (NUD_FAILED | NUD_INCOMPLETE)) != 0) return Answer::none;
    constexpr int heard = NUD_REACHABLE | NUD_STALE | NUD_DELAY;
    return (state & heard) != 0 ? Answer::given : Answer::unknown;
}

void take_neighbour(nl_msg& message, Answers& answers) {
    std::array<nlattr*, NDA_MAX + 1> found{};
    nlmsghdr* const header = nlmsg_hdr(&message);
    if (header->nlmsg_type != RTM_NEWNEIGH ||
        nlmsg_parse(header, sizeof(ndmsg), found.data(), NDA_MAX, nullptr) != 0)
        return;
    const auto& neighbour = *static_cast<const ndmsg*>(nlmsg_data(header));
    const bool is_ip = neighbour.ndm_family == AF_INET || neighbour.ndm_family == AF_INET6;
    if (!is_ip || found[NDA_DST] == nullptr) return;
    answers[{LinkIndex(neighbour.ndm_ifindex), text_of(neighbour.ndm_family, *found[NDA_DST])}] =
        answer_of(neighbour.ndm_state);
}

// ---- Findings -----------------------------------------------------------------------------------

const PathOnLink* path_named(std::span<const PathOnLink> paths, const std::string& name) {
    const auto found = std::find_if(paths.begin(), paths.end(),
                                    [&](const PathOnLink& path) { return path.path == name; });
    return found == paths.end() ? nullptr : &*found;
}

struct Complaint {
    std::string what;
    std::string remedy{};
    bool joins_paths = false;
    bool is_path_down = false;

    auto operator<=>(const Complaint&) const = default;
};

Complaint about_routed(const Table& table, const Way& way) {
    const Link* const by = table.link(way.by);
    if (by == nullptr) return {.what = "there is no route to", .is_path_down = true};
    std::string fault = route_fault(table, way);
    // With a link of a mesh down, the subnet's route over another link matches.
    if (fault.empty() && way.answer == Answer::none) fault = "no neighbour answers on " + by->name;
    if (fault.empty()) return {fmt::format("routed by {} to", by->name)};
    return {.what = fault + ", on the way to", .is_path_down = true};
}

Complaint complaint_about(const Table& table, const Link& own, const Way& way) {
    if (way.by == no_link)
        return {"there is no route to",
                "see `ip route`; nodes on the same subnet need no extra route"};
    const Link* const by = table.link(way.by);
    if (by != nullptr && by != &own)
        return {fmt::format("ledger traffic leaves by {} and not by {}, on the way to", by->name,
                            own.name),
                "give each path its own subnet: two interfaces in one subnet both send through the "
                "first",
                true};
    if (!way.router.empty())
        return {fmt::format("router {} is on the way to", way.router),
                "connect the nodes directly, or accept that the path fails with the router"};
    return {};
}

/// The routes over a link go when it is set down, so no way names it any more.
std::vector<Finding> unused_broken_links(const Table& table, const Destination& routed,
                                         std::span<const Way> ways) {
    std::vector<Finding> found;
    for (const Address& own : table.addresses()) {
        const Link* const link = table.link(own.link);
        if (own.text != routed.from || link == nullptr) continue;
        if (std::ranges::count(ways, own.link, &Way::by) > 0) continue;
        const std::string fault = judge(table, {routed.path, link->name, ""}).reason;
        if (!fault.empty())
            found.push_back({routed.path_name, fault + ", and no route uses it",
                             "bring that link up, and restore its routes"});
    }
    return found;
}

}  // namespace

Result<std::vector<Way>> find_ways(const Table& table, std::span<const Destination> destinations) {
    std::vector<Way> ways;
    Way current;
    const Take next_hop = [&current](nl_msg& message) { take_route(message, current); };
    bool is_detour = false;
    const Take entry = [&current, &is_detour](nl_msg& message) {
        const rtmsg* const route = route_in(message);
        current.is_default = route != nullptr && route->rtm_dst_len == 0;
        is_detour = route != nullptr && route->rtm_protocol == own_route_protocol;
    };
    Take taken;
    const Result<Socket> routes = connect(taken);
    if (!routes) return tl::unexpected(routes.error());
    nl_socket_disable_auto_ack(routes->get());  // the answer is enough
    for (const Destination& destination : destinations) {
        current = {.destination = destination, .by = no_link, .router = {}};
        // An error is the kernel's word that there is no way.
        is_detour = false;
        taken = entry;
        static_cast<void>(ask_route(routes->get(), destination, nullptr, RTM_F_FIB_MATCH));
        const Link* const bound =
            is_detour ? link_of(table, {destination.path, "", destination.from}) : nullptr;
        taken = next_hop;
        static_cast<void>(ask_route(routes->get(), destination, bound, 0));
        ways.push_back(current);
    }

    Answers answers;
    Take heard = [&answers](nl_msg& message) { take_neighbour(message, answers); };
    const Result<Socket> neighbours = connect(heard);
    if (!neighbours) return tl::unexpected(neighbours.error());
    if (const int code = request(neighbours->get(), RTM_GETNEIGH); code < 0)
        return netlink_failed(code);
    for (Way& way : ways) {
        const auto found = answers.find({way.by, canonical(way.destination.to)});
        if (way.router.empty() && found != answers.end()) way.answer = found->second;
    }
    return ways;
}

Result<std::vector<Way>> find_host_routes() {
    std::vector<Destination> hosts;
    Take taken = [&hosts](nl_msg& message) { take_host_route(message, hosts); };
    const Result<Socket> routes = connect(taken);
    if (!routes) return tl::unexpected(routes.error());
    if (const int code = request(routes->get(), RTM_GETROUTE); code < 0)
        return netlink_failed(code);
    return find_ways({}, hosts);
}

std::string route_fault(const Table& table, const Way& way) {
    const Link* const by = table.link(way.by);
    return by == nullptr ? "no route" : judge(table, {way.destination.path, by->name, ""}).reason;
}

std::vector<Finding> findings_of_ways(const Table& table, std::span<const PathOnLink> paths,
                                      std::span<const Way> ways) {
    // One for each path, whoever it leads to: it is one fault.
    std::map<std::pair<std::string, Complaint>, std::vector<std::string>> peers;
    for (const Way& way : ways) {
        const PathOnLink* const own = path_named(paths, way.destination.path_name);
        if (own == nullptr) continue;
        const Complaint complaint =
            own->is_routed ? about_routed(table, way) : complaint_about(table, *own->link, way);
        if (!complaint.what.empty())
            peers[{way.destination.path_name, complaint}].push_back(way.destination.peer);
    }
    std::vector<Finding> found;
    for (const auto& [about, names] : peers)
        found.push_back({about.first, fmt::format("{} {}", about.second.what, listed(names)),
                         about.second.remedy, about.second.joins_paths, about.second.is_path_down});
    for (const PathOnLink& path : paths) {
        const auto way = std::ranges::find(
            ways, path.path, [](const Way& one) { return one.destination.path_name; });
        const bool is_first = path_named(paths, path.path) == &path;
        if (!path.is_routed || !is_first || way == ways.end()) continue;
        for (Finding& one : unused_broken_links(table, way->destination, ways))
            found.push_back(std::move(one));
    }
    return found;
}

}  // namespace inquest::netmon
