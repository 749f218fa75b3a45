#include "heartbeat/daemon/network/probe_socket.hpp"

#include "heartbeat/base/send_buffer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <linux/if_packet.h>
#include <sys/socket.h>
#include <utility>

namespace inquest::daemon {
namespace {

constexpr std::uint8_t probe_group = 0xff;
constexpr Duration probe_reopen_time = std::chrono::seconds(10);

using ProbeFrame = std::array<std::byte, paths::FrameHeader::size + paths::FrameHeader::tag_size +
                                             wire::vlan_probe_bytes>;

/// A locally administered address of its own. That of a bond's first leg, which an l2 path uses,
/// would move between the ports of the switch.
paths::MacAddress probe_source(const std::string& port, wire::ClusterTag cluster, MemberId self) {
    const std::uint32_t digest =
        wire::digest32(fmt::format("{} {} {}", cluster.value, self.value, port));
    paths::MacAddress address{0x02, 0x49};
    std::memcpy(&address[2], &digest, sizeof digest);
    return address;
}

/// A buffer that held many more frames than one call reads would keep a flood's backlog for
/// minutes. The kernel doubles the size, and charges each frame with its whole allocation.
void fit_buffer(int socket, std::size_t frames) {
    const int bytes = static_cast<int>(frames * 1024);
    static_cast<void>(::setsockopt(socket, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof bytes));
}

/// Reading the counters resets them.
bool has_dropped_frames(int socket) {
    tpacket_stats counters{};
    socklen_t size = sizeof counters;
    return ::getsockopt(socket, SOL_PACKET, PACKET_STATISTICS, &counters, &size) != 0 ||
           counters.tp_drops > 0;
}

}  // namespace

/// The place names a VLAN only so that the card passes the frames of all VLANs.
ProbeSocket::ProbeSocket(std::string port, wire::ClusterTag cluster, MemberId self)
    : place_{std::move(port), 1, {probe_group, static_cast<std::uint16_t>(cluster.value)}},
      source_(probe_source(place_.interface, cluster, self)) {}

ProbeSocket::~ProbeSocket() {
    paths::close_apart(std::move(socket_));
    paths::close_apart(std::move(opening_));
}

void ProbeSocket::keep_open(Instant now) {
    if (socket_.is_open() || now < opens_at_) return;
    if (!opening_.valid()) opening_ = paths::open_frames_apart(place_, {});
    if (opening_.wait_for(Duration::zero()) != std::future_status::ready) return;
    Result<paths::FrameSocket> opened = opening_.get();
    if (!opened) {
        opens_at_ = now + probe_reopen_time;
        error_ = opened.error();
        return;
    }
    error_ = {};
    socket_ = std::move(opened->socket);
    grow_send_buffer(socket_.get());
}

/// A frame that cannot be sent is like one that is lost.
void ProbeSocket::send(const wire::VlanProbe& probe, paths::VlanId vlan,
                       const wire::Keyring& keys) {
    if (!socket_.is_open()) return;
    paths::FrameHeader header(source_, place_.group, vlan);
    header.set_length(wire::vlan_probe_bytes);
    ProbeFrame frame{};
    std::ranges::copy(wire::encode_vlan_probe(probe, keys),
                      std::ranges::copy(header.bytes(), frame.begin()).out);
    static_cast<void>(::send(socket_.get(), frame.data(),
                             header.bytes().size() + wire::vlan_probe_bytes, MSG_DONTWAIT));
}

bool ProbeSocket::receive(std::size_t frames_max, const wire::Keyring& keys,
                          const std::function<void(const wire::VlanProbe&)>& take) {
    if (!socket_.is_open()) return false;
    fit_buffer(socket_.get(), frames_max);
    const paths::FrameHeader header(source_, place_.group);
    ProbeFrame frame{};
    for (std::size_t count = 0; count < frames_max; ++count) {
        const ssize_t size = ::recv(socket_.get(), frame.data(), frame.size(), MSG_DONTWAIT);
        if (size < 0) return errno == EAGAIN && !has_dropped_frames(socket_.get());
        const auto body = header.open(std::span(frame).first(static_cast<std::size_t>(size)));
        if (const auto probe = body ? wire::decode_vlan_probe(*body, keys) : std::nullopt)
            take(*probe);
    }
    return false;
}

}  // namespace inquest::daemon
