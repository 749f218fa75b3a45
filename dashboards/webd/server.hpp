// HTTP/1.1 for strangers: everything about a connection is bounded, and nothing is believed.
#pragma once

#include "dashboards/webd/host_check.hpp"
#include "dashboards/webd/live.hpp"
#include "dashboards/webd/node_certificate.hpp"
#include "dashboards/webd/proxmox_login.hpp"
#include "dashboards/webd/site.hpp"
#include "heartbeat/base/files/failed_step.hpp"
#include "heartbeat/base/service/accept_backoff.hpp"
#include "heartbeat/config/http_endpoint.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace inquest::web {

class Server {
 public:
    static constexpr std::size_t connections_max = 256;  ///< without the streams of Live

    /// Plain HTTP for everybody. Throws Failure where nobody can be served there.
    Server(boost::asio::io_context& io, const config::HttpEndpoint& endpoint, HostCheck hosts,
           Site& site, Live& live);
    /// HTTPS for those whom `login` admits. It waits for an address that is missing or taken.
    Server(boost::asio::io_context& io, const config::HttpEndpoint& endpoint, ProxmoxLogin& login,
           Site& site, Live& live);

 private:
    class Session;

    boost::system::error_code listen(const config::HttpEndpoint& endpoint);
    void listen_or_retry(const config::HttpEndpoint& endpoint);
    void watch_certificate();
    void accept();
    void admit(boost::asio::ip::tcp::socket socket);
    bool make_room(const std::string& visitor);

    boost::asio::ip::tcp::acceptor listening_;
    service::AcceptBackoff backoff_{listening_.get_executor()};
    boost::asio::steady_timer next_try_{listening_.get_executor()};
    boost::asio::steady_timer next_look_{listening_.get_executor()};
    std::optional<HostCheck> hosts_;  ///< a log-in needs none: a foreign name gets no cookie
    std::optional<NodeCertificate> certificate_;
    std::optional<files::FailedStep> opening_;  ///< only of the server that waits for its address
    ProxmoxLogin* login_ = nullptr;
    Site& site_;
    Live& live_;
    std::vector<std::weak_ptr<Session>> sessions_;  ///< oldest first
};

}  // namespace inquest::web
