#include "dashboards/webd/proxmox_login.hpp"

#include "dashboards/webd/login_headers.hpp"
#include "dashboards/webd/visitor.hpp"

#include <boost/asio/read.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <fmt/format.h>

#include <chrono>
#include <memory>
#include <utility>

namespace inquest::web {
namespace {

constexpr std::uint16_t pvedaemon_port = 85;
constexpr std::chrono::seconds check_time_max{8};
constexpr std::size_t permissions_bytes_max = 64 * 1024;

/// With HTTP/1.0 the response has no chunks, and ends with the connection.
std::string permissions_request(std::string_view ticket, std::string_view path) {
    return fmt::format(
        "GET /api2/json/access/permissions?path={} HTTP/1.0\r\n"
        "Host: localhost\r\nConnection: close\r\nCookie: PVEAuthCookie={}\r\n\r\n",
        path, ticket);
}

/// One request to pvedaemon for each privilege. Lives as long as it waits for something.
class TicketCheck : public std::enable_shared_from_this<TicketCheck> {
 public:
    TicketCheck(boost::asio::io_context& io, std::string_view ticket, ProxmoxLogin::Decided decided)
        : socket_(io), timer_(io), ticket_(ticket), decided_(std::move(decided)) {}

    void start() {
        timer_.expires_after(check_time_max);
        timer_.async_wait([self = shared_from_this()](Code) { self->end(Access::unchecked); });
        connect();
    }

 private:
    using Code = boost::system::error_code;

    void connect() {
        request_ = permissions_request(ticket_, page_privileges.at(granted_).path);
        response_.clear();
        socket_.async_connect(api_, [self = shared_from_this()](Code error) {
            if (error || !is_served_by_root(self->api_)) return self->end(Access::unchecked);
            self->send();
        });
    }

    void send() {
        boost::asio::async_write(socket_, boost::asio::buffer(request_),
                                 [self = shared_from_this()](Code error, std::size_t) {
                                     if (error) return self->end(Access::unchecked);
                                     self->receive();
                                 });
    }

    void receive() {
        boost::asio::async_read(socket_,
                                boost::asio::dynamic_buffer(response_, permissions_bytes_max),
                                [self = shared_from_this()](Code, std::size_t) { self->judge(); });
    }

    void judge() {
        const Access access = access_in(response_, page_privileges.at(granted_));
        if (access != Access::granted || !decided_ || ++granted_ == page_privileges.size())
            return end(access);
        Code ignored;
        socket_.close(ignored);
        connect();
    }

    void end(Access access) {
        timer_.cancel();
        Code ignored;
        socket_.close(ignored);
        if (const auto decided = std::exchange(decided_, nullptr)) decided(access);
    }

    boost::asio::ip::tcp::endpoint api_{boost::asio::ip::address_v4::loopback(), pvedaemon_port};
    boost::asio::ip::tcp::socket socket_;
    boost::asio::steady_timer timer_;
    std::string ticket_;
    std::size_t granted_ = 0;  ///< of `page_privileges`
    std::string request_;
    std::string response_;
    ProxmoxLogin::Decided decided_;  ///< empty: it is over
};

}  // namespace

void ProxmoxLogin::check(std::string_view cookies, const std::string& visitor,
                         const Decided& decided) {
    const std::string_view ticket = ticket_in(cookies);
    if (ticket.empty()) return decided(Access::no_login);
    if (waiting_.count(visitor) >= visitor_checks_max) return decided(Access::unchecked);
    const auto place = waiting_.insert(visitor);
    const auto asking =
        std::make_shared<TicketCheck>(io_, ticket, [this, place, decided](Access access) {
            waiting_.erase(place);
            turns_.finish();
            decided(access);
        });
    if (turns_.add(visitor, [asking] { asking->start(); })) return;
    waiting_.erase(place);
    decided(Access::unchecked);
}

}  // namespace inquest::web
