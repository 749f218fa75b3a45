#include "vmguard/writes/send_queues.hpp"

#include "heartbeat/base/descriptor.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <cstring>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <linux/tcp.h>
#include <map>
#include <optional>
#include <sstream>
#include <string_view>
#include <sys/socket.h>
#include <sys/utsname.h>
#include <thread>
#include <utility>
#include <vector>

namespace inquest::writes {
namespace {

constexpr auto acknowledgement_poll = std::chrono::milliseconds(5);

struct SendQueue {
    std::uint64_t acknowledged_bytes = 0;  ///< since the connection began
    std::uint64_t queued_bytes = 0;
    std::uint16_t port = 0;
    std::uint8_t family = 0;
    inet_diag_sockid id{};
    Sending sending{};
};
/// By the socket's cookie, which the kernel never uses again.
using SendQueues = std::map<std::uint64_t, SendQueue>;

struct DiagRequest {
    nlmsghdr header;
    inet_diag_req_v2 wanted;
};

/// A kernel's structure may be shorter or longer than that of our headers.
template <typename T>
T read_as(std::string_view bytes) {
    T value{};
    std::memcpy(&value, bytes.data(), std::min(bytes.size(), sizeof value));
    return value;
}

std::string_view skipped(std::string_view bytes, std::size_t length) {
    constexpr std::size_t alignment = NLMSG_ALIGNTO;
    return bytes.substr(std::min(bytes.size(), (length + alignment - 1) / alignment * alignment));
}

void add_attribute(std::uint16_t type, std::string_view value, SendQueue& queue) {
    if (type == INET_DIAG_INFO) {
        const auto info = read_as<tcp_info>(value);
        queue.acknowledged_bytes = info.tcpi_bytes_acked;
        queue.sending.since_last_try = std::chrono::milliseconds(info.tcpi_last_data_sent);
    } else if (type == INET_DIAG_SKMEMINFO) {
        const auto memory = read_as<std::array<std::uint32_t, SK_MEMINFO_VARS>>(value);
        queue.sending.has_local_packets = memory[SK_MEMINFO_WMEM_ALLOC] != 0;
    }
}

void add_connection(std::string_view message, Ports ports, SendQueues& queues) {
    const auto socket = read_as<inet_diag_msg>(message);
    SendQueue queue{.queued_bytes = socket.idiag_wqueue, .port = ntohs(socket.id.idiag_dport)};
    if (!ports.has(queue.port) || queue.queued_bytes == 0) return;
    constexpr std::uint8_t retransmission_timer = 1;
    queue.family = socket.idiag_family;
    queue.id = socket.id;
    queue.sending = {.is_closed = socket.idiag_inode == 0,
                     .has_timer = socket.idiag_timer != 0,
                     .is_retransmitting = socket.idiag_timer == retransmission_timer,
                     .until_next_try = std::chrono::milliseconds(socket.idiag_expires)};
    for (message = skipped(message, sizeof socket); message.size() >= sizeof(nlattr);) {
        const auto attribute = read_as<nlattr>(message);
        add_attribute(attribute.nla_type, skipped(message, sizeof attribute), queue);
        message = skipped(message, std::max<std::size_t>(attribute.nla_len, sizeof attribute));
    }
    queues[std::uint64_t{socket.id.idiag_cookie[1]} << 32 | socket.id.idiag_cookie[0]] = queue;
}

/// See sock_diag(7). False: the kernel has not listed them all.
bool add_connections(std::uint8_t family, Ports ports, SendQueues& queues) {
    // ESTABLISHED, FIN_WAIT1, CLOSE_WAIT, LAST_ACK and CLOSING.
    constexpr std::uint32_t sending = 1U << 1 | 1U << 4 | 1U << 8 | 1U << 9 | 1U << 11;
    constexpr std::uint8_t details = 1U << (INET_DIAG_INFO - 1) | 1U << (INET_DIAG_SKMEMINFO - 1);
    DiagRequest request{};
    request.header = {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP, 0, 0};
    request.wanted = {family, IPPROTO_TCP, details, 0, sending, {}};
    const Descriptor line(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
    if (::send(line.get(), &request, sizeof request, 0) < 0) return false;
    std::vector<char> buffer(64 * 1024);
    for (ssize_t length = 0; (length = ::recv(line.get(), buffer.data(), buffer.size(), 0)) > 0;) {
        for (std::string_view rest(buffer.data(), static_cast<std::size_t>(length));
             !rest.empty();) {
            const auto header = read_as<nlmsghdr>(rest);
            const auto message = skipped(rest.substr(0, header.nlmsg_len), sizeof header);
            if (header.nlmsg_type == NLMSG_DONE) return read_as<int>(message) == 0;
            if (header.nlmsg_type != SOCK_DIAG_BY_FAMILY || message.empty()) return false;
            add_connection(message, ports, queues);
            rest = skipped(rest, header.nlmsg_len);
        }
    }
    return false;
}

std::optional<SendQueues> send_queues(Ports ports) {
    SendQueues queues;
    const bool is_whole =
        add_connections(AF_INET, ports, queues) && add_connections(AF_INET6, ports, queues);
    return is_whole ? std::optional(queues) : std::nullopt;
}

}  // namespace

std::optional<Error> await_acknowledgements(Ports ports, std::chrono::milliseconds patience) {
    const auto end = std::chrono::steady_clock::now() + patience;
    std::optional<SendQueues> awaited = send_queues(ports);
    while (awaited && !awaited->empty()) {
        if (std::chrono::steady_clock::now() >= end)
            return Error{"the storage server at port " +
                         std::to_string(awaited->begin()->second.port) +
                         " has not acknowledged all data"};
        std::this_thread::sleep_for(acknowledgement_poll);
        const std::optional<SendQueues> now = send_queues(ports);
        if (!now) break;
        std::erase_if(*awaited, [&](const auto& before) {
            const auto found = now->find(before.first);
            return found == now->end() ||
                   found->second.acknowledged_bytes >=
                       before.second.acknowledged_bytes + before.second.queued_bytes;
        });
    }
    if (awaited && awaited->empty()) return std::nullopt;
    return Error{"the kernel lists no TCP connections (tcp_diag)"};
}

bool is_abandoned(const Sending& sending) {
    // A router keeps a packet for 3 s while it asks for its neighbour's address.
    constexpr auto packet_lifetime = std::chrono::seconds(4);
    constexpr auto margin = std::chrono::seconds(1);
    const bool is_idle =
        !sending.has_timer || (sending.is_retransmitting && sending.until_next_try >= margin);
    return sending.is_closed && is_idle && !sending.has_local_packets &&
           sending.since_last_try >= packet_lifetime;
}

bool can_reset_closed_sockets(const std::string& kernel_release) {
    constexpr std::pair mended{6, 11};
    std::pair version{0, 0};
    char dot = 0;
    std::istringstream(kernel_release) >> version.first >> dot >> version.second;
    return version >= mended;
}

void reset_abandoned_connections(Ports ports) {
    utsname kernel{};
    if (::uname(&kernel) != 0 || !can_reset_closed_sockets(kernel.release)) return;
    const Descriptor line(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
    const auto listed = std::chrono::steady_clock::now();
    for (auto [cookie, queue] : send_queues(ports).value_or(SendQueues{})) {
        queue.sending.until_next_try -=
            std::chrono::ceil<std::chrono::milliseconds>(std::chrono::steady_clock::now() - listed);
        if (!is_abandoned(queue.sending)) continue;
        // The ID has the cookie, so the kernel resets no later socket with the same addresses.
        const DiagRequest request{{sizeof(DiagRequest), SOCK_DESTROY, NLM_F_REQUEST, 0, 0},
                                  {queue.family, IPPROTO_TCP, 0, 0, 0, queue.id}};
        if (::send(line.get(), &request, sizeof request, 0) < 0) return;
    }
}

}  // namespace inquest::writes
