#include "vmguard/libvirt/peer.hpp"

#include "heartbeat/service/clocks.hpp"

#include <chrono>
#include <future>
#include <thread>

namespace inquest::vmguard {
namespace {

constexpr Duration peer_patience = std::chrono::seconds(20);
constexpr Duration renewal_patience = std::chrono::seconds(8);
constexpr int peer_keepalive_seconds = 3;
constexpr unsigned peer_keepalive_unanswered = 4;

tl::expected<Connection, std::string> open_peer(const std::string& uri) {
    virConnectPtr opened = virConnectOpen(uri.c_str());
    if (opened == nullptr) return tl::unexpected(libvirt_error());
    virConnectSetKeepAlive(opened, peer_keepalive_seconds, peer_keepalive_unanswered);
    return Connection(opened, virConnectClose);
}

}  // namespace

std::string uri_host(const std::string& address) {
    return address.find(':') == std::string::npos ? address : "[" + address + "]";
}

std::string peer_uri(std::string pattern, const std::string& address) {
    const std::size_t place = pattern.find("{}");
    return place == std::string::npos ? pattern : pattern.replace(place, 2, uri_host(address));
}

/// virConnectOpen() has no time limit, so it gets a thread that may be left behind.
tl::expected<Connection, std::string> connect_to_peer(const std::string& uri,
                                                      const std::function<bool()>& is_cancelled) {
    std::packaged_task<tl::expected<Connection, std::string>()> opening(
        [uri] { return open_peer(uri); });
    auto answer = opening.get_future();
    std::thread(std::move(opening)).detach();
    const Instant end = after(read_clocks().now, peer_patience);
    while (answer.wait_for(std::chrono::milliseconds(100)) != std::future_status::ready) {
        if (read_clocks().now >= end || (is_cancelled && is_cancelled()))
            return tl::unexpected(uri + " does not answer");
    }
    return answer.get();
}

tl::expected<Connection, std::string> connect_by_route(const MigrationRoute& route,
                                                       const std::string& address,
                                                       const std::function<bool()>& is_cancelled) {
    const Instant end = after(read_clocks().now, renewal_patience);
    for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
        auto connection = connect_to_peer(peer_uri(route.uri, address), is_cancelled);
        if (connection || !route.is_managed || read_clocks().now >= end ||
            (is_cancelled && is_cancelled()))
            return connection;
    }
}

}  // namespace inquest::vmguard
