// The sentences of the ledger: everything that members can agree on, one entry each.
//
// An entry says what is wanted, never what was true when somebody wanted it: whether it is accepted
// is decided when its turn comes (cluster_rules.hpp), by every member alike.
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

/// Adds a path at the end of the list, or changes what may change of one that is there.
struct PathSet {
    PathId path;
    AgreedPath settings;

    friend bool operator==(const PathSet&, const PathSet&) = default;
};

struct TimingSet {
    Timing timing;

    friend bool operator==(const TimingSet&, const TimingSet&) = default;
};

/// A new member, known from now on. `incarnation` is a floor: its boots count from above it.
struct Invited {
    AgreedMember member;

    friend bool operator==(const Invited&, const Invited&) = default;
};

/// The invited member has shown itself, and the secret that it was given.
struct Joined {
    MemberId member;
    SecretDigest digest{};  ///< of the secret that it showed

    friend bool operator==(const Joined&, const Joined&) = default;
};

/// Goes with each change of the voters.
struct VoteSet {
    MemberId member;
    Vote votes = Vote::no;

    friend bool operator==(const VoteSet&, const VoteSet&) = default;
};

/// It takes no part any more, and its id never comes back. Since it knows the keys, a new one
/// follows at once; it takes the place of one that still waits.
struct Removed {
    MemberId member;
    AgreedKey key;

    friend bool operator==(const Removed&, const Removed&) = default;
};

/// All members understand it from now on; nobody signs with it yet.
struct KeyAdded {
    AgreedKey key;

    friend bool operator==(const KeyAdded&, const KeyAdded&) = default;
};

/// It signs from now on. The one before is still understood, until the next key is added.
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

/// A boot of a member. The same counter under another boot of a kernel is refused: two machines
/// would claim to be one.
struct IncarnationBegun {
    MemberId member;
    Incarnation incarnation;
    std::uint32_t boot_tag = 0;
    MachineId machine{};  ///< another one proves nothing of what ran before

    friend bool operator==(const IncarnationBegun&, const IncarnationBegun&) = default;
};

/// A member that has not joined is invited once more: what it was given before opens nothing.
struct InvitedAnew {
    MemberId member;
    Role role = Role::voter;
    Vote may_vote = Vote::yes;
    SecretDigest invitation{};
    std::vector<PathAddress> addresses;

    friend bool operator==(const InvitedAnew&, const InvitedAnew&) = default;
};

/// The majority is lost for good: `survivor` goes on alone, all others are removed, and a new
/// generation begins. It is the one sentence that no majority agrees on, so it never goes through a
/// log: a node that starts puts it behind all that its ledger has
/// (daemon/membership/recovering.hpp).
struct Recovered {
    std::uint32_t generation = 0;  ///< the new one
    MemberId survivor;
    AgreedKey key;       ///< signs from now on; the one that signed is still understood
    std::string person;  ///< who confirmed it, and when by the survivor's clock
    std::int64_t wall_seconds = 0;

    friend bool operator==(const Recovered&, const Recovered&) = default;
};

/// That incarnation shall run nothing any more: a majority has put this into its logs, and each of
/// them has stopped granting it leases before it said so. Either it was silent for long, or a
/// person wants it switched off; of the second kind are no silence, witnesses and hold.
struct Condemned {
    MemberId member;
    Incarnation incarnation;
    Hold hold = Hold::none;
    Duration silence{};    ///< of all paths, at every member that could testify
    Electorate witnesses;  ///< the voters that testified to it, ascending: a majority
    std::int64_t wall_seconds = 0;
    std::string person{};  ///< who wants it switched off; empty: it was silent
    Cause cause = Cause::silence;
    /// The person confirms that a node in maintenance is off, and wants no device asked.
    bool is_confirmed_off = false;

    friend bool operator==(const Condemned&, const Condemned&) = default;
};

/// A beat of the condemned incarnation was heard. It voids a person's word too.
struct Acquitted {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    /// How long the coordinator has known of the condemnation's abandoned order, if it has one.
    Duration waited{};

    friend bool operator==(const Acquitted&, const Acquitted&) = default;
};

/// A person says that the condemned machine is off: the receipt `operator_confirmed`.
struct ConfirmedOff {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    std::string person;

    friend bool operator==(const ConfirmedOff&, const ConfirmedOff&) = default;
};

/// A person takes that word back, while nobody has relied on it: the condemnation waits for a proof
/// again.
struct ConfirmationRevoked {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    std::string person;

    friend bool operator==(const ConfirmationRevoked&, const ConfirmationRevoked&) = default;
};

/// A held condemnation waits for nobody any more.
struct HoldLifted {
    enum class Because : std::uint8_t {
        person,      ///< who knows that no switch is at fault
        storm_over,  ///< those who were switched off before it were so long enough ago
    };
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    Because because = Because::person;
    std::int64_t wall_seconds = 0;             ///< since 1970, by the coordinator's clock
    std::optional<Duration> last_fence_age{};  ///< as in FenceBegun

    friend bool operator==(const HoldLifted&, const HoldLifted&) = default;
};

/// What a boot of a member says of itself: this watchdog is open, and no lease is longer than that
/// of the timings which entry `timing_index` has set.
struct SelfFencingSet {
    MemberId member;
    Incarnation incarnation;
    std::uint64_t timing_index = 0;
    Watchdog watchdog;

    friend bool operator==(const SelfFencingSet&, const SelfFencingSet&) = default;
};

/// By its self-fencing times the condemned incarnation runs nothing any more: the coordinator has
/// known of its condemnation for so long.
struct SelfFenceElapsed {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    Duration waited{};

    friend bool operator==(const SelfFenceElapsed&, const SelfFenceElapsed&) = default;
};

/// The condemned node itself says that no guest runs on it; it starts none before it is acquitted
/// or has begun another incarnation.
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
    FencePlan plan;

    friend bool operator==(const FencePlanSet&, const FencePlanSet&) = default;
};

struct StormGuardSet {
    StormGuard storm;

    friend bool operator==(const StormGuardSet&, const StormGuardSet&) = default;
};

/// From now on the devices of this level are asked, and nothing acquits the incarnation any more.
struct FenceBegun {
    MemberId member;
    std::uint64_t condemnation = 0;  ///< its index
    std::uint16_t number = 0;        ///< of the attempt, from 1
    std::uint8_t level = 0;          ///< its place in the plan
    std::vector<MemberId> by;        ///< who asks each device of the level, in its order
    std::int64_t wall_seconds = 0;
    /// Of the limiting_fence(), by the coordinator's stopwatch; from level 1 on.
    std::optional<Duration> last_fence_age{};
    /// All power devices of the level report the node off. The guard against fence storms has
    /// nothing to protect, so it neither holds nor counts this attempt.
    bool seen_off = false;

    friend bool operator==(const FenceBegun&, const FenceBegun&) = default;
};

/// What a device has answered to the member that asked it.
struct FenceResultRecorded {
    MemberId member;                 ///< that is to be switched off
    std::uint64_t condemnation = 0;  ///< its index
    std::uint64_t attempt = 0;       ///< its index
    std::uint8_t task = 0;           ///< its place in the attempt
    MemberId by;                     ///< who says so
    FenceStatus result = FenceStatus::failed;
    std::string why;  ///< it failed

    friend bool operator==(const FenceResultRecorded&, const FenceResultRecorded&) = default;
};

/// Every member reads this level: entries are judged by its rules from now on.
struct LevelSet {
    Level level = 0;
    std::string release;  ///< the first one that reads it, for members that do not

    friend bool operator==(const LevelSet&, const LevelSet&) = default;
};
inline constexpr std::size_t release_bytes_max = 31;

/// A member has this address on a path from now on.
struct AddressSet {
    MemberId member;
    PathAddress address;

    friend bool operator==(const AddressSet&, const AddressSet&) = default;
};

/// Settles a request without changing anything, so that no late copy of it can take effect: the
/// coordinator's refusal, or the asker's withdrawal. Asked for by itself it is a barrier: whoever
/// has applied it has applied everything that was committed before it was asked.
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
    std::uint64_t begun = 0;  ///< the index of the order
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
struct PowerSeen {
    MemberId member;
    Incarnation incarnation;
    FenceDevice device;  ///< as it was defined when it answered
    bool is_on = false;

    friend bool operator==(const PowerSeen&, const PowerSeen&) = default;
};

using Sentence =
    std::variant<Founded, PathSet, TimingSet, Invited, Joined, VoteSet, Removed, KeyAdded,
                 KeyTakesOver, ArmedSet, MaintenanceSet, IncarnationBegun, InvitedAnew, Recovered,
                 Condemned, Acquitted, ConfirmedOff, HoldLifted, SelfFencingSet, SelfFenceElapsed,
                 NoVmsDeclared, FenceDeviceSet, FenceDeviceDropped, FencePlanSet, StormGuardSet,
                 FenceBegun, FenceResultRecorded, ConfirmationRevoked, DefinitionPart, VmGuarded,
                 VmUnguarded, VmWanted, VmGiven, VmReleased, VmFailed, LevelSet, VmFollowed,
                 VmDrifted, AddressSet, NoChange, UnfencingBegun, OrderEnded, VmHandedBack, HoldSet,
                 EnforcementSet, PowerSeen, VmMoveFailed, OvercommitSet>;

struct ClusterEntry {
    /// One sentence. How one of so many kinds is copied, compared and destroyed is compiled once,
    /// in cluster_entry.cpp, and not in each of the hundreds of files that hold an entry.
    class Body : public Sentence {
     public:
        using Sentence::Sentence;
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

    RequestId request;              ///< none: nobody waits for it
    MemberId asked_by;              ///< for people
    std::int64_t wall_seconds = 0;  ///< since 1970, by the clock of whoever asked; for people
    Body body;
    /// From level 3 on: the asker knows that the request has had no turn up to this index.
    std::uint64_t asked_after = 0;

    friend bool operator==(const ClusterEntry&, const ClusterEntry&) = default;
};

/// The lowest level whose members read the entry: it uses a sentence or a field of that level.
Level level_of(const ClusterEntry& entry);

/// True for what a daemon reports of its own node, and repeats for as long as the state lacks it.
/// The refusal of such a report answers no person, and is not written to the log.
bool is_node_report(const ClusterEntry& entry);

/// "removed n4": what an entry says, for the log and `inquest events`.
std::string sentence(const ClusterEntry& entry, const ClusterState& before);

}  // namespace inquest
