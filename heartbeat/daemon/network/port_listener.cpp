#include "heartbeat/daemon/network/port_listener.hpp"

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/send_buffer.hpp"
#include "heartbeat/base/service/clocks.hpp"
#include "heartbeat/base/threads/apart.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <atomic>
#include <chrono>
#include <cstring>
#include <linux/filter.h>
#include <linux/if_packet.h>
#include <netinet/if_ether.h>
#include <span>
#include <sys/socket.h>
#include <thread>

namespace inquest::daemon {
namespace {

constexpr Duration listening_round = std::chrono::milliseconds(500);
constexpr Duration listener_hangs_after = std::chrono::seconds(3);
/// More than the default buffer of a socket holds.
constexpr int frames_per_round_max = 1024;

constexpr sock_filter load_word(int offset) {
    return {BPF_LD | BPF_W | BPF_ABS, 0, 0, static_cast<std::uint32_t>(offset)};
}
constexpr sock_filter keep_bits(std::uint32_t mask) {
    return {BPF_ALU | BPF_AND | BPF_K, 0, 0, mask};
}
constexpr sock_filter skip_for(std::uint32_t value, std::uint8_t if_equal, std::uint8_t if_not) {
    return {BPF_JMP | BPF_JEQ | BPF_K, if_equal, if_not, value};
}
constexpr sock_filter pass_bytes(std::uint32_t count) { return {BPF_RET | BPF_K, 0, 0, count}; }

/// The socket gets no frame before it is bound. The descriptor is closed after an error.
Descriptor filtered_socket(netmon::LinkIndex link, int type, std::uint16_t protocol,
                           std::span<sock_filter> filter) {
    Descriptor socket(::socket(AF_PACKET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const sock_fprog program{static_cast<unsigned short>(filter.size()), filter.data()};
    sockaddr_ll place{};
    place.sll_family = AF_PACKET;
    place.sll_protocol = htons(protocol);
    place.sll_ifindex = link.value;
    if (!socket.is_open() ||
        ::setsockopt(socket.get(), SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0 ||
        ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&place), sizeof place) != 0)
        socket.close();
    return socket;
}

/// A switch that forwards nothing still sends its own frames: STP, LLDP and LACP go to 01:80:c2,
/// and Cisco's to 01:00:0c.
Descriptor arrivals_socket(const PortListener::Place& place) {
    std::array filter{load_word(SKF_AD_OFF + SKF_AD_PKTTYPE),
                      skip_for(PACKET_OUTGOING, 8, 0),
                      load_word(0),
                      keep_bits(0xffffff00),
                      skip_for(0x0180c200, 5, 0),
                      skip_for(0x01000c00, 4, 0),
                      load_word(SKF_AD_OFF + SKF_AD_VLAN_TAG),
                      keep_bits(place.vlan == 0 ? 0U : 0xfffU),
                      skip_for(place.vlan, 0, 1),
                      pass_bytes(1),
                      pass_bytes(0)};
    return filtered_socket(place.port, SOCK_RAW, ETH_P_ALL, filter);
}

/// It gets only the requests and answers whose target is `own`.
Descriptor arp_socket(netmon::LinkIndex link, in_addr own) {
    constexpr int target_offset = 24;
    std::array filter{load_word(target_offset), skip_for(ntohl(own.s_addr), 0, 1),
                      pass_bytes(sizeof(ether_arp)), pass_bytes(0)};
    Descriptor socket = filtered_socket(link, SOCK_DGRAM, ETH_P_ARP, filter);
    if (socket.is_open()) grow_send_buffer(socket.get());
    return socket;
}

/// False if the link is not Ethernet. A request that a stuck card refuses counts as sent.
bool ask_by_arp(int socket, in_addr own, const std::vector<in_addr_t>& neighbours) {
    sockaddr_ll link{};
    socklen_t size = sizeof link;
    if (::getsockname(socket, reinterpret_cast<sockaddr*>(&link), &size) != 0 ||
        link.sll_hatype != ARPHRD_ETHER)
        return false;
    ether_arp request{};
    request.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, sizeof own,
                      htons(ARPOP_REQUEST)};
    std::memcpy(request.arp_sha, link.sll_addr, ETH_ALEN);
    std::memcpy(request.arp_spa, &own, sizeof own);
    std::memset(link.sll_addr, 0xff, ETH_ALEN);
    for (const in_addr_t neighbour : neighbours) {
        std::memcpy(request.arp_tpa, &neighbour, sizeof neighbour);
        static_cast<void>(::sendto(socket, &request, sizeof request, 0,
                                   reinterpret_cast<const sockaddr*>(&link), sizeof link));
    }
    return true;
}

/// Passes the first bytes of each waiting frame on.
template <typename Bytes, typename Take>
void for_waiting_frames(const Descriptor& socket, const Take& take) {
    Bytes bytes{};
    for (int count = 0; socket.is_open() && count < frames_per_round_max; ++count) {
        const ssize_t size = ::recv(socket.get(), &bytes, sizeof bytes, 0);
        if (size < 0) return;
        if (static_cast<std::size_t>(size) == sizeof bytes) take(bytes);
    }
}

}  // namespace

struct PortListener::Shared {
    std::atomic<Instant> listens_until{Instant()};
    std::atomic<bool> has_frames = false;
    std::atomic<bool> asks = false;
    std::atomic<bool> has_answer = false;
    std::atomic<bool> has_request = false;
};

/// Without its thread the listener never says `is_listening`.
PortListener::PortListener(const Place& place) : shared_(std::make_shared<Shared>()) {
    static_cast<void>(threads::start_apart(
        "port-listener",
        [place, owner = std::weak_ptr<Shared>(shared_)] { listen(place, owner); }));
}

PortListener::Heard PortListener::take() {
    const bool is_listening = read_clocks().now < shared_->listens_until.load();
    return {.is_listening = is_listening,
            .has_frames = shared_->has_frames.exchange(false),
            .has_asked = is_listening && shared_->asks,
            .has_answer = shared_->has_answer.exchange(false),
            .has_request = shared_->has_request.exchange(false)};
}

void PortListener::listen(const Place& place, const std::weak_ptr<Shared>& owner) {
    std::vector<in_addr_t> neighbours;
    for (const std::string& text : place.neighbours) {
        if (in_addr address{}; ::inet_pton(AF_INET, text.c_str(), &address) == 1)
            neighbours.push_back(address.s_addr);
    }
    in_addr own{};
    const bool can_ask = !neighbours.empty() && ::inet_pton(AF_INET, place.own.c_str(), &own) == 1;
    Descriptor arrivals, arp;
    while (const std::shared_ptr<Shared> shared = owner.lock()) {
        if (!arrivals.is_open()) arrivals = arrivals_socket(place);
        if (can_ask && !arp.is_open()) arp = arp_socket(place.asks_on, own);
        const bool has_asked = arp.is_open() && ask_by_arp(arp.get(), own, neighbours);
        std::this_thread::sleep_for(listening_round);
        for_waiting_frames<char>(arrivals, [&](char) { shared->has_frames = true; });
        for_waiting_frames<ether_arp>(arp, [&](const ether_arp& packet) {
            in_addr_t sender = 0;
            std::memcpy(&sender, packet.arp_spa, sizeof sender);
            if (std::ranges::count(neighbours, sender) == 0) return;
            (ntohs(packet.arp_op) == ARPOP_REPLY ? shared->has_answer : shared->has_request) = true;
        });
        shared->asks = has_asked;
        if (arrivals.is_open()) shared->listens_until = read_clocks().now + listener_hangs_after;
    }
}

}  // namespace inquest::daemon
