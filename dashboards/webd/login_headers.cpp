#include "dashboards/webd/login_headers.hpp"

#include <algorithm>
#include <cctype>

namespace inquest::web {

std::string_view ticket_in(std::string_view cookies) {
    constexpr std::string_view name = "PVEAuthCookie=";
    while (!cookies.empty()) {
        std::string_view cookie = cookies.substr(0, cookies.find(';'));
        cookies.remove_prefix(std::min(cookie.size() + 1, cookies.size()));
        if (cookie.starts_with(' ')) cookie.remove_prefix(1);
        const auto is_visible = [](unsigned char c) { return c > ' ' && c < 0x7f; };
        if (cookie.starts_with(name) && std::ranges::all_of(cookie, is_visible))
            return cookie.substr(name.size());
    }
    return {};
}

std::string proxmox_url(std::string_view host) {
    if (!host.ends_with(']')) host = host.substr(0, host.rfind(':'));
    const auto is_plain = [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
               std::string_view("-._:[]").find(c) != std::string_view::npos;
    };
    if (host.empty() || !std::ranges::all_of(host, is_plain)) return "";
    return std::string("https://").append(host).append(":8006/");
}

}  // namespace inquest::web
