// Asks the API of Proxmox VE whether a ticket's user may see the page. It remembers neither the
// ticket nor the answer.
#pragma once

#include "dashboards/webd/login_answer.hpp"
#include "dashboards/webd/turns.hpp"

#include <boost/asio/io_context.hpp>

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

namespace inquest::web {

class ProxmoxLogin {
 public:
    using Decided = std::function<void(Access)>;

    explicit ProxmoxLogin(boost::asio::io_context& io) : io_(io) {}

    /// `cookies` is the header Cookie. Calls `decided` once, now or later.
    void check(std::string_view cookies, const std::string& visitor, const Decided& decided);

 private:
    /// Proxmox delays each refusal by 3 s, so one visitor must not get all turns.
    static constexpr std::size_t visitor_checks_max = 32;

    boost::asio::io_context& io_;
    Turns turns_{4 * visitor_checks_max};
    std::multiset<std::string> waiting_;  ///< the visitor of each open check
};

}  // namespace inquest::web
