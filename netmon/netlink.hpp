// What each conversation with the kernel over libnl needs: a socket that is given back, and its
// errors. Inside this module alone.
#pragma once

#include "heartbeat/base/result.hpp"

#include <netlink/addr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>

#include <functional>
#include <linux/rtnetlink.h>
#include <memory>
#include <string>

namespace inquest::netmon {

struct SocketCloser {
    void operator()(nl_sock* socket) const { nl_socket_free(socket); }
};
using Socket = std::unique_ptr<nl_sock, SocketCloser>;

struct AddressReturner {
    void operator()(nl_addr* address) const { nl_addr_put(address); }
};
using NetAddress = std::unique_ptr<nl_addr, AddressReturner>;

/// Null: it is no IP address.
NetAddress parsed(const std::string& text);

/// libnl's error, negative as libnl returns it, with libnl's words.
tl::unexpected<std::error_code> netlink_failed(int code);

using Take = std::function<void(nl_msg&)>;
/// Each message that comes is given to `take`, which must stay where it is for as long as the
/// socket lives, and must not throw.
Result<Socket> connect(Take& take);

/// Asks for all things of a type, and takes them. Returns libnl's code.
int request(nl_sock* socket, int type);

/// The address in the attribute; empty if that is too short.
std::string text_of(int family, const nlattr& attribute);

/// Null if the message is about something else.
const rtmsg* route_in(nl_msg& message);
bool is_to_host(const rtmsg& route);

}  // namespace inquest::netmon
