// The replicated state: the result of applying the ledger's entries in order. It is the same on
// every member (docs/internals/overview.md).
//
// The state is plain data. cluster_entry.hpp has the entries that change it, and cluster_rules.hpp
// decides when each is accepted. It knows nothing of Raft: the caller passes each entry's index.
#pragma once

#include "heartbeat/base/words.hpp"
#include "heartbeat/core/cluster/cluster_terms.hpp"
#include "heartbeat/core/cluster/entry_refusal.hpp"
#include "heartbeat/core/cluster/fence_attempt.hpp"
#include "heartbeat/core/cluster/mute.hpp"
#include "heartbeat/core/cluster/notification.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/settings/cause.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/core/settings/grant.hpp"
#include "heartbeat/core/settings/level.hpp"
#include "heartbeat/core/settings/receipt.hpp"
#include "heartbeat/core/settings/self_fencing.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest {

/// The newest removed members are kept.
inline constexpr std::size_t tombstones_max = 256;
/// The newest requests are kept, so that none takes effect twice.
inline constexpr std::size_t requests_max = 128;
/// The newest quorum recoveries are kept.
inline constexpr std::size_t recoveries_max = 8;
/// All storages that devices can cover.
inline constexpr std::size_t fenced_storages_max = fence_devices_max * fence_covers_max;

/// The decision that one incarnation of a member must stop running VMs (docs/internals/safety.md).
struct Condemnation {  // NOLINT(clang-analyzer-optin.performance.Padding): at most one a member
    std::uint64_t index = 0;  ///< of its entry: acquittals and receipts name it
    Incarnation incarnation;
    Hold hold = Hold::none;
    Duration silence{};             ///< of all paths, when it was proposed
    VoterSet testifiers;            ///< the voters that testified to it, ascending
    std::int64_t wall_seconds = 0;  ///< since 1970, by the coordinator's clock; for display
    Receipt receipt = Receipt::none;
    std::string user;            ///< the user who ran `inquest confirm-off`
    bool withdrawn = false;      ///< such a confirmation was revoked
    std::string requested_by;    ///< the user who requested the fencing; empty: automatic
    bool hold_lifted = false;    ///< by `inquest release`: the storm limit no longer applies
    std::uint16_t attempts = 0;  ///< fence attempts begun so far
    std::optional<FenceAttempt> attempt;  ///< the last one; none: it may be acquitted
    /// The storages that it is cut off from, ascending. VMs that use only these can be recovered.
    std::vector<std::uint64_t> fenced_storages{};
    Cause cause = Cause::silence;
    /// An earlier attempt was replaced before all its devices had answered.
    std::optional<OpenOrder> abandoned{};
    /// Attempts begun at each fence level, modulo 256. They select the member that runs the next
    /// one.
    std::array<std::uint8_t, fence_levels_max> tries{};
    /// Attempts at other fence levels that go on beside `attempt`, oldest first (attempts.hpp).
    std::vector<FenceAttempt> earlier{};
    /// As in FenceBegun, of its first attempt. Before that: an order against the previous boot was
    /// still open.
    bool was_found_on = false;
    /// The VMs that a power-off has freed, also if that receipt has proved false.
    std::vector<VmUuid> freed_vms{};
    std::vector<PowerWatch> watches{};
    std::uint64_t power_index = 0;  ///< of the newest order to a power device, or answer of one

    friend bool operator==(const Condemnation&, const Condemnation&) = default;
};

/// A contradiction whose device or member has left the configuration.
struct FormerContradiction {
    std::uint64_t outlet = 0;  ///< a digest of the device's agent, address and plug
    MemberId member;
    MemberId newest_id;  ///< at that time: a later member may be the same machine
    Contradiction known{};

    friend bool operator==(const FormerContradiction&, const FormerContradiction&) = default;
};
/// The newest are kept.
inline constexpr std::size_t former_contradictions_max = 256;

/// What the ledger knows of the end of a member's boot. It proves nothing, and frees no VM.
enum class Departure : std::uint8_t {
    none,
    presumed,   ///< the shutdowns of others have ended the quorum, so it cannot announce its own
    announced,  ///< its machine shuts down in order, or has done so
};
inline constexpr std::size_t departure_kinds = 3;

/// A member keeps the times of this many of its failures.
inline constexpr std::size_t host_failures_max = 2;

struct AgreedMember {
    /// An invited member is known to all, but has not presented its token yet.
    enum class JoinState : std::uint8_t { invited, joined };

    MemberId id;
    std::string name;
    Role role = Role::voter;
    Vote may_vote = Vote::yes;  ///< no: never made a voter
    Vote votes = Vote::no;      ///< as the last change of voters left it
    JoinState join_state = JoinState::invited;
    Maintenance maintenance = Maintenance::off;
    SecretDigest invitation{};                 ///< the digest of the token's one-time secret
    Incarnation incarnation;                   ///< the newest boot, or the floor for the first
    std::uint32_t boot_tag = 0;                ///< of that incarnation; 0: a floor, not a boot
    std::vector<PathAddress> addresses;        ///< ascending by path
    std::optional<SelfFencing> self_fencing;   ///< of `incarnation`; none: it enforces nothing
    std::optional<Condemnation> condemnation;  ///< of `incarnation`
    FenceTopology fence;                       ///< no fence levels: it has no fence device
    MachineId machine{};                       ///< of `incarnation`
    std::vector<OpenUnfencing> unfencings{};
    /// A fence order against an earlier boot that may still take effect. Until it expires, this
    /// boot gets no VM and does not unfence itself.
    std::optional<OpenOrder> pending_fence{};
    /// The newest entry that acquitted it after a storage fence, which may have revoked its VMs.
    std::uint64_t revocation_index = 0;
    Enforcement enforcement = Enforcement::on;  ///< of `incarnation`
    bool keeps_vms = false;  ///< in maintenance: its VMs were left there by `--keep-vms`
    /// The power devices of its plan that reported "on" while `incarnation` was heard, ascending.
    std::vector<std::string> reported_on{};
    /// When it was last fenced automatically, in seconds since 1970; oldest first.
    std::vector<std::int64_t> failures{};
    std::optional<PowerOn> power_on{};
    std::optional<std::int64_t> powered_on_at{};  ///< by the last automatic order
    HardwareId hardware{};                        ///< of `machine`
    BmcIdentity bmc{};                            ///< as `incarnation` reads it in-band
    BmcIdentity confirmed_bmc{};  ///< another identity, which an administrator has accepted
    std::vector<Contradiction> contradictions{};
    Departure departure = Departure::none;  ///< of `incarnation`; from level 4 on
    std::int64_t token_expires = 0;         ///< in seconds since 1970; 0: unknown
    SecretDigest token_user{};              ///< as in TokenUsed; zeros: the token is unused

    friend bool operator==(const AgreedMember&, const AgreedMember&) = default;
};

/// True if self-fencing counts as a receipt for this member: it enforces its lease, and its fence
/// plan is empty or allows self-fencing.
bool can_self_fence(const AgreedMember& member);

/// A removed member. Its id is never reused.
struct Tombstone {
    MemberId id;
    std::string name;
    std::uint64_t index = 0;  ///< of the entry that removed it

    friend bool operator==(const Tombstone&, const Tombstone&) = default;
};

/// The machine of a removed member, while only a storage cut keeps it from the disks of its former
/// VMs (removed_machine_rules.hpp).
struct RemovedMachine {
    MemberId id;
    std::string name;
    std::uint64_t condemnation = 0;  ///< its index
    HardwareId hardware{};
    std::uint32_t boot_tag = 0;
    /// From the commit of the condemnation. Nothing: waiting proves nothing.
    std::optional<Duration> self_fence_wait{};
    /// As they were defined at the removal, with the machine's plugs.
    std::vector<FenceDevice> cuts{};
    std::vector<FenceDevice> power{};  ///< of one fence level; empty once a node is invited

    friend bool operator==(const RemovedMachine&, const RemovedMachine&) = default;
};

/// A recovery from lost quorum: `survivor` continued alone. The members that it removed are the
/// tombstones with that index.
struct Recovery {
    std::uint32_t generation = 0;  ///< that began with it
    std::uint64_t index = 0;       ///< of its entry
    MemberId survivor;
    std::string user;               ///< the user who confirmed it
    std::int64_t wall_seconds = 0;  ///< since 1970, by the survivor's clock; for display

    friend bool operator==(const Recovery&, const Recovery&) = default;
};

/// The result of a request.
struct HandledRequest {
    RequestId id;
    EntryRefusal outcome = EntryRefusal::none;
    std::uint64_t index = 0;  ///< of its entry

    friend bool operator==(const HandledRequest&, const HandledRequest&) = default;
};

struct ClusterState {
    std::uint64_t index = 0;  ///< of the last entry
    std::uint64_t hash = 0;   ///< of all entries so far: two members that differ have diverged

    std::string name;
    ClusterUuid uuid{};
    std::uint32_t generation = 0;  ///< 0: not founded; rises when a lost majority is given up
    Level level = 0;               ///< by whose rules entries are judged from now on
    Armed armed = Armed::no;
    Timing timing;
    std::uint64_t timing_index = 0;  ///< of the entry that set it
    std::vector<AgreedPath> paths;
    std::vector<AgreedMember> members;     ///< ascending by id
    std::vector<Tombstone> tombstones;     ///< oldest first
    std::vector<AgreedKey> keys;           ///< the first signs; all are accepted
    KeyNumber key_waiting;                 ///< accepted, and the next to sign; 0: none
    std::vector<HandledRequest> requests;  ///< oldest first
    MemberId newest_id;                    ///< the highest ever given
    std::vector<Recovery> recoveries;      ///< oldest first
    std::vector<FenceDevice> devices;      ///< ascending by name
    FenceRateLimit storm;
    std::vector<RecentFence> fences;  ///< oldest first
    GuardedVms vms;
    std::uint64_t armed_index = 0;  ///< of the last `arm` or `disarm`, from level 3 on
    /// As in OvercommitSet. Nothing: a VM fits wherever its memory is available now.
    std::optional<std::uint16_t> overcommit_percent{};
    std::optional<RecoveryPolicy> recovery{};  ///< nothing: never set, so the defaults apply
    std::vector<NotifyTarget> notify_targets{};
    std::vector<RemovedMachine> removed_machines{};  ///< oldest first
    std::vector<FormerContradiction> former_contradictions{};
    std::vector<FindingMuted> mutes{};
    std::vector<KeyNumber>
        token_keys{};  ///< those of `keys` that a token of 0.5 or before may hold
    /// The key of the members that were removed last. It gets a sender its removal notice, no more.
    std::optional<AgreedKey> notice_key{};

    bool founded() const { return generation > 0; }
    const AgreedMember* member(MemberId id) const;
    AgreedMember* member(MemberId id);
    const AgreedMember* member(std::string_view called) const;
    const Tombstone* tombstone(MemberId id) const;
    const HandledRequest* request(RequestId id) const;
    const FenceDevice* device(std::string_view called) const;
    std::size_t votes() const;
    MemberId next_id() const { return MemberId(static_cast<std::uint16_t>(newest_id.value + 1)); }

    friend bool operator==(const ClusterState&, const ClusterState&) = default;
};

/// The core's configuration. Its hash covers only its content, so members that have applied the
/// same entries have the same hash.
ClusterConfig configuration(const ClusterState& state);

}  // namespace inquest
