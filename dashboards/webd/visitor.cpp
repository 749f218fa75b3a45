#include "dashboards/webd/visitor.hpp"

#include "heartbeat/base/descriptor.hpp"

#include <arpa/inet.h>
#include <cstring>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <optional>
#include <sys/socket.h>

namespace inquest::web {
namespace {

namespace ip = boost::asio::ip;

ip::tcp::endpoint unmapped(const ip::tcp::endpoint& end) {
    if (end.address().is_v4() || !end.address().to_v6().is_v4_mapped()) return end;
    return {ip::make_address_v4(ip::v4_mapped, end.address().to_v6()), end.port()};
}

void copy_address(const ip::address& address, void* to) {
    if (address.is_v4())
        std::memcpy(to, address.to_v4().to_bytes().data(), sizeof(in_addr));
    else
        std::memcpy(to, address.to_v6().to_bytes().data(), sizeof(in6_addr));
}

/// The socket of this host at `own` that is connected to `peer`, or else listens. See sock_diag(7).
std::optional<inet_diag_msg> find_socket(const ip::tcp::endpoint& own,
                                         const ip::tcp::endpoint& peer) {
    struct {
        nlmsghdr header;
        inet_diag_req_v2 wanted;
    } request{};
    request.header = {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, 0, 0};
    request.wanted.sdiag_family = own.address().is_v4() ? AF_INET : AF_INET6;
    request.wanted.sdiag_protocol = IPPROTO_TCP;
    request.wanted.id = {.idiag_sport = htons(own.port()),
                         .idiag_dport = htons(peer.port()),
                         .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
    copy_address(own.address(), request.wanted.id.idiag_src);
    copy_address(peer.address(), request.wanted.id.idiag_dst);
    struct {
        nlmsghdr header;
        inet_diag_msg found;
    } reply{};
    const Descriptor kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
    if (::send(kernel.get(), &request, sizeof request, 0) < 0 ||
        ::recv(kernel.get(), &reply, sizeof reply, MSG_DONTWAIT) != sizeof reply ||
        reply.header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
        return std::nullopt;
    return reply.found;
}

/// The owner of the client's socket, if that is on this host.
std::optional<uid_t> local_user(const ip::tcp::endpoint& client, const ip::tcp::endpoint& server) {
    const auto found = find_socket(client, server);
    // The kernel also finds a listener at the client's port, and calls a closed socket root's.
    if (!found || found->id.idiag_dport == 0 || found->idiag_inode == 0) return std::nullopt;
    return found->idiag_uid;
}

}  // namespace

std::string visitor_of(const ip::tcp::socket& socket) {
    boost::system::error_code ignored;
    const ip::tcp::endpoint client = unmapped(socket.remote_endpoint(ignored));
    if (const auto user = local_user(client, unmapped(socket.local_endpoint(ignored))))
        return "user " + std::to_string(*user);
    return client.address().is_loopback() ? "loopback" : client.address().to_string();
}

bool is_served_by_root(const ip::tcp::endpoint& address) {
    const auto listener = find_socket(address, {address.address(), 0});
    return listener && listener->idiag_inode != 0 && listener->idiag_uid == 0;
}

}  // namespace inquest::web
