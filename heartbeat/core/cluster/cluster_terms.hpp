// The small types of the replicated state that requests, tokens and replies name too. They stand
// apart so that a change of the state does not rebuild the programs that never see it.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/core/settings/config.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace inquest {

inline constexpr std::size_t name_bytes_max = 63;
/// The longest IPv6 address as text.
inline constexpr std::size_t address_bytes_max = 45;
inline constexpr std::size_t cluster_key_bytes = 32;
/// The signing key and its predecessor. The bus supports only two.
inline constexpr std::size_t agreed_keys_max = 2;

/// Random, chosen by `inquest init`. It tells two clusters of the same name apart.
using ClusterUuid = std::array<std::byte, 16>;

using VmUuid = std::array<std::byte, 16>;

/// A random id of the machine that owns a state folder; 0: unknown.
using MachineId = Strong<std::uint64_t, struct MachineIdTag>;
/// A digest of a machine's firmware UUID and network cards; 0: unknown.
using HardwareId = Strong<std::uint64_t, struct HardwareIdTag>;
/// A digest of a BMC's GUID; 0: unknown.
using BmcIdentity = Strong<std::uint64_t, struct BmcIdentityTag>;

/// A random id, chosen by the requester; 0: none.
using RequestId = Strong<std::uint64_t, struct RequestIdTag>;

/// A key's number in cluster.keys and in each beat, 1..255.
using KeyNumber = Strong<std::uint8_t, struct KeyNumberTag>;

/// The one-way hash of a secret.
using SecretDigest = std::array<std::byte, 16>;

/// The reason that `inquest status` gives for a node whose token was not used in time.
inline constexpr const char* expired_invitation_reason = "its invitation has expired";

enum class Vote : std::uint8_t { no, yes };
enum class Maintenance : std::uint8_t { off, on };
enum class Armed : std::uint8_t { no, yes };

/// What a boot has committed about the end of its lease (docs/internals/safety.md).
enum class Enforcement : std::uint8_t {
    on,       ///< without a lease it stops its VMs, backed by its watchdog
    unknown,  ///< it may have stopped enforcing, or may not have begun again
    off,      ///< it has stopped enforcing, since the last `disarm`
};
inline constexpr std::size_t enforcements = 3;

/// The replicated settings of a path. Its PathId is its index in the list, and never changes.
struct AgreedPath {
    std::string name;
    PathKind kind = PathKind::udp;
    std::string fate;  ///< the config key for its failure domain, such as a switch
    std::uint16_t port = 0;
    Switched admin = Switched::on;

    friend bool operator==(const AgreedPath&, const AgreedPath&) = default;
};

/// A member's address on a path.
struct PathAddress {
    PathId path;
    std::string address;

    friend bool operator==(const PathAddress&, const PathAddress&) = default;
};

/// Why fencing of a condemned incarnation is on hold (FenceRateLimit). The command `inquest
/// release` lifts a hold; it has nothing to do with an owner's release of a VM.
enum class Hold : std::uint8_t {
    none,
    too_many,   ///< more nodes than the limit are missing at once
    same_fate,  ///< another missing node is in its failure domain (FenceTopology::fate)
    storm,      ///< the limit of fencings within the window is reached
};
inline constexpr std::size_t holds = 4;

/// The newest request to power a member on (power_on_rules.hpp).
struct PowerOn {
    enum class Stage : std::uint8_t {
        requested,  ///< by an administrator
        ordered,    ///< the devices may act
        done,
        failed,
    };
    Stage stage = Stage::requested;
    std::uint64_t index = 0;  ///< of the entry that requested it, and then of its order
    MemberId by;              ///< the member that runs the devices
    std::string user{};       ///< empty: automatic
    std::string why{};        ///< of a failure

    friend bool operator==(const PowerOn&, const PowerOn&) = default;
};

constexpr std::string_view word(PowerOn::Stage stage) {
    switch (stage) {
        case PowerOn::Stage::requested: return "requested";
        case PowerOn::Stage::ordered: return "ordered";
        case PowerOn::Stage::done: return "done";
        case PowerOn::Stage::failed: return "failed";
    }
    return "?";
}

/// Evidence that a power device does not switch this member (contradiction_rules.hpp).
struct Contradiction {
    enum class Evidence : std::uint8_t {
        says_off,        ///< its whole fence level, while the member was heard
        other_identity,  ///< than that of the member's own BMC
        false_fence,     ///< the member has outlived its power-off
        other_silent,    ///< another member fell silent at its order
    };

    std::string device;
    Evidence evidence = Evidence::says_off;
    std::uint64_t index = 0;    ///< of its last change
    bool is_repaired = false;   ///< changed or confirmed, so that it only has to say "on"
    BmcIdentity reported{};     ///< the other identity
    std::vector<VmUuid> vms{};  ///< that may have run twice

    std::vector<MemberId> silenced{};  ///< of other_silent

    friend bool operator==(const Contradiction&, const Contradiction&) = default;
};

constexpr std::string_view word(Contradiction::Evidence evidence) {
    switch (evidence) {
        case Contradiction::Evidence::says_off: return "says-off";
        case Contradiction::Evidence::other_identity: return "other-identity";
        case Contradiction::Evidence::false_fence: return "false-fence";
        case Contradiction::Evidence::other_silent: return "other-silent";
    }
    return "?";
}

struct AgreedKey {
    KeyNumber number;
    std::array<std::byte, cluster_key_bytes> key{};

    friend bool operator==(const AgreedKey&, const AgreedKey&) = default;
};

inline bool name_fits(const std::string& name) {
    return !name.empty() && name.size() <= name_bytes_max;
}

}  // namespace inquest
