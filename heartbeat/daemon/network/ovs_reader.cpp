#include "heartbeat/daemon/network/ovs_reader.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/service/local_socket.hpp"
#include "heartbeat/base/threads/apart.hpp"

#include <array>
#include <chrono>
#include <memory>
#include <poll.h>
#include <string>
#include <sys/socket.h>
#include <utility>

namespace inquest::daemon {
namespace {

constexpr const char* ovs_socket = "/run/openvswitch/db.sock";
/// Twice this is less than a lost uplink needs to count, so an outdated list moves no VM.
constexpr Duration ovs_interval = std::chrono::seconds(2);
constexpr std::size_t ovs_reply_bytes_max = std::size_t{4} << 20;

netmon::OvsInterfaces read_ovs_database() {
    constexpr int poll_ms = 100;
    const Instant deadline = boot_now() + ovs_interval;
    const Descriptor socket = service::connected_socket(ovs_socket, {.type = SOCK_STREAM});
    if (!socket.is_open() ||
        service::send(socket.get(), netmon::ovs_request()) != service::Sent::all)
        return {};
    std::string reply;
    std::array<char, 16384> piece{};
    while (boot_now() < deadline && reply.size() < ovs_reply_bytes_max) {
        pollfd awaited{socket.get(), POLLIN, 0};
        if (::poll(&awaited, 1, poll_ms) <= 0) continue;
        const ssize_t size = ::recv(socket.get(), piece.data(), piece.size(), 0);
        if (size <= 0) break;
        reply.append(piece.data(), static_cast<std::size_t>(size));
        // Only its syntax shows where a reply ends.
        if (!reply.ends_with('}')) continue;
        if (auto found = netmon::parse_ovs_reply(reply)) return std::move(*found);
    }
    return {};
}

}  // namespace

void OvsReader::tick(const netmon::Table& table, Instant now) {
    if (reading_.valid() && reading_.wait_for(Duration::zero()) == std::future_status::ready)
        interfaces_ = reading_.get();
    if (now < due_) return;
    due_ = now + ovs_interval;
    const bool is_late = reading_.valid(), is_used = netmon::has_ovs_datapath(table);
    if (is_late || !is_used) return interfaces_.clear();
    const auto result = std::make_shared<std::promise<netmon::OvsInterfaces>>();
    reading_ = result->get_future();
    if (!threads::start_apart("ovs-reader", [result] { result->set_value(read_ovs_database()); }))
        result->set_value({});
}

}  // namespace inquest::daemon
