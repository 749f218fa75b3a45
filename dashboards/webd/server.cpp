#include "dashboards/webd/server.hpp"

#include "dashboards/webd/login_page.hpp"
#include "dashboards/webd/visitor.hpp"
#include "heartbeat/base/service/failure.hpp"
#include "heartbeat/base/service/fair_share.hpp"
#include "heartbeat/base/service/log_line.hpp"
#include "heartbeat/config/proxmox_page.hpp"

#include <boost/asio/ip/address.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <sstream>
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
/// A live stream behind the log-in ends after this, so that the browser shows its ticket again.
constexpr auto admitted_stream_time = 30s;
constexpr auto listen_interval = 5s;
constexpr auto certificate_interval = 10s;

/// The page is its own files and nothing else; nobody frames it.
constexpr std::string_view policy =
    "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

constexpr const char* unknown_host =
    "This page is not served under this host name. Add the name to `http_names` in "
    "/etc/inquest/node.toml, and restart inquest-webd.\n";

}  // namespace

class Server::Session : public std::enable_shared_from_this<Session> {
 public:
    Session(Connection stream, std::string visitor, Server& server)
        : stream_(std::move(stream)), visitor_(std::move(visitor)), server_(server) {}

    const std::string& visitor() const { return visitor_; }
    bool awaits_answer() const { return awaits_answer_; }
    void close() { stream_.close(); }

    void start() {
        stream_.expires_after(request_time_max);
        stream_.shake_hands([self = shared_from_this()](beast::error_code error, std::size_t) {
            if (!error) self->read();
        });
    }

 private:
    std::string_view target() const { return parser_->get().target(); }
    std::string_view header(http::field name) const { return parser_->get()[name]; }
    bool is_head() const { return parser_->get().method() == http::verb::head; }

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

    void take(beast::error_code error) {
        if (error) return refuse(error);
        if (parser_->get().method() != http::verb::get && !is_head())
            return write({405, "text/plain", "this server is read-only\n"});
        if (server_.login_ != nullptr) return check_login();
        if (!server_.hosts_->allows(header(http::field::host), target()))
            return write({421, "text/plain", unknown_host});
        answer(Live::Deadline::max());
    }

    void check_login() {
        if (target() == login_style_target) return write(login_style());
        awaits_answer_ = true;
        server_.login_->check(header(http::field::cookie), visitor_,
                              [self = shared_from_this()](Access access) { self->follow(access); });
    }

    void follow(Access access) {
        awaits_answer_ = false;
        if (access != Access::granted)
            return write(login_refusal(access, header(http::field::host), target()));
        answer(std::chrono::steady_clock::now() + admitted_stream_time);
    }

    void answer(Live::Deadline stream_until) {
        if (target() == "/api/live" && !is_head())
            return server_.live_.join(std::move(stream_), visitor_, stream_until);
        awaits_answer_ = true;
        const Reply reply = [self = shared_from_this()](const Response& response) {
            self->awaits_answer_ = false;
            self->write(response);
        };
        server_.site_.answer(target(), reply, visitor_);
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

    std::string header_for(const Response& response) const {
        http::response<http::empty_body> fields;
        fields.result(response.status);
        fields.keep_alive(!is_last_);
        fields.set(http::field::content_type, response.type);
        fields.set(http::field::cache_control, "no-store");
        fields.set("Content-Security-Policy", policy);
        fields.set("X-Content-Type-Options", "nosniff");
        fields.set("Referrer-Policy", "no-referrer");
        if (response.status == 405) fields.set(http::field::allow, "GET, HEAD");
        fields.content_length(response.body.size());
        std::ostringstream text;
        text << fields.base();
        return text.str();
    }

    void write(const Response& response) {
        is_last_ = is_last_ || !parser_->get().keep_alive();
        response_ = header_for(response);
        if (!is_head()) response_ += response.body;
        stream_.expires_after(response_time_max);
        stream_.write(response_, [self = shared_from_this()](beast::error_code error, std::size_t) {
            if (!error && !self->is_last_) return self->read();
            self->stream_.end_sending();
        });
    }

    Connection stream_;
    std::string visitor_;
    Server& server_;
    beast::flat_buffer buffer_{header_bytes_max};
    std::optional<http::request_parser<http::empty_body>> parser_;
    std::string response_;
    bool awaits_answer_ = false;
    bool is_last_ = false;
};

Server::Server(boost::asio::io_context& io, const config::HttpEndpoint& endpoint, HostCheck hosts,
               Site& site, Live& live)
    : listening_(io), hosts_(std::move(hosts)), site_(site), live_(live) {
    if (const auto error = listen(endpoint))
        throw service::Failure(
            fmt::format("{}: {}: set another `http` in node.toml, unless inquest-webd runs already",
                        to_text(endpoint), error.message()));
}

Server::Server(boost::asio::io_context& io, const config::HttpEndpoint& endpoint,
               ProxmoxLogin& login, Site& site, Live& live)
    : listening_(io),
      certificate_(config::page_certificate_file),
      login_(&login),
      site_(site),
      live_(live) {
    opening_.emplace("/run/inquest-webd", "inquest-webd", "cannot serve the page for Proxmox VE");
    listen_or_retry(endpoint);
    watch_certificate();
}

/// A bad certificate, and its repair, must show without a visitor.
void Server::watch_certificate() {
    next_look_.expires_after(certificate_interval);
    next_look_.async_wait([this](boost::system::error_code error) {
        if (error) return;
        certificate_->context();
        watch_certificate();
    });
}

void Server::listen_or_retry(const config::HttpEndpoint& endpoint) {
    const auto refusal = listen(endpoint);
    if (!refusal) return opening_->succeed();
    const std::string why =
        fmt::format("{}: {}: waiting for it; or set another `proxmox_page` in node.toml",
                    to_text(endpoint), refusal.message());
    if (opening_->fail(why)) service::log_warning("inquest-webd", why);
    listening_.close();
    next_try_.expires_after(listen_interval);
    next_try_.async_wait([this, endpoint](boost::system::error_code error) {
        if (!error) listen_or_retry(endpoint);
    });
}

boost::system::error_code Server::listen(const config::HttpEndpoint& endpoint) {
    boost::system::error_code error;
    const tcp::endpoint here(boost::asio::ip::make_address(endpoint.address), endpoint.port);
    listening_.open(here.protocol(), error);
    if (!error) listening_.set_option(tcp::acceptor::reuse_address(true), error);
    if (!error) listening_.bind(here, error);
    if (!error) listening_.listen(tcp::acceptor::max_listen_connections, error);
    if (error) return error;
    service::log_line(
        "inquest-webd",
        fmt::format("serves {}://{}/", certificate_ ? "https" : "http", to_text(endpoint)));
    accept();
    return {};
}

void Server::accept() {
    listening_.async_accept([this](boost::system::error_code error, tcp::socket socket) {
        if (error == boost::asio::error::operation_aborted) return;
        if (error) return backoff_.retry_later(error.value(), [this] { accept(); });
        admit(std::move(socket));
        accept();
    });
}

void Server::admit(tcp::socket socket) {
    TlsContext* const tls = certificate_ ? certificate_->context() : nullptr;
    if (certificate_ && tls == nullptr) return;
    std::string visitor = visitor_of(socket);
    if (!make_room(visitor)) return;
    const auto session =
        std::make_shared<Session>(Connection(std::move(socket), tls), std::move(visitor), *this);
    sessions_.push_back(session);
    session->start();
}

/// The visitor with the most connections loses the oldest. That may be the newcomer itself: a proxy
/// is one visitor, and its slow clients must not lock out the rest.
bool Server::make_room(const std::string& visitor) {
    std::erase_if(sessions_, [](const auto& one) { return one.expired(); });
    if (sessions_.size() < connections_max) return true;
    const auto owner_of = [](const auto& one) { return one.lock()->visitor(); };
    auto loser = service::over_fair_share(sessions_, visitor, owner_of);
    if (loser == sessions_.end()) {
        const bool is_new = std::ranges::count(sessions_, visitor, owner_of) == 0;
        loser = std::ranges::find_if(sessions_, [&](const auto& one) {
            return !one.lock()->awaits_answer() && (is_new || owner_of(one) == visitor);
        });
    }
    if (loser == sessions_.end()) return false;
    loser->lock()->close();
    sessions_.erase(loser);
    return true;
}

}  // namespace inquest::web
