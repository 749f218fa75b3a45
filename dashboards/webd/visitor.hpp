// Tells the clients of the port apart, so that each gets a fair share. It grants no rights.
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include <string>

namespace inquest::web {

/// The user of a client on this host, who could choose among many addresses; else the address.
std::string visitor_of(const boost::asio::ip::tcp::socket& socket);

}  // namespace inquest::web
