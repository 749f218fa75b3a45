#include "netmon/netlink.hpp"

#include <netlink/attr.h>
#include <netlink/errno.h>
#include <netlink/route/rtnl.h>

#include <arpa/inet.h>
#include <array>
#include <linux/rtnetlink.h>
#include <string>
#include <sys/socket.h>
#include <system_error>

namespace inquest::netmon {
namespace {

/// libnl's error numbers (positive here) with libnl's words.
class NetlinkCategory : public std::error_category {
 public:
    const char* name() const noexcept override { return "netlink"; }
    std::string message(int number) const override { return nl_geterror(number); }
};

/// Called by libnl. No exception may pass through C.
int hand_on(nl_msg* message, void* argument) noexcept {
    (*static_cast<const Take*>(argument))(*message);
    return NL_OK;
}

}  // namespace

NetAddress parsed(const std::string& text) {
    for (const int family : {AF_INET, AF_INET6}) {
        nl_addr* address = nullptr;
        if (nl_addr_parse(text.c_str(), family, &address) == 0) return NetAddress(address);
    }
    return {};
}

tl::unexpected<std::error_code> netlink_failed(int code) {
    static const NetlinkCategory category;
    return tl::unexpected(std::error_code(-code, category));
}

Result<Socket> connect(Take& take) {
    Socket socket(nl_socket_alloc());
    if (socket == nullptr) return netlink_failed(-NLE_NOMEM);
    nl_socket_modify_cb(socket.get(), NL_CB_VALID, NL_CB_CUSTOM, hand_on, &take);
    nl_socket_enable_msg_peek(socket.get());  // a link with many attributes has a long message
    if (const int code = nl_connect(socket.get(), NETLINK_ROUTE); code < 0) {
        return netlink_failed(code);
    }
    return socket;
}

int request(nl_sock* socket, int type) {
    const int sent = nl_rtgen_request(socket, type, AF_UNSPEC, NLM_F_DUMP);
    return sent < 0 ? sent : nl_recvmsgs_default(socket);
}

std::string text_of(int family, const nlattr& attribute) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    const int bytes = family == AF_INET ? 4 : 16;
    if (nla_len(&attribute) < bytes) return {};
    ::inet_ntop(family, nla_data(&attribute), text.data(), text.size());
    return text.data();
}

const rtmsg* route_in(nl_msg& message) {
    const nlmsghdr* const header = nlmsg_hdr(&message);
    if (header->nlmsg_type != RTM_NEWROUTE || nlmsg_valid_hdr(header, sizeof(rtmsg)) == 0)
        return nullptr;
    return static_cast<const rtmsg*>(nlmsg_data(header));
}

bool is_to_host(const rtmsg& route) {
    return (route.rtm_family == AF_INET && route.rtm_dst_len == 32) ||
           (route.rtm_family == AF_INET6 && route.rtm_dst_len == 128);
}

}  // namespace inquest::netmon
