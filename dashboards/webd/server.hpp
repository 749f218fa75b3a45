// HTTP/1.1 for strangers: everything about a connection is bounded, and nothing is believed.
#pragma once

#include "dashboards/webd/host_check.hpp"
#include "dashboards/webd/live.hpp"
#include "dashboards/webd/site.hpp"
#include "heartbeat/config/http_endpoint.hpp"
#include "heartbeat/service/accept_backoff.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace inquest::web {

class Server {
 public:
    static constexpr std::size_t connections_max = 256;  ///< without the streams of Live

    /// Throws Failure where nobody can be served there.
    Server(boost::asio::io_context& io, const config::HttpEndpoint& endpoint, HostCheck hosts,
           Site& site, Live& live);

 private:
    class Session;

    void accept();
    void admit(boost::asio::ip::tcp::socket socket);
    bool make_room(const std::string& visitor);

    boost::asio::ip::tcp::acceptor listening_;
    service::AcceptBackoff backoff_{listening_.get_executor()};
    HostCheck hosts_;
    Site& site_;
    Live& live_;
    std::vector<std::weak_ptr<Session>> sessions_;  ///< oldest first
};

}  // namespace inquest::web
