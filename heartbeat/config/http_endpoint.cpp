#include "heartbeat/config/http_endpoint.hpp"

#include "heartbeat/base/ip_address.hpp"
#include "heartbeat/base/numbers.hpp"

namespace inquest::config {

std::optional<HttpEndpoint> parse_http_endpoint(std::string_view written) {
    const std::size_t colon = written.rfind(':');
    if (colon == std::string_view::npos) return std::nullopt;
    std::string_view address = written.substr(0, colon);
    const std::uint16_t port = parse_number<std::uint16_t>(written.substr(colon + 1)).value_or(0);
    const bool in_brackets = address.starts_with('[') && address.ends_with(']');
    if (in_brackets) address = address.substr(1, address.size() - 2);
    const auto ip = parse_ip(address);
    if (!ip || ip->is_v6() != in_brackets || port == 0) return std::nullopt;
    return HttpEndpoint{std::string(address), port};
}

std::string to_text(const HttpEndpoint& endpoint) {
    return endpoint_text(endpoint.address, endpoint.port);
}

}  // namespace inquest::config
