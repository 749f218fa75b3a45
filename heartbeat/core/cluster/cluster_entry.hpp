// The entries of the ledger: every change that the members can commit.
//
// An entry is a request, and assumes nothing about the state. Every member accepts or refuses it by
// the same rules when it is applied (cluster_rules.hpp).
#pragma once

#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_entry.hpp"

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

namespace inquest {

/// The first entry of a cluster.
struct Founded {
    std::string name;
    ClusterUuid uuid{};
    Timing timing;

    friend bool operator==(const Founded&, const Founded&) = default;
};

/// Appends a path to the list, or changes the mutable settings of an existing one.
struct PathSet {
    PathId path;
    AgreedPath settings;

    friend bool operator==(const PathSet&, const PathSet&) = default;
};

struct TimingSet {
    Timing timing;

    friend bool operator==(const TimingSet&, const TimingSet&) = default;
};

/// Adds a member. `incarnation` is a floor: its boots count from above it.
struct Invited {
    AgreedMember member;

    friend bool operator==(const Invited&, const Invited&) = default;
};

/// A machine has asked for the cluster's keys with that token. No other machine gets them for it.
struct TokenUsed {
    MemberId member;
    SecretDigest invitation{};
    SecretDigest user{};  ///< the digest of that machine's public key

    friend bool operator==(const TokenUsed&, const TokenUsed&) = default;
};

/// The invited member has presented the secret of its token.
struct Joined {
    MemberId member;
    SecretDigest digest{};  ///< of the secret that it showed

    friend bool operator==(const Joined&, const Joined&) = default;
};

/// Accompanies each change of the voters.
struct VoteSet {
    MemberId member;
    Vote votes = Vote::no;

    friend bool operator==(const VoteSet&, const VoteSet&) = default;
};

/// Removes a member; its id is never reused. It knows the keys, so a new key follows at once, and
/// replaces any that is not active yet.
struct Removed {
    MemberId member;
    AgreedKey key;

    friend bool operator==(const Removed&, const Removed&) = default;
};

/// All members accept this key from now on, but none signs with it yet.
struct KeyAdded {
    AgreedKey key;

    friend bool operator==(const KeyAdded&, const KeyAdded&) = default;
};

/// All members sign with this key. The previous one is accepted until the next key is added.
struct KeyTakesOver {
    KeyNumber number;

    friend bool operator==(const KeyTakesOver&, const KeyTakesOver&) = default;
};

struct ArmedSet {
    Armed armed = Armed::no;

    friend bool operator==(const ArmedSet&, const ArmedSet&) = default;
};

struct MaintenanceSet {
    MemberId member;
    Maintenance maintenance = Maintenance::off;
    bool keeps_vms = false;  ///< its VMs stay there, and are not recovered if it fails

    friend bool operator==(const MaintenanceSet&, const MaintenanceSet&) = default;
};

/// A boot of a member. The same counter with another kernel boot id is refused: two machines would
/// share one identity.
struct IncarnationBegun {
    MemberId member;
    Incarnation incarnation;
    std::uint32_t boot_tag = 0;
    MachineId machine{};  ///< a boot on another machine does not prove the old one down

    friend bool operator==(const IncarnationBegun&, const IncarnationBegun&) = default;
};

/// Invites a member that has not joined again. Its earlier token becomes invalid.
struct Reinvited {
    MemberId member;
    Role role = Role::voter;
    Vote may_vote = Vote::yes;
    SecretDigest invitation{};
    std::vector<PathAddress> addresses;
    std::int64_t token_expires = 0;

    friend bool operator==(const Reinvited&, const Reinvited&) = default;
};

/// Quorum is lost for good: `survivor` continues alone, all others are removed, and a new
/// generation begins. No majority commits this entry, so it is never replicated. The node applies
/// it at its start, after its whole log (`inquest recover-quorum`).
struct Recovered {
    std::uint32_t generation = 0;  ///< the new one
    MemberId survivor;
    AgreedKey key;     ///< the new signing key; the old one is still accepted
    std::string user;  ///< who confirmed it, and when by the survivor's clock
    std::int64_t wall_seconds = 0;

    friend bool operator==(const Recovered&, const Recovered&) = default;
};

/// That incarnation must stop running VMs. Each voter stops granting it leases before it
/// acknowledges this entry. An administrator's request has no silence, testifiers or hold.
struct Condemned {
    MemberId member;
    Incarnation incarnation;
    Hold hold = Hold::none;
    Duration silence{};   ///< of all paths, at every member that could testify
    VoterSet testifiers;  ///< the voters that testified to it, ascending: a majority
    std::int64_t wall_seconds = 0;
    std::string user{};  ///< who requested the fencing; empty: automatic
    Cause cause = Cause::silence;
    /// An administrator confirms that a node in maintenance mode is off. No device runs.
    bool is_confirmed_off = false;

    friend bool operator==(const Condemned&, const Condemned&) = default;
};

/// A beat of the condemned incarnation was heard. This also cancels `inquest confirm-off`.
struct Acquitted {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    /// How long the coordinator has known of the condemnation's abandoned order, if it has one.
    Duration waited{};

    friend bool operator==(const Acquitted&, const Acquitted&) = default;
};

/// An administrator confirms that the machine is off: the receipt `operator_confirmed`.
struct ConfirmedOff {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    std::string user;

    friend bool operator==(const ConfirmedOff&, const ConfirmedOff&) = default;
};

/// An administrator revokes that confirmation. The condemnation waits for a receipt again.
struct ConfirmationRevoked {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    std::string user;

    friend bool operator==(const ConfirmationRevoked&, const ConfirmationRevoked&) = default;
};

/// Ends the hold of a condemnation, so that fencing can begin.
struct HoldLifted {
    enum class Reason : std::uint8_t {
        user,        ///< an administrator has run `inquest release`
        storm_over,  ///< the earlier fencings have left the window
    };
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    Reason reason = Reason::user;
    std::int64_t wall_seconds = 0;             ///< since 1970, by the coordinator's clock
    std::optional<Duration> last_fence_age{};  ///< as in FenceBegun

    friend bool operator==(const HoldLifted&, const HoldLifted&) = default;
};

/// A boot reports that this watchdog is open, and that its lease is no longer than the one that
/// entry `timing_index` has set.
struct SelfFencingSet {
    MemberId member;
    Incarnation incarnation;
    std::uint64_t timing_index = 0;
    Watchdog watchdog;

    friend bool operator==(const SelfFencingSet&, const SelfFencingSet&) = default;
};

/// The self-fencing wait is over: a majority of the voters has not renewed the lease for `waited`.
struct SelfFenceElapsed {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    Duration waited{};

    friend bool operator==(const SelfFenceElapsed&, const SelfFenceElapsed&) = default;
};

/// The condemned node reports that it runs no guarded VM. It starts none until it is acquitted or
/// reboots.
struct NoVmsDeclared {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index

    friend bool operator==(const NoVmsDeclared&, const NoVmsDeclared&) = default;
};

/// Adds a fence device, or changes the one of that name.
struct FenceDeviceSet {
    FenceDevice device;

    friend bool operator==(const FenceDeviceSet&, const FenceDeviceSet&) = default;
};

struct FenceDeviceDropped {
    std::string name;

    friend bool operator==(const FenceDeviceDropped&, const FenceDeviceDropped&) = default;
};

struct FencePlanSet {
    MemberId member;
    FenceTopology plan;

    friend bool operator==(const FencePlanSet&, const FencePlanSet&) = default;
};

struct FenceRateLimitSet {
    FenceRateLimit storm;

    friend bool operator==(const FenceRateLimitSet&, const FenceRateLimitSet&) = default;
};

/// Begins a fence attempt with the devices of one fence level. It blocks an acquittal.
struct FenceBegun {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    std::uint16_t number = 0;        ///< of the attempt, from 1
    std::uint8_t fence_level = 0;    ///< its index in the plan
    std::vector<MemberId> by;        ///< the member that runs each device, in order
    std::int64_t wall_seconds = 0;
    /// The age of limiting_fence() by the coordinator's clock; from cluster level 1 on.
    std::optional<Duration> last_fence_age{};
    /// All power devices of the fence level report the node off. The limit on fencing storms has
    /// nothing to protect, so it neither holds nor counts this attempt.
    bool reported_off = false;
    /// The attempts at other fence levels go on. Otherwise this one replaces them all.
    bool keeps_others = false;
    /// The node had power when it fell silent: its devices have said so since, or it has panicked.
    bool was_found_on = false;
    std::vector<MemberId> heard{};  ///< by any member; from cluster level 5 on

    friend bool operator==(const FenceBegun&, const FenceBegun&) = default;
};

/// A device's result, as reported by the member that ran it.
struct FenceResultRecorded {
    MemberId member;                 ///< the target
    std::uint64_t condemnation = 0;  ///< its index
    std::uint64_t attempt = 0;       ///< its index
    std::uint8_t task = 0;           ///< its index in the attempt
    MemberId by;                     ///< the reporting member
    FenceStatus result = FenceStatus::failed;
    std::string why;  ///< the reason of a failure

    BmcIdentity identity{};  ///< as in agreement::FenceResult

    friend bool operator==(const FenceResultRecorded&, const FenceResultRecorded&) = default;
};

/// What the heartbeats show, a path limit or more after the power devices have answered.
struct PowerOffChecked {
    MemberId member;                ///< the target
    std::uint64_t power_index = 0;  ///< of its condemnation, when that wait began
    Duration silence{};             ///< of the target; zero: it is heard
    std::vector<MemberId> heard{};  ///< by any member

    friend bool operator==(const PowerOffChecked&, const PowerOffChecked&) = default;
};

/// Every member reads this level: entries are judged by its rules from now on.
struct LevelSet {
    Level level = 0;
    std::string version;  ///< the first one that reads it, for members that do not

    friend bool operator==(const LevelSet&, const LevelSet&) = default;
};
inline constexpr std::size_t version_name_bytes_max = 31;

/// A member has this address on a path from now on.
struct AddressSet {
    MemberId member;
    PathAddress address;

    friend bool operator==(const AddressSet&, const AddressSet&) = default;
};

/// Settles a request without a change, so that no late copy of it can take effect: the
/// coordinator's refusal, or the requester's withdrawal. It also serves as a read barrier: a member
/// that has applied it has applied everything that was committed before it was requested.
struct NoChange {
    EntryRefusal outcome = EntryRefusal::already;

    friend bool operator==(const NoChange&, const NoChange&) = default;
};

/// That boot is about to order a storage device to restore its access.
struct UnfencingBegun {
    MemberId member;
    Incarnation incarnation;
    std::string device;
    /// It has applied the log up to here, and runs no VM that it has lost by then.
    std::uint64_t applied = 0;

    friend bool operator==(const UnfencingBegun&, const UnfencingBegun&) = default;
};

/// An open order is over: the node has seen its unfencing succeed, or the coordinator has `waited`.
struct OrderEnded {
    MemberId member;
    std::uint64_t begun = 0;  ///< the index of the order, or of an attempt after its receipt
    Duration waited{};

    friend bool operator==(const OrderEnded&, const OrderEnded&) = default;
};

/// The coordinator changes or ends the hold of a condemnation.
struct HoldSet {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    Hold hold = Hold::none;

    friend bool operator==(const HoldSet&, const HoldSet&) = default;
};

/// A boot follows the `arm` or `disarm` of entry `armed_index`.
struct EnforcementSet {
    MemberId member;
    Incarnation incarnation;
    std::uint64_t armed_index = 0;
    Enforcement enforcement = Enforcement::on;

    friend bool operator==(const EnforcementSet&, const EnforcementSet&) = default;
};

/// What a power device has reported while that boot was heard. Its "off" counts only after an "on".
struct PowerReported {
    MemberId member;
    Incarnation incarnation;
    FenceDevice device;  ///< as it was defined when it answered
    bool is_on = false;

    friend bool operator==(const PowerReported&, const PowerReported&) = default;
};

struct RecoveryPolicySet {
    RecoveryPolicy policy;

    friend bool operator==(const RecoveryPolicySet&, const RecoveryPolicySet&) = default;
};

/// One stage of powering a member on. Its proposer runs the devices.
struct PowerOnSet {
    MemberId member;
    /// For a result, or for the order that follows a request, `index` names the earlier stage.
    PowerOn step;
    std::int64_t wall_seconds = 0;  ///< since 1970, by the proposer's clock

    friend bool operator==(const PowerOnSet&, const PowerOnSet&) = default;
};

/// What a boot has read of its own machine.
struct HardwareReported {
    MemberId member;
    Incarnation incarnation;
    HardwareId hardware{};
    BmcIdentity bmc{};

    friend bool operator==(const HardwareReported&, const HardwareReported&) = default;
};

/// These power devices do not switch that member.
struct DevicesContradicted {
    MemberId member;
    Incarnation incarnation;          ///< that was heard
    std::uint32_t configuration = 0;  ///< its hash when the devices answered
    std::vector<std::string> devices{};
    Contradiction::Evidence evidence = Contradiction::Evidence::says_off;
    BmcIdentity reported{};

    friend bool operator==(const DevicesContradicted&, const DevicesContradicted&) = default;
};

/// An administrator has checked that the contradicted devices switch that member.
struct DevicesConfirmed {
    MemberId member;
    std::string user;

    friend bool operator==(const DevicesConfirmed&, const DevicesConfirmed&) = default;
};

/// A contradicted device has said "on" while its member was heard.
struct ContradictionEnded {
    MemberId member;
    std::string device;
    std::uint64_t index = 0;  ///< of the contradiction, when the device answered
    BmcIdentity reported{};

    friend bool operator==(const ContradictionEnded&, const ContradictionEnded&) = default;
};

/// The receipt for a RemovedMachine.
struct RemovedMachineOff {
    MemberId member;
    Receipt receipt = Receipt::none;
    Duration waited{};   ///< of self_fence_elapsed
    std::string user{};  ///< of operator_confirmed

    friend bool operator==(const RemovedMachineOff&, const RemovedMachineOff&) = default;
};

/// That boot reports that its machine shuts down, or that it runs on after all.
struct ShutdownSet {
    MemberId member;
    Incarnation incarnation;
    bool shuts_down = true;

    friend bool operator==(const ShutdownSet&, const ShutdownSet&) = default;
};

using EntryVariant = std::variant<  // The ledger stores the position of each type.
    Founded, PathSet, TimingSet, Invited, Joined, VoteSet, Removed, KeyAdded, KeyTakesOver,
    ArmedSet, MaintenanceSet, IncarnationBegun, Reinvited, Recovered, Condemned, Acquitted,
    ConfirmedOff, HoldLifted, SelfFencingSet, SelfFenceElapsed, NoVmsDeclared, FenceDeviceSet,
    FenceDeviceDropped, FencePlanSet, FenceRateLimitSet, FenceBegun, FenceResultRecorded,
    ConfirmationRevoked, DefinitionPart, VmGuarded, VmUnguarded, VmTargetSet, VmAssigned,
    VmReleased, VmFailed, LevelSet, VmRedefined, VmDrifted, AddressSet, NoChange, UnfencingBegun,
    OrderEnded, VmUnguardDone, HoldSet, EnforcementSet, PowerReported, VmMoveFailed, OvercommitSet,
    RecoveryPolicySet, VmMoveOrdered, PowerOnSet, VmHandover, NotifyTarget, Notified,
    HardwareReported, DevicesContradicted, DevicesConfirmed, ContradictionEnded, RemovedMachineOff,
    FindingMuted, VmProgressed, ClusterTargetSet, VmStartupChanged, ShutdownSet, TokenUsed,
    PowerOffChecked>;

struct ClusterEntry {
    /// The payload. Copying, comparing and destroying so large a variant is compiled once, in
    /// cluster_entry.cpp, and not in each of the hundreds of files that hold an entry.
    class Body : public EntryVariant {
     public:
        using EntryVariant::EntryVariant;
        Body();
        Body(const Body&);
        Body(Body&&) noexcept;
        Body& operator=(const Body&);
        Body& operator=(Body&&) noexcept;
        ~Body();

        friend bool operator==(const Body& a, const Body& b) { return a.equals(b); }

     private:
        bool equals(const Body& other) const;
    };

    RequestId request;              ///< none: no caller waits for the result
    MemberId asked_by;              ///< for display
    std::int64_t wall_seconds = 0;  ///< since 1970, by the requester's clock; for display
    Body body;
    /// From level 3 on: the requester knows that the request was not applied up to this index.
    std::uint64_t asked_after = 0;

    friend bool operator==(const ClusterEntry&, const ClusterEntry&) = default;
};

/// The lowest cluster level whose members can read the entry's kind and fields.
Level level_of(const ClusterEntry& entry);

/// True for a daemon's report about its own node, which it repeats until the state shows it. No
/// administrator waits for it, so its refusal is not written to the log.
bool is_node_report(const ClusterEntry& entry);

/// "removed n4": what an entry says, for the log and `inquest events`.
std::string sentence(const ClusterEntry& entry, const ClusterState& before);

}  // namespace inquest
