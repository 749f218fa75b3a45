#include "heartbeat/web/server.hpp"

#include "heartbeat/service/failure.hpp"

#include <boost/asio/ip/address.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http.hpp>
#include <fmt/format.h>

#include <chrono>
#include <optional>
#include <string_view>
#include <utility>

namespace inquest::web {
namespace {

using namespace std::chrono_literals;
using boost::asio::ip::tcp;
namespace beast = boost::beast;
namespace http = beast::http;

constexpr std::uint32_t header_bytes_max = 8 * 1024;
/// For a request from its first byte to its last, and for the rest between two of them.
constexpr auto request_time_max = 10s;
constexpr auto response_time_max = 30s;

/// The page is its own files and nothing else; nobody frames it.
constexpr std::string_view policy =
    "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

class Session : public std::enable_shared_from_this<Session> {
 public:
    Session(tcp::socket socket, std::shared_ptr<void> place, Site& site, Live& live)
        : stream_(std::move(socket)), place_(std::move(place)), site_(site), live_(live) {}

    void read() {
        parser_.emplace();
        parser_->header_limit(header_bytes_max);
        parser_->body_limit(std::uint64_t{0});
        stream_.expires_after(request_time_max);
        http::async_read(stream_, buffer_, *parser_,
                         [self = shared_from_this()](beast::error_code error, std::size_t) {
                             self->take(error);
                         });
    }

 private:
    void take(beast::error_code error) {
        if (error) return refuse(error);
        const auto& request = parser_->get();
        const bool is_head = request.method() == http::verb::head;
        if (request.method() != http::verb::get && !is_head)
            return write({405, "text/plain", "this server is read-only\n"});
        const std::string_view target(request.target().data(), request.target().size());
        if (target == "/api/live" && !is_head)
            return live_.join(std::move(stream_), std::move(place_));
        site_.answer(target, [self = shared_from_this()](Response response) {
            self->write(std::move(response));
        });
    }

    /// What is no HTTP gets one answer; who has gone, or took too long, gets none.
    void refuse(beast::error_code error) {
        const bool is_http_error =
            error.category() == make_error_code(http::error::bad_method).category();
        if (!is_http_error || error == http::error::end_of_stream) return;
        const bool is_long = error == http::error::header_limit ||
                             error == http::error::body_limit ||
                             error == http::error::buffer_overflow;
        parser_.emplace();  // nothing of it is believed, nor that the connection may stay
        is_last_ = true;
        write({is_long ? 431U : 400U, "text/plain", "unsupported request\n"});
    }

    void write(Response response) {
        const auto& request = parser_->get();
        response_ = {};
        response_.result(response.status);
        response_.version(11);
        response_.keep_alive(!is_last_ && request.keep_alive());
        response_.set(http::field::content_type, response.type);
        response_.set(http::field::cache_control, "no-store");
        response_.set("Content-Security-Policy", policy);
        response_.set("X-Content-Type-Options", "nosniff");
        response_.set("Referrer-Policy", "no-referrer");
        if (response.status == 405) response_.set(http::field::allow, "GET, HEAD");
        response_.content_length(response.body.size());
        if (request.method() != http::verb::head) response_.body() = std::move(response.body);
        stream_.expires_after(response_time_max);
        http::async_write(stream_, response_,
                          [self = shared_from_this()](beast::error_code error, std::size_t) {
                              if (!error && self->response_.keep_alive()) return self->read();
                              beast::error_code ignored;
                              self->stream_.socket().shutdown(tcp::socket::shutdown_send, ignored);
                          });
    }

    beast::tcp_stream stream_;
    std::shared_ptr<void> place_;
    Site& site_;
    Live& live_;
    beast::flat_buffer buffer_{header_bytes_max};
    std::optional<http::request_parser<http::empty_body>> parser_;
    http::response<http::string_body> response_;
    bool is_last_ = false;
};

}  // namespace

Server::Server(boost::asio::io_context& io, const config::HttpEndpoint& endpoint, Site& site,
               Live& live)
    : listening_(io), site_(site), live_(live) {
    boost::system::error_code error;
    const tcp::endpoint here(boost::asio::ip::make_address(endpoint.address), endpoint.port);
    listening_.open(here.protocol(), error);
    if (!error) listening_.set_option(tcp::acceptor::reuse_address(true), error);
    if (!error) listening_.bind(here, error);
    if (!error) listening_.listen(tcp::acceptor::max_listen_connections, error);
    if (error)
        throw service::Failure(fmt::format("{}: {}: set another `http` in node.toml",
                                           to_text(endpoint), error.message()));
    accept();
}

void Server::accept() {
    listening_.async_accept([this](boost::system::error_code error, tcp::socket socket) {
        if (error == boost::asio::error::operation_aborted) return;
        if (error) return backoff_.retry_later(error.value(), [this] { accept(); });
        // Whoever comes when all places are taken is let go at once, and costs nothing more.
        if (places_.use_count() <= connections_max)
            std::make_shared<Session>(std::move(socket), places_, site_, live_)->read();
        accept();
    });
}

}  // namespace inquest::web
