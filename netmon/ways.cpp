#include "netmon/ways.hpp"

#include "netmon/bonds.hpp"
#include "netmon/netlink.hpp"

#include <fmt/format.h>
#include <netlink/attr.h>
#include <netlink/errno.h>

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <linux/neighbour.h>
#include <linux/rtnetlink.h>
#include <map>
#include <utility>

namespace inquest::netmon {
namespace {

std::string text_of(int family, const nlattr& attribute) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    const int bytes = family == AF_INET ? 4 : 16;
    if (nla_len(&attribute) < bytes) return {};
    ::inet_ntop(family, nla_data(&attribute), text.data(), text.size());
    return text.data();
}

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

struct MessageCloser {
    void operator()(nl_msg* message) const { nlmsg_free(message); }
};

/// As the kernel would choose it for a datagram with this sender that is bound to no interface.
int ask_route(nl_sock* socket, const Destination& destination) {
    const NetAddress from = parsed(destination.from);
    const NetAddress to = parsed(destination.to);
    if (!from || !to) return -NLE_INVAL;
    const std::unique_ptr<nl_msg, MessageCloser> message(
        nlmsg_alloc_simple(RTM_GETROUTE, NLM_F_REQUEST));
    if (!message) return -NLE_NOMEM;
    rtmsg route{};
    route.rtm_family = static_cast<unsigned char>(nl_addr_get_family(to.get()));
    route.rtm_dst_len = static_cast<unsigned char>(8 * nl_addr_get_len(to.get()));
    route.rtm_src_len = static_cast<unsigned char>(8 * nl_addr_get_len(from.get()));
    if (const int code = nlmsg_append(message.get(), &route, sizeof route, NLMSG_ALIGNTO); code < 0)
        return code;
    if (const int code = nla_put_addr(message.get(), RTA_DST, to.get()); code < 0) return code;
    if (const int code = nla_put_addr(message.get(), RTA_SRC, from.get()); code < 0) return code;
    const int sent = nl_send_auto(socket, message.get());
    return sent < 0 ? sent : nl_recvmsgs_default(socket);
}

// ---- Neighbours ---------------------------------------------------------------------------------

using Answers = std::map<std::pair<LinkIndex, std::string>, Answer>;

Answer answer_of(std::uint16_t state) {
    if ((state & NUD_FAILED) != 0) return Answer::none;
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

const Link* link_of_path(std::span<const PathOnLink> paths, const std::string& name) {
    const auto found = std::find_if(paths.begin(), paths.end(),
                                    [&](const PathOnLink& path) { return path.path == name; });
    return found == paths.end() ? nullptr : found->link;
}

struct Complaint {
    std::string what;
    std::string remedy;
    bool joins_paths = false;

    auto operator<=>(const Complaint&) const = default;
};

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

}  // namespace

Result<std::vector<Way>> find_ways(std::span<const Destination> destinations) {
    std::vector<Way> ways;
    Way current;
    Take taken = [&current](nl_msg& message) { take_route(message, current); };
    const Result<Socket> routes = connect(taken);
    if (!routes) return tl::unexpected(routes.error());
    nl_socket_disable_auto_ack(routes->get());  // the answer is enough
    for (const Destination& destination : destinations) {
        current = {.destination = destination, .by = no_link, .router = {}};
        // An error is the kernel's word that there is no way.
        static_cast<void>(ask_route(routes->get(), destination));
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

std::vector<Finding> findings_of_ways(const Table& table, std::span<const PathOnLink> paths,
                                      std::span<const Way> ways) {
    // One for each path, whoever it leads to: it is one fault.
    std::map<std::pair<std::string, Complaint>, std::vector<std::string>> peers;
    for (const Way& way : ways) {
        const Link* const own = link_of_path(paths, way.destination.path_name);
        if (own == nullptr) continue;
        const Complaint complaint = complaint_about(table, *own, way);
        if (!complaint.what.empty())
            peers[{way.destination.path_name, complaint}].push_back(way.destination.peer);
    }
    std::vector<Finding> found;
    for (const auto& [about, names] : peers)
        found.push_back({about.first, fmt::format("{} {}", about.second.what, listed(names)),
                         about.second.remedy, about.second.joins_paths});
    return found;
}

}  // namespace inquest::netmon
