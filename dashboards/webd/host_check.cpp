#include "dashboards/webd/host_check.hpp"

#include "dashboards/webd/address.hpp"

#include <boost/asio/ip/address.hpp>

#include <algorithm>
#include <cctype>
#include <utility>

namespace inquest::web {
namespace {

std::string canonical_name(std::string_view name) {
    if (name.ends_with('.')) name.remove_suffix(1);
    std::string lower(name);
    for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    return lower;
}

bool is_ip_address(std::string_view text) {
    boost::system::error_code error;
    boost::asio::ip::make_address(std::string(text), error);
    return !error;
}

}  // namespace

HostCheck::HostCheck(const std::string& address, std::vector<std::string> names)
    : names_(std::move(names)),
      is_on_(!names_.empty() || boost::asio::ip::make_address(address).is_loopback()) {
    for (std::string& name : names_) name = canonical_name(name);
}

bool HostCheck::allows(std::string_view host, std::string_view target) const {
    if (!is_on_ || host.empty() || split_target(target).path == "/metrics") return true;
    if (host.starts_with('[')) return is_ip_address(host.substr(1, host.find(']') - 1));
    const std::string name = canonical_name(host.substr(0, host.rfind(':')));
    // The whole of `host` is an address if a client leaves out the brackets of IPv6.
    return is_ip_address(host) || is_ip_address(name) || name == "localhost" ||
           name.ends_with(".localhost") || std::ranges::count(names_, name) > 0;
}

}  // namespace inquest::web
