// HTTP/1.1 for strangers: everything about a connection is bounded, and nothing is believed.
#pragma once

#include "heartbeat/config/http_endpoint.hpp"
#include "heartbeat/service/accept_backoff.hpp"
#include "heartbeat/web/live.hpp"
#include "heartbeat/web/site.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <cstddef>
#include <memory>

namespace inquest::web {

class Server {
 public:
    static constexpr long connections_max = 256;

    /// Throws Failure where nobody can be served there.
    Server(boost::asio::io_context& io, const config::HttpEndpoint& endpoint, Site& site,
           Live& live);

 private:
    void accept();

    boost::asio::ip::tcp::acceptor listening_;
    service::AcceptBackoff backoff_{listening_.get_executor()};
    Site& site_;
    Live& live_;
    std::shared_ptr<void> places_ = std::make_shared<int>();  ///< each connection holds one more
};

}  // namespace inquest::web
