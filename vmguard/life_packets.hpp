// Encodes the probes for an address in use: ICMP echo (RFC 792, RFC 4443), and an ARP probe (RFC
// 826, RFC 5227) for guests that drop ICMP. Pure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

namespace inquest::vmguard {

using Ipv4 = std::array<std::uint8_t, 4>;
using EthernetAddress = std::array<std::uint8_t, 6>;

enum class EchoFamily : std::uint8_t { ipv4, ipv6 };

/// Of ICMPv6 the kernel fills in the checksum.
using EchoRequest = std::array<std::uint8_t, 8>;
EchoRequest echo_request(EchoFamily family, std::uint16_t id);
/// `message` has no IP header, so the caller must check the sender.
bool is_echo_reply(EchoFamily family, std::uint16_t id, std::span<const std::byte> message);

using ArpRequest = std::array<std::uint8_t, 28>;
/// Has no sender IP address, so that it poisons no ARP cache.
ArpRequest arp_probe(const EthernetAddress& from, const Ipv4& wanted);
/// Does it say who has `wanted`?
bool is_arp_reply(const Ipv4& wanted, std::span<const std::byte> message);

}  // namespace inquest::vmguard
