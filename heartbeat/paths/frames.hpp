// Beats as Ethernet frames, for a link that has no address of its own: one leg of a bond, the idle
// one included, which nobody else would miss before it is needed.
//
// A frame goes to everybody who listens on the link to the same group, which each path has of its
// own: both legs of a bond may be plugged into one network. Its source is never the
// address of the bond: a switch that saw that come in at two ports would send the bond's traffic
// now to one leg and now to the other.
//
//   offset  bytes
//        0      6  destination: 03:49:4e (locally administered, a group), the path, the port
//        6      6  source: of this leg alone, locally administered
//      (12      4  a VLAN's tag, 802.1Q, where the path has one)
//       12      2  EtherType 0x88b5, for experiments on one's own links (IEEE 802)
//       14      2  length of the datagram, most significant byte first: cards lengthen short frames
//       16      .  the datagram
//
// Sources: packet(7), ethtool's permanent address (linux/ethtool.h), IEEE Std 802-2014 section 9.2.
#pragma once

#include "heartbeat/base/descriptor.hpp"
#include "heartbeat/base/result.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <future>
#include <optional>
#include <span>
#include <string>

namespace inquest::paths {

using MacAddress = std::array<std::uint8_t, 6>;

/// Who hears each other on a link: one path of one cluster.
struct FrameGroup {
    std::uint8_t path = 0;   ///< as all members count it
    std::uint16_t port = 0;  ///< tells clusters apart

    friend constexpr bool operator==(const FrameGroup&, const FrameGroup&) = default;
};
MacAddress address_of(const FrameGroup& group);

/// What a switch tells apart on one cable.
using VlanId = std::uint16_t;
inline constexpr VlanId untagged = 0;

/// All but the length says for whom a frame is and from where.
class FrameHeader {
 public:
    static constexpr std::size_t size = 16;
    static constexpr std::size_t tag_size = 4;

    FrameHeader() = default;
    FrameHeader(const MacAddress& source, const FrameGroup& group, VlanId vlan = untagged);

    /// Of a frame with a datagram of so many bytes. Pre: they fit a frame.
    void set_length(std::size_t datagram_bytes);
    std::span<const std::byte> bytes() const { return std::span(bytes_).first(used_); }

    /// The datagram in a frame that came; nothing: it is for others, or cut off. The kernel has
    /// taken off any tag, and which one it was does not matter: a switch may have done so before.
    std::optional<std::span<const std::byte>> open(std::span<const std::byte> frame) const;

 private:
    std::array<std::byte, size + tag_size> bytes_{};
    std::size_t used_ = size;
};

/// What a leg calls itself instead of `own`, its permanent address: as unlike any other as that is,
/// and no card's.
MacAddress source_for(const MacAddress& own);

struct FrameSocket {
    Descriptor socket;  ///< hears such frames on this link, not its own
    FrameHeader header;
};

struct FramePlace {
    std::string interface;
    VlanId vlan = untagged;  ///< of what is sent
    FrameGroup group;
};

/// Needs CAP_NET_RAW. Errors: ENODEV (no such interface), EPERM, and whatever packet(7) says.
[[nodiscard]] Result<FrameSocket> open_frames(const FramePlace& place);

/// The same on a thread of its own, which first closes `former`: both wait for the kernel's lock of
/// all links, which a driver may hold for seconds while it resets its card. Give an unwanted
/// result to close_apart(), since it may hold a socket.
std::future<Result<FrameSocket>> open_frames_apart(const FramePlace& place, Descriptor former);
void close_apart(Descriptor socket);
void close_apart(std::future<Result<FrameSocket>> opening);

}  // namespace inquest::paths
