#include "dashboards/webd/proxmox_login.hpp"

#include "dashboards/webd/login_headers.hpp"
#include "dashboards/webd/visitor.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

namespace inquest::web {
namespace {

namespace http = boost::beast::http;

constexpr std::uint16_t pvedaemon_port = 85;
constexpr std::chrono::seconds check_time_max{8};
/// An administrator's permissions take 1 KiB for each guest in a pool.
constexpr std::size_t response_bytes_max = 16 * 1024 * 1024;

/// Null unless the request has succeeded.
nlohmann::json data_in(const std::string& body) {
    auto reply = nlohmann::json::parse(body, nullptr, false);
    return reply.contains("data") ? std::move(reply.at("data")) : nlohmann::json();
}

/// Refuses a user whom an ACL may except from a guest. The permissions omit each path on which
/// the user has none, so the ACLs must name those paths.
Access access_to_each_guest(const nlohmann::json& permissions, const nlohmann::json& acls) {
    const auto has = [&](const std::string& path, const char* name) {
        return permissions.contains(path) && permissions.at(path).contains(name);
    };
    // NoAccess leaves no privilege on its path, and a role that propagates hides it below.
    const auto passes_a_role_down = [&](const std::string& path) {
        if (!permissions.contains(path)) return false;
        const nlohmann::json& flags = permissions.at(path);
        return std::find(flags.begin(), flags.end(), 1) != flags.end();
    };
    const auto may_except = [&](const nlohmann::json& acl) {
        if (!acl.contains("path") || !acl.at("path").is_string() || !acl.contains("roleid"))
            return true;
        const auto path = acl.at("path").get<std::string>();
        if (path.starts_with("/vms/")) return !has(path, "VM.Audit");
        // NoAccess on a pool, also an inherited one, overrides the roles on its guests.
        return acl.at("roleid") == "NoAccess" && (path == "/" || path.starts_with("/pool")) &&
               !passes_a_role_down(path);
    };
    if (!acls.is_array()) return Access::unchecked;
    // Without this privilege the list of ACLs is incomplete.
    return has("/access", "Sys.Audit") && std::none_of(acls.begin(), acls.end(), may_except)
               ? Access::granted
               : Access::no_privilege;
}

/// Asks pvedaemon for the permissions, then for the ACLs. Lives as long as it waits for something.
class TicketCheck : public std::enable_shared_from_this<TicketCheck> {
 public:
    TicketCheck(boost::asio::io_context& io, std::string_view ticket, ProxmoxLogin::Decided decided)
        : socket_(io), timer_(io), decided_(std::move(decided)) {
        request_.set(http::field::host, "localhost");
        request_.set(http::field::connection, "close");
        request_.set(http::field::cookie, fmt::format("PVEAuthCookie={}", ticket));
    }

    void start() {
        timer_.expires_after(check_time_max);
        timer_.async_wait([self = shared_from_this()](Code) { self->end(Access::unchecked); });
        connect();
    }

 private:
    using Code = boost::system::error_code;

    void connect() {
        response_.emplace().body_limit(response_bytes_max);
        socket_.async_connect(api_, [self = shared_from_this()](Code error) {
            if (error || !is_served_by_root(self->api_)) return self->end(Access::unchecked);
            self->send();
        });
    }

    void send() {
        http::async_write(socket_, request_, [self = shared_from_this()](Code error, std::size_t) {
            if (error) return self->end(Access::unchecked);
            http::async_read(self->socket_, self->buffer_, *self->response_,
                             [self](Code failure, std::size_t) { self->judge(failure); });
        });
    }

    void judge(Code error) {
        if (error || !decided_) return end(Access::unchecked);
        const auto& response = response_->get();
        if (!permissions_.is_null())
            return end(access_to_each_guest(permissions_, data_in(response.body())));
        for (const Privilege& needed : page_privileges) {
            const Access access = access_in(response.result_int(), response.body(), needed);
            if (access != Access::granted) return end(access);
        }
        permissions_ = data_in(response.body());
        Code ignored;
        socket_.close(ignored);
        request_.target("/api2/json/access/acl");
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
    nlohmann::json permissions_;  ///< null until they have granted `page_privileges`
    http::request<http::empty_body> request_{http::verb::get, "/api2/json/access/permissions", 10};
    boost::beast::flat_buffer buffer_;
    std::optional<http::response_parser<http::string_body>> response_;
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
