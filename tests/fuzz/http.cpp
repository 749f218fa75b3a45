// The parts of a request that inquest-webd parses itself.
#include "dashboards/webd/address.hpp"
#include "dashboards/webd/host_check.hpp"
#include "dashboards/webd/login_headers.hpp"
#include "dashboards/webd/route.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "tests/fuzz/formats.hpp"

namespace inquest::fuzz {
namespace {

void check_target(Input input) {
    using Kind = web::Route::Kind;
    const web::Route route = web::route_of(input);
    INQUEST_ASSERT((route.kind == Kind::no_path) == !input.starts_with('/'));
    if (route.kind == Kind::explain) {
        INQUEST_ASSERT(!route.name.empty() && route.name.size() <= vm_name_bytes_max);
        INQUEST_ASSERT(!has_control(route.name));
    }
    if (const auto since = web::seconds_of(route.query, "since"); since && *since)
        INQUEST_ASSERT(**since >= Duration::zero());
    static const web::HostCheck hosts("127.0.0.1", {});
    INQUEST_ASSERT(hosts.allows("foreign.example", input) == (route.kind == Kind::metrics));
}

void check_host(Input input) {
    static const web::HostCheck hosts("127.0.0.1", {"n1.example.org"});
    INQUEST_ASSERT(hosts.allows(input, "/metrics"));
    hosts.allows(input, "/");
    INQUEST_ASSERT(web::proxmox_url(input).find_first_of("\"<>&@ ") == Input::npos);
    const std::string cookies = std::string(input).append("; PVEAuthCookie=").append(input);
    INQUEST_ASSERT(web::ticket_in(cookies).find_first_of("\r\n; ") == Input::npos);
    const bool is_name = !has_control(input) && input.find_first_of("[:") == Input::npos;
    if (is_name) INQUEST_ASSERT(!hosts.allows(std::string(input) + ".foreign.example", "/"));
}

constexpr Format formats[]{
    {"target", check_target},
    {"host", check_host},
};

}  // namespace
}  // namespace inquest::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    return inquest::fuzz::check_format(inquest::fuzz::formats, data, size);
}
