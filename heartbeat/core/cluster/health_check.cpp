#include "heartbeat/core/cluster/health_check.hpp"

#include "heartbeat/base/numbers.hpp"

namespace inquest {
namespace {

using ParsedCheck = tl::expected<HealthCheck, std::string>;

ParsedCheck tcp_check(std::string_view rest) {
    const std::size_t colon = rest.rfind(':');
    const std::string_view port = colon == rest.npos ? rest : rest.substr(colon + 1);
    std::string_view address = colon == rest.npos ? "" : rest.substr(0, colon);
    if (address.starts_with('[') && address.ends_with(']'))
        address = address.substr(1, address.size() - 2);
    HealthCheck check{HealthCheck::Kind::tcp, std::string(address)};
    check.port = parse_number<std::uint16_t>(port).value_or(0);
    if (check.port == 0)
        return tl::unexpected<std::string>("write tcp:PORT or tcp:ADDRESS:PORT, such as tcp:5432");
    return check;
}

ParsedCheck http_check(std::string_view url) {
    if (!url.starts_with("http://") && !url.starts_with("https://")) url.remove_prefix(5);
    const bool has_scheme = url.starts_with("http://") || url.starts_with("https://");
    const std::string_view rest = has_scheme ? url.substr(url.find("//") + 2) : url;
    const std::string_view host = rest.substr(0, rest.find_first_of("/?#"));
    if (host.empty() || url.find(' ') != url.npos)
        return tl::unexpected<std::string>("write a URL, such as http://192.0.2.80/health");
    if (host.find('@') != host.npos)
        return tl::unexpected<std::string>(
            "write the URL without a password, since all users can read it; or name a program");
    return HealthCheck{HealthCheck::Kind::http, (has_scheme ? "" : "http://") + std::string(url)};
}

}  // namespace

ParsedCheck parse_health_check(std::string_view text) {
    if (text == "agent") return HealthCheck{};
    if (text.starts_with("tcp:")) return tcp_check(text.substr(4));
    if (text.starts_with("http:") || text.starts_with("https://")) return http_check(text);
    if (text.starts_with('/')) return HealthCheck{HealthCheck::Kind::program, std::string(text)};
    return tl::unexpected<std::string>(
        "write agent, tcp:PORT, http:URL, the full path of a program, or none");
}

}  // namespace inquest
