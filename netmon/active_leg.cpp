#include "netmon/active_leg.hpp"

#include "netmon/netlink.hpp"

#include <netlink/attr.h>
#include <netlink/errno.h>

#include <linux/if_link.h>
#include <linux/rtnetlink.h>

namespace inquest::netmon {

Result<void> set_active_leg(LinkIndex bond, LinkIndex leg) {
    Take ignore = [](nl_msg&) {};
    const Result<Socket> socket = connect(ignore);
    if (!socket) return tl::unexpected(socket.error());
    // RTM_SETLINK would ignore the attributes of a bond.
    nl_msg* const message = nlmsg_alloc_simple(RTM_NEWLINK, 0);
    if (message == nullptr) return netlink_failed(-NLE_NOMEM);
    // A new message has a page of room, so these calls cannot fail.
    ifinfomsg header{};
    header.ifi_index = bond.value;
    nlmsg_append(message, &header, sizeof header, NLMSG_ALIGNTO);
    nlattr* const info = nla_nest_start(message, IFLA_LINKINFO);
    nla_put_string(message, IFLA_INFO_KIND, "bond");
    nlattr* const data = nla_nest_start(message, IFLA_INFO_DATA);
    nla_put_s32(message, IFLA_BOND_ACTIVE_SLAVE, leg.value);
    nla_nest_end(message, data);
    nla_nest_end(message, info);
    // This call frees the message.
    if (const int code = nl_send_sync(socket->get(), message); code < 0)
        return netlink_failed(code);
    return {};
}

}  // namespace inquest::netmon
