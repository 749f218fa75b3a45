#include "heartbeat/paths/frames.hpp"

#include "heartbeat/base/assert.hpp"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <linux/ethtool.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <thread>
#include <utility>

namespace inquest::paths {
namespace {

constexpr std::uint16_t ether_type = 0x88b5;
constexpr std::uint16_t tag_type = 0x8100;
constexpr std::uint16_t tag_priority = 7 << 13;  // before all other traffic
constexpr std::size_t destination_bytes = 6;
constexpr std::size_t type_at = 12;
constexpr std::size_t length_at = 14;

constexpr std::uint8_t group_bit = 0x01;
constexpr std::uint8_t local_bit = 0x02;

void put(std::span<std::byte> bytes, std::size_t at, std::uint16_t value) {
    bytes[at] = static_cast<std::byte>(value >> 8);
    bytes[at + 1] = static_cast<std::byte>(value & 0xff);
}

bool is_none(const MacAddress& address) { return address == MacAddress{}; }

ifreq request_for(const std::string& interface) {
    ifreq request{};
    std::copy(interface.begin(), interface.end(), request.ifr_name);
    return request;
}

/// What the card was made with. A bond gives its own address to all of its legs, but not this one.
MacAddress permanent_address(int socket, const std::string& interface) {
    constexpr std::size_t room = 32;  // for the longest address that there is
    alignas(ethtool_perm_addr) std::array<std::byte, sizeof(ethtool_perm_addr) + room> answer{};
    ethtool_perm_addr asked{};
    asked.cmd = ETHTOOL_GPERMADDR;
    asked.size = room;
    std::memcpy(answer.data(), &asked, sizeof asked);
    ifreq request = request_for(interface);
    request.ifr_data = reinterpret_cast<char*>(answer.data());
    MacAddress address{};
    if (::ioctl(socket, SIOCETHTOOL, &request) != 0) return address;
    std::memcpy(&asked, answer.data(), sizeof asked);
    if (asked.size == address.size())
        std::memcpy(address.data(), answer.data() + sizeof asked, address.size());
    return address;
}

MacAddress present_address(int socket, const std::string& interface) {
    ifreq request = request_for(interface);
    MacAddress address{};
    if (::ioctl(socket, SIOCGIFHWADDR, &request) == 0)
        std::memcpy(address.data(), request.ifr_hwaddr.sa_data, address.size());
    return address;
}

/// A card hands over frames of a group only where somebody has joined it.
int join(int socket, int index, const MacAddress& group) {
    packet_mreq membership{};
    membership.mr_ifindex = index;
    membership.mr_type = PACKET_MR_MULTICAST;
    membership.mr_alen = static_cast<unsigned short>(group.size());
    std::copy(group.begin(), group.end(), membership.mr_address);
    return ::setsockopt(socket, SOL_PACKET, PACKET_ADD_MEMBERSHIP, &membership, sizeof membership);
}

/// Cards drop the frames of a VLAN that has no interface on this host, unless they are promiscuous
/// (igb_set_rx_mode, e1000e_set_rx_mode). The kernel undoes this when the socket is closed.
int pass_all_vlans(int socket, int index) {
    packet_mreq membership{};
    membership.mr_ifindex = index;
    membership.mr_type = PACKET_MR_PROMISC;
    return ::setsockopt(socket, SOL_PACKET, PACKET_ADD_MEMBERSHIP, &membership, sizeof membership);
}

/// The kernel hands each frame of the link to a socket of all protocols, and only to such a one
/// before a bond or a bridge above the link has taken it. So everything else is refused here, by a
/// few instructions on each packet (BPF).
int hear_only(int socket, const MacAddress& group) {
    const auto word = [&](std::size_t at) {
        return static_cast<std::uint32_t>(group[at] << 8 | group[at + 1]);
    };
    const std::uint8_t end = 7;
    std::array<sock_filter, end + 1> program{{
        {BPF_LD | BPF_H | BPF_ABS, 0, 0, type_at},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, end - 2, ether_type},
        {BPF_LD | BPF_W | BPF_ABS, 0, 0, 0},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, end - 4, word(0) << 16 | word(2)},
        {BPF_LD | BPF_H | BPF_ABS, 0, 0, 4},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, end - 6, word(4)},
        {BPF_RET | BPF_K, 0, 0, 0x40000},
        {BPF_RET | BPF_K, 0, 0, 0},
    }};
    const sock_fprog filter{program.size(), program.data()};
    return ::setsockopt(socket, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter);
}

int set(int socket, int level, int name, int value) {
    return ::setsockopt(socket, level, name, &value, sizeof value);
}

}  // namespace

MacAddress address_of(const FrameGroup& group) {
    return {0x03,
            0x49,
            0x4e,
            group.path,
            static_cast<std::uint8_t>(group.port >> 8),
            static_cast<std::uint8_t>(group.port & 0xff)};
}

FrameHeader::FrameHeader(const MacAddress& source, const FrameGroup& group, VlanId vlan) {
    const MacAddress to = address_of(group);
    std::memcpy(bytes_.data(), to.data(), to.size());
    std::memcpy(bytes_.data() + destination_bytes, source.data(), source.size());
    if (vlan != untagged) {
        put(bytes_, type_at, tag_type);
        put(bytes_, type_at + 2, static_cast<std::uint16_t>(tag_priority | vlan));
        used_ += tag_size;
    }
    put(std::span(bytes_).subspan(used_ - size), type_at, ether_type);
}

void FrameHeader::set_length(std::size_t datagram_bytes) {
    INQUEST_ASSERT(datagram_bytes <= 0xffff);
    put(std::span(bytes_).subspan(used_ - size), length_at,
        static_cast<std::uint16_t>(datagram_bytes));
}

std::optional<std::span<const std::byte>> FrameHeader::open(
    std::span<const std::byte> frame) const {
    if (frame.size() < size ||
        !std::equal(frame.begin(), frame.begin() + destination_bytes, bytes_.begin()))
        return std::nullopt;
    const std::size_t length = std::to_integer<std::size_t>(frame[length_at]) << 8 |
                               std::to_integer<std::size_t>(frame[length_at + 1]);
    if (length > frame.size() - size) return std::nullopt;
    return frame.subspan(size, length);
}

/// The permanent address of the first leg often is the bond's too; one bit more tells them apart,
/// also where that address is no card's already, as in a virtual machine.
MacAddress source_for(const MacAddress& own) {
    MacAddress source = own;
    source[0] = static_cast<std::uint8_t>(((own[0] | local_bit) ^ 0x04) & ~group_bit);
    return source;
}

Result<FrameSocket> open_frames(const FramePlace& place) {
    const std::string& interface = place.interface;
    const unsigned index = interface.size() < IFNAMSIZ ? ::if_nametoindex(interface.c_str()) : 0;
    if (index == 0) return failed(ENODEV);
    // Of no protocol until it is bound: it would hear all links.
    Descriptor socket(::socket(AF_PACKET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!socket.is_open()) return failed(errno);
    MacAddress own = permanent_address(socket.get(), interface);
    if (is_none(own)) own = present_address(socket.get(), interface);
    sockaddr_ll local{};
    local.sll_family = AF_PACKET;
    local.sll_protocol = htons(ETH_P_ALL);
    local.sll_ifindex = static_cast<int>(index);
    const bool is_ready =
        hear_only(socket.get(), address_of(place.group)) == 0 &&
        join(socket.get(), local.sll_ifindex, address_of(place.group)) == 0 &&
        (place.vlan == untagged || pass_all_vlans(socket.get(), local.sll_ifindex) == 0) &&
        set(socket.get(), SOL_PACKET, PACKET_IGNORE_OUTGOING, 1) == 0 &&
        set(socket.get(), SOL_SOCKET, SO_TIMESTAMPNS, 1) == 0 &&
        ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&local), sizeof local) == 0;
    if (!is_ready) return failed(errno);
    return FrameSocket{std::move(socket), FrameHeader(source_for(own), place.group, place.vlan)};
}

std::future<Result<FrameSocket>> open_frames_apart(const FramePlace& place, Descriptor former) {
    std::packaged_task<Result<FrameSocket>()> task([place, before = std::move(former)]() mutable {
        before.close();
        return open_frames(place);
    });
    auto opening = task.get_future();
    std::thread(std::move(task)).detach();
    return opening;
}

void close_apart(Descriptor socket) {
    if (!socket.is_open()) return;
    std::thread([closing = std::move(socket)]() mutable { closing.close(); }).detach();
}

void close_apart(std::future<Result<FrameSocket>> opening) {
    if (!opening.valid()) return;
    std::thread([late = std::move(opening)]() mutable { static_cast<void>(late.get()); }).detach();
}

}  // namespace inquest::paths
