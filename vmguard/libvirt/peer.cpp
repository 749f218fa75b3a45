#include "vmguard/libvirt/peer.hpp"

#include "heartbeat/base/service/clocks.hpp"

#include <chrono>
#include <cstddef>
#include <filesystem>
#include <future>
#include <thread>
#include <utility>
#include <vector>

namespace inquest::vmguard {
namespace {

constexpr Duration peer_patience = std::chrono::seconds(20);
/// After this time without an answer the next path is tried beside the earlier ones.
constexpr Duration path_head_start = std::chrono::seconds(5);
constexpr int peer_keepalive_seconds = 3;
constexpr unsigned peer_keepalive_unanswered = 4;

tl::expected<Connection, std::string> open_peer(const std::string& uri) {
    virConnectPtr opened = virConnectOpen(uri.c_str());
    if (opened == nullptr) return tl::unexpected(libvirt_error());
    virConnectSetKeepAlive(opened, peer_keepalive_seconds, peer_keepalive_unanswered);
    return Connection(opened, virConnectClose);
}

using PeerOpening = std::shared_future<tl::expected<Connection, std::string>>;

/// virConnectOpen() has no time limit, so it gets a thread that may be left behind.
PeerOpening begin_opening(const std::string& uri) {
    std::packaged_task<tl::expected<Connection, std::string>()> opening(
        [uri] { return open_peer(uri); });
    PeerOpening answer = opening.get_future().share();
    std::thread(std::move(opening)).detach();
    return answer;
}

bool has_answer(const PeerOpening& opening, Duration patience = {}) {
    return opening.wait_for(patience) == std::future_status::ready;
}

/// Pre: `paths` is not empty.
tl::expected<ReachedPeer, std::string> connect_on_any(const std::string& pattern,
                                                      const wire::MigrationPaths& paths,
                                                      const std::function<bool()>& is_cancelled) {
    std::vector<PeerOpening> openings;
    Instant newest{};
    for (bool waits = true; waits;) {
        const bool is_next_due = openings.empty() ||
                                 read_clocks().now - newest >= path_head_start ||
                                 (has_answer(openings.back()) && !openings.back().get());
        if (is_next_due && openings.size() < paths.size()) {
            openings.push_back(begin_opening(peer_uri(pattern, paths[openings.size()].address)));
            newest = read_clocks().now;
        }
        waits = openings.size() < paths.size();
        for (std::size_t i = 0; i < openings.size(); ++i) {
            if (!has_answer(openings[i], std::chrono::milliseconds(100)))
                waits = read_clocks().now - newest < peer_patience;
            else if (const auto& connection = openings[i].get())
                return ReachedPeer{*connection, paths[i]};
        }
        if (is_cancelled && is_cancelled()) break;
    }
    if (has_answer(openings.front()) && !openings.front().get())
        return tl::unexpected(openings.front().get().error());
    return tl::unexpected(peer_uri(pattern, paths.front().address) + " does not answer");
}

/// libvirt misses its CA certificate on a host where nobody has chosen a way to migrate.
bool is_not_set_up(const MigrationRoute& route, const std::string& error) {
    constexpr const char* authority = "/etc/pki/CA/cacert.pem";
    std::error_code ignored;
    return !route.is_managed && route.uri == default_migration_uri &&
           error.find(authority) != std::string::npos &&
           !std::filesystem::exists(authority, ignored);
}

}  // namespace

std::string uri_host(const std::string& address) {
    return address.find(':') == std::string::npos ? address : "[" + address + "]";
}

std::string peer_uri(std::string pattern, const std::string& address) {
    const std::size_t place = pattern.find("{}");
    return place == std::string::npos ? pattern : pattern.replace(place, 2, uri_host(address));
}

tl::expected<Connection, std::string> connect_to_peer(const std::string& uri) {
    const PeerOpening opening = begin_opening(uri);
    if (!has_answer(opening, peer_patience)) return tl::unexpected(uri + " does not answer");
    return opening.get();
}

wire::MigrationPaths paths_for_memory(const MigrationRoute& route, wire::MigrationPaths allowed) {
    const auto is_substitute = [](const wire::MigrationPath& path) {
        return path.rank == wire::MigrationPath::Rank::other;
    };
    if (route.uri.starts_with("qemu+tcp:") && !allowed.empty() && !is_substitute(allowed.front()))
        std::erase_if(allowed, is_substitute);
    return allowed;
}

tl::expected<ReachedPeer, std::string> connect_by_route(const MigrationRoute& route,
                                                        const wire::MigrationPaths& paths,
                                                        const std::function<bool()>& is_cancelled) {
    if (paths.empty()) return tl::unexpected<std::string>(wire::no_migration_path);
    const Instant end = after(read_clocks().now, renewal_patience);
    for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
        auto connection = connect_on_any(route.uri, paths, is_cancelled);
        if (!connection && is_not_set_up(route, connection.error()))
            return tl::unexpected<std::string>(
                "live migration is not set up; `inquest setup` offers it");
        if (connection || !route.is_managed || read_clocks().now >= end ||
            (is_cancelled && is_cancelled()))
            return connection;
    }
}

}  // namespace inquest::vmguard
