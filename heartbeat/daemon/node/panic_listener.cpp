#include "heartbeat/daemon/node/panic_listener.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/ip_address.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/netconsole/message.hpp"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <netinet/in.h>
#include <string_view>
#include <sys/socket.h>

namespace inquest::daemon {
namespace {

constexpr int batch_max = 128;
constexpr std::chrono::milliseconds batch_pause{20};
constexpr std::chrono::seconds reopen_delay{10};
/// Two ready messages in a row may be lost.
constexpr Duration ready_lifetime = 3 * netconsole::ready_interval + std::chrono::seconds(5);
/// One boot panics once, so more messages are repeats or forgeries.
constexpr Duration event_interval = std::chrono::hours(1);

union SocketAddress {
    sockaddr any;
    sockaddr_in ipv4;
    sockaddr_in6 ipv6;
};

/// Broadcasts arrive only at the wildcard address. One socket serves IPv6 and IPv4.
tl::expected<Descriptor, Error> open_wildcard(std::uint16_t port) {
    constexpr int type = SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC;
    Descriptor socket(::socket(AF_INET6, type, 0));
    SocketAddress address{.ipv6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)}};
    if (socket.is_open()) {
        const int off = 0;
        ::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    } else {
        socket = Descriptor(::socket(AF_INET, type, 0));
        address.ipv4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    }
    if (socket.is_open() && ::bind(socket.get(), &address.any, sizeof address) == 0) return socket;
    return tl::unexpected(Error{fmt::format("cannot listen for kernel panics on UDP port {}: {}",
                                            port, std::strerror(errno))});
}

std::uint16_t port_of(const SocketAddress& address) {
    return ntohs(address.any.sa_family == AF_INET ? address.ipv4.sin_port : address.ipv6.sin6_port);
}

std::optional<MemberId> member_at(const config::HostConfig& config, const SocketAddress& address) {
    IpAddress ip = ip_of(&address.any).value_or(IpAddress());
    if (ip.is_v6() && ip.to_v6().is_v4_mapped())
        ip = make_address_v4(boost::asio::ip::v4_mapped, ip.to_v6());
    const std::string source = ip.to_string();
    for (const config::Endpoint& endpoint : config.endpoints) {
        if (endpoint.address.text == source) return endpoint.member;
    }
    return std::nullopt;
}

}  // namespace

PanicListener::PanicListener(const Parts& parts)
    : config_(parts.config),
      journal_(parts.journal),
      membership_(parts.membership),
      events_(parts.events),
      socket_(parts.io),
      timer_(parts.io),
      reception_{.port = parts.port} {}

void PanicListener::listen() {
    if (!reception_.port) return;
    auto opened = open_wildcard(*reception_.port);
    if (opened) {
        reception_.error.reset();
        socket_.assign(opened->release());
        return wait();
    }
    if (!reception_.error) journal_.log(Level::warning, opened.error().message);
    reception_.error = opened.error();
    timer_.expires_after(reopen_delay);
    timer_.async_wait([this](boost::system::error_code error) {
        if (!error) listen();
    });
}

void PanicListener::wait() {
    socket_.async_wait(socket_.wait_read, [this](boost::system::error_code error) {
        if (error) return;
        receive();
        timer_.expires_after(batch_pause);
        timer_.async_wait([this](boost::system::error_code cancelled) {
            if (!cancelled) wait();
        });
    });
}

void PanicListener::receive() {
    std::map<MemberId, std::string> panics;
    std::array<char, 1024> buffer;
    for (int count = 0; count < batch_max; ++count) {
        SocketAddress from{};
        socklen_t from_size = sizeof from;
        const ssize_t size = ::recvfrom(socket_.native_handle(), buffer.data(), buffer.size(), 0,
                                        &from.any, &from_size);
        if (size < 0) break;
        const std::string_view datagram(buffer.data(), static_cast<std::size_t>(size));
        const auto reason = port_of(from) <= netconsole::privileged_port_max
                                ? netconsole::panic_reason(datagram)
                                : std::nullopt;
        if (!reason && datagram != netconsole::ready_message) continue;
        const auto member = member_at(config_, from);
        if (!member) continue;
        if (!reason)
            reception_.ready_until[*member] = after(boot_now(), ready_lifetime);
        else if (*member != config_.self)
            panics.try_emplace(*member, *reason);
    }
    for (const auto& [member, reason] : panics) take_panic(member, reason);
}

void PanicListener::take_panic(MemberId member, const std::string& reason) {
    const AgreementRunner* runner = membership_.runner();
    const AgreedMember* agreed = runner ? runner->agreement().state().member(member) : nullptr;
    const Clocks clocks = read_clocks();
    const Reported now{agreed ? agreed->incarnation : Incarnation{}, clocks.now};
    const auto [last, is_first] = reported_.try_emplace(member, now);
    if (is_first || last->second.incarnation != now.incarnation ||
        now.when - last->second.when >= event_interval) {
        last->second = now;
        events_.report_panic(member, reason, clocks);
    }
    membership_.take(agreement::PanicAnnounced{member});
}

}  // namespace inquest::daemon
