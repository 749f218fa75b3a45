#include "dashboards/webd/connection.hpp"

#include <boost/asio/ssl/error.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/tcp_stream.hpp>

#include <optional>

namespace inquest::web {
namespace {

constexpr std::string_view https_hint =
    "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n"
    "This port serves only HTTPS. Begin the address with https://\n";

bool is_plain_request(boost::system::error_code error) {
    return error.category() == boost::asio::error::get_ssl_category() &&
           ERR_GET_REASON(static_cast<unsigned>(error.value())) == SSL_R_HTTP_REQUEST;
}

}  // namespace

struct Connection::Layers {
    explicit Layers(boost::asio::ip::tcp::socket socket) : plain(std::move(socket)) {}

    boost::beast::tcp_stream plain;
    std::optional<boost::asio::ssl::stream<boost::beast::tcp_stream&>> tls;
};

Connection::Connection(boost::asio::ip::tcp::socket socket, TlsContext* tls)
    : layers_(std::make_unique<Layers>(std::move(socket))) {
    if (tls == nullptr) return;
    layers_->tls.emplace(layers_->plain, *tls);
    // A response is several records, and the last one must not wait for an acknowledgement.
    boost::system::error_code ignored;
    layers_->plain.socket().set_option(boost::asio::ip::tcp::no_delay(true), ignored);
}

Connection::Connection(Connection&& other) noexcept = default;
Connection::~Connection() = default;

void Connection::expires_after(Duration time) { layers_->plain.expires_after(time); }

void Connection::shake_hands(const Done& done) {
    if (!layers_->tls) return done({}, 0);
    layers_->tls->async_handshake(
        boost::asio::ssl::stream_base::server, [this, done](boost::system::error_code error) {
            if (!is_plain_request(error)) return done(error, 0);
            boost::asio::async_write(
                layers_->plain, boost::asio::buffer(https_hint.data(), https_hint.size()),
                [done, error](boost::system::error_code, std::size_t) { done(error, 0); });
        });
}

void Connection::read_some(boost::asio::mutable_buffer buffer, Done done) {
    if (layers_->tls) return layers_->tls->async_read_some(buffer, std::move(done));
    layers_->plain.async_read_some(buffer, std::move(done));
}

void Connection::write(std::string_view text, Done done) {
    const boost::asio::const_buffer buffer(text.data(), text.size());
    if (layers_->tls) return boost::asio::async_write(*layers_->tls, buffer, std::move(done));
    boost::asio::async_write(layers_->plain, buffer, std::move(done));
}

void Connection::end_sending() {
    boost::system::error_code ignored;
    layers_->plain.socket().shutdown(boost::asio::socket_base::shutdown_send, ignored);
}

void Connection::close() { layers_->plain.close(); }

Connection::executor_type Connection::get_executor() noexcept {
    return layers_->plain.get_executor();
}

}  // namespace inquest::web
