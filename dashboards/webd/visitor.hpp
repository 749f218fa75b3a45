// Finds out who is at the other end of a connection.
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include <string>

namespace inquest::web {

/// The user of a client on this host, who could choose among many addresses; else the address.
/// It serves to give each client a fair share, and grants no rights.
std::string visitor_of(const boost::asio::ip::tcp::socket& socket);

/// Whether the socket that listens at this address of the host is root's.
bool is_served_by_root(const boost::asio::ip::tcp::endpoint& address);

}  // namespace inquest::web
