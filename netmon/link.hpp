// One interface of this host as the kernel tells of it: whether it carries, what it stands on, and
// of a bond and its legs how they fare.
//
// Source: rtnetlink(7); Linux 6.1, drivers/net/bonding/bond_netlink.c; IEEE 802.1AX for LACP.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace inquest::netmon {

/// The kernel's number of an interface; an interface that is made anew gets another one. 0 is none.
using LinkIndex = Strong<std::int32_t, struct LinkIndexTag>;
inline constexpr LinkIndex no_link{};

enum class Admin : std::uint8_t { down, up };
enum class Carrier : std::uint8_t {
    lost,
    dormant,  ///< there, but the port waits, say for 802.1X
    good,
};

// ---- Bonds --------------------------------------------------------------------------------------

/// In the kernel's order.
enum class BondMode : std::uint8_t {
    balance_rr,
    active_backup,
    balance_xor,
    broadcast,
    lacp,  ///< the kernel's 802.3ad
    balance_tlb,
    balance_alb,
};
/// As the kernel and ifupdown spell it: "active-backup".
std::string_view word(BondMode mode);

/// How often the switch is asked to speak: a leg that hangs is noticed after three times that.
enum class LacpRate : std::uint8_t {
    slow,  ///< every 30 s
    fast,  ///< every second
};

using Mac = std::array<std::uint8_t, 6>;
inline constexpr Mac no_mac{};

/// The legs that are in use together by LACP, and who is at their other end.
struct Bundle {
    std::uint16_t id = 0;
    Mac partner = no_mac;  ///< no_mac: nobody has ever answered
};

struct Bond {
    BondMode mode = BondMode::balance_rr;
    LinkIndex active;         ///< the leg in use, in the modes that use one; no_link: none
    LinkIndex primary;        ///< the leg that is preferred; no_link: none
    Duration miimon{};        ///< how often the carriers of the legs are looked at; 0: never
    Duration arp_interval{};  ///< how often somebody is asked over each leg; 0: never
    LacpRate rate = LacpRate::slow;
    std::optional<Bundle> bundle;  ///< of LACP only
};

/// What the bond's own watch says of a leg. In the kernel's order.
enum class Mii : std::uint8_t { up, going_down, down, coming_back };

/// Whether one side of a port takes it into the bundle within a minute. In the kernel's order.
enum class Churn : std::uint8_t { watching, churning, settled };

/// LACP on one leg. The states are those of 802.1AX, bit by bit (LACP_STATE_* of the kernel).
struct LacpPort {
    std::uint16_t bundle = 0;
    std::uint8_t own = 0;
    std::uint8_t partner = 0;
    Churn own_churn = Churn::watching;  ///< for good, where the kernel is too old to tell
    Churn partner_churn = Churn::watching;
};

struct Leg {
    bool in_use = false;  ///< the bond sends on it
    Mii mii = Mii::up;
    std::uint32_t failures = 0;  ///< how often it went down since it joined the bond
    std::optional<LacpPort> lacp;
};

// ---- Links --------------------------------------------------------------------------------------

/// Frames, since the interface was made.
struct FrameCounters {
    std::uint64_t received_wrong = 0;
    std::uint64_t received_dropped = 0;
    std::uint64_t sent_wrong = 0;
    std::uint64_t sent_dropped = 0;
};

/// Identifies an InfiniBand port. 0 is none.
using Guid = Strong<std::uint64_t, struct GuidTag>;
inline constexpr Guid no_guid{};

struct Link {
    LinkIndex index;
    std::string name;
    Admin admin = Admin::down;
    Carrier carrier = Carrier::lost;
    std::string kind;        ///< "bond", "vlan", "bridge", "tun"; empty: a card
    std::string_view state;  ///< the operational state of RFC 2863, for people
    std::uint32_t mtu_bytes = 0;
    LinkIndex master;  ///< the bond or bridge that it is a port of
    LinkIndex lower;   ///< what a VLAN or macvlan stands on
    std::string card;  ///< PCI address without the function: ports of one card have the same
    std::optional<Bond> bond;
    std::optional<Leg> leg;
    FrameCounters counters;
    /// IPoIB only. A child interface has its parent's, and a bond that of its active leg.
    Guid guid;
    LinkIndex peer{};  ///< the other end of a veth, if that is in this network namespace
    /// The tag of a VLAN interface. Other links have 0.
    std::uint16_t vlan = 0;

    bool is_ipoib() const { return guid != no_guid; }
};

}  // namespace inquest::netmon
