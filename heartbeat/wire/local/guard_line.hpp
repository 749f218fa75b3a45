// What inquestd and inquest-guardd say to each other: the one says what shall be true of the
// guarded VMs on this node, the other sees to it and says what is true. SOCK_SEQPACKET in
// /run/inquest/guard.sock, where inquestd listens; guard_packets.hpp puts messages into packets.
//
//   inquestd -> guard   DesiredState          what shall be: on every change, and at least each
//   second
//                       LeaseUpdate     the lease alone, while inquestd's ledger is not current
//                       DefinitionPiece   a piece of what a VM is started from
//                       CandidateRequest  is there a domain of that name, and can it be guarded?
//   guard -> inquestd   GuardStatus      what is: on every change, and at least each second
//                       PieceRequest   the guard lacks what it starts a VM from
//                       CandidateFound   the answer, a piece of its definition with each
//                       Fitness       what would hinder or harm guarded VMs here: now and then
//                       Proposal      a VM of this node differs from what is agreed
//
// Nothing here is a command: a message that was lost, late or said twice changes nothing, because
// the next one says all of it again.
//
// An upgrade restarts the two programs at different times, so the forms have levels. The guard
// opens with guard_hello, inquestd writes at the level that both read, and the guard answers at the
// level that it hears. Release 0.1 sends no hello and ignores one.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/base/words.hpp"
#include "heartbeat/core/cluster/host_memory.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/node/running_vms.hpp"
#include "heartbeat/wire/bus/disk_report.hpp"
#include "heartbeat/wire/bus/vm_status.hpp"
#include "heartbeat/wire/bytes/packing.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace inquest::wire {

inline constexpr std::uint8_t guard_line_level = 2;
/// A message longer than this is refused unread.
inline constexpr std::size_t guard_message_bytes_max = std::size_t{8} * 1024 * 1024;
inline constexpr std::size_t definition_piece_bytes_max = std::size_t{32} * 1024;
inline constexpr std::size_t domain_problems_max = 16;
inline constexpr std::size_t domain_problem_bytes_max = 250;
inline constexpr std::size_t reported_failures_max = 32;
/// A DesiredState names so many unguarded VMs at a time, and carries the definition of one of them.
inline constexpr std::size_t hand_backs_max = 64;
/// A file beside the socket. While it exists no guarded VM runs on this node, and none starts: the
/// guard makes it when it has no VM and may start none, and removes it before it heeds a
/// DesiredState that gives it one.
inline constexpr const char* guard_idle_file = "guard.idle";

/// The `error` of a GuardStatus while the guard tests the hook. After a failed test the reason
/// follows. In both cases the guard knows its guests.
inline constexpr const char* hook_unproven = "the hook is not proven";
/// No lease is longer.
inline constexpr Duration lease_left_max = std::chrono::hours(1);

/// What a guarded VM is to this node, as far as its ledger knows.
enum class VmPart : std::uint8_t {
    run,      ///< this boot owns it, and it shall run
    stop,     ///< it shall end here, for good under this epoch. Also one that an older number of
              ///< this same kernel owned: its guest may run still, and only this node can say it is
              ///< gone
    foreign,  ///< another boot owns it: it must not run here
    unowned,  ///< nobody owns it: not to be started. One that runs here all the same is told with
              ///< epoch 0, and no other node may be given it before it is gone here
    leave,    ///< this boot owns it, and it shall go on at `to`: moved there as it runs where that
              ///< can be, else ended as with `stop`
    arrive,   ///< another boot owns it, and it shall go on here: it may come in, and not run yet
};
inline constexpr std::size_t vm_parts = 6;

/// What becomes of it when the lease ends. No `automatic`: inquestd has settled what that means.
enum class WhenIsolated : std::uint8_t { stop, pause, keep_running };
inline constexpr std::size_t ways_when_isolated = 3;

/// Does a sign of the guest's life elsewhere keep it from being started?
enum class Vetoes : std::uint8_t {
    heeded,
    overridden,  ///< a person said so, for this epoch
};

/// What the source of a move knows of its target.
enum class MoveTarget : std::uint8_t {
    ready,        ///< it expects the VM, has examined it, and fits
    unconfirmed,  ///< it has not reported its examination yet
    unfit,
    silent,  ///< it has sent no report lately
};
inline constexpr std::size_t move_targets = 4;

/// The terms of a VmPart::leave. The defaults are those of release 0.3.
struct MoveTerms {
    VmMove agreed{};
    MoveTarget target = MoveTarget::ready;
    std::string obstacle{};  ///< why the target is unfit; cut to vm_failure_why_bytes_max
    Duration
        report_age{};  ///< of the target's newest report, when the DesiredState's lease was read
    Duration timeout = std::chrono::hours(24);  ///< of one migration
    bool can_end = false;  ///< the ledger takes the owner's word that the move has failed

    friend bool operator==(const MoveTerms&, const MoveTerms&) = default;
};

/// The ledger's word that the last owner has migrated the guest to this node.
enum class Arrived : std::uint8_t { no, running, paused };
inline constexpr std::size_t ways_to_arrive = 3;

struct DesiredVm {
    VmUuid uuid{};
    std::string name;
    std::string owner;        ///< the name of the node that owns it; empty: nobody
    std::uint64_t epoch = 0;  ///< of the ownership; 0 where nobody ever owned it
    VmPart part = VmPart::foreign;
    WhenIsolated when_isolated = WhenIsolated::stop;
    Vetoes vetoes = Vetoes::heeded;
    std::uint64_t domain = 0;  ///< domain_digest of what it is started from
    std::string to;            ///< with `leave`: an address of that node
    /// The ledger's entry by which it is owned; 0: nobody owns it. Unlike its epochs, which begin
    /// anew when it is guarded anew, this one only rises.
    std::uint64_t since = 0;
    VmDrift::What drift = VmDrift::What::none;  ///< as agreed, if it has drifted on this node
    std::vector<AgreedDisk> disks{};            ///< as agreed
    Duration shutdown_timeout{};                ///< zero: the guard's default
    std::string to_node{};                      ///< with `leave`: the name of that node
    MoveTerms move{};                           ///< with `leave`
    Arrived arrived = Arrived::no;              ///< for this epoch
    bool is_allowed = true;  ///< false: the VM may run on here, but not start here again
    bool stays_off = false;  ///< after a shutdown from inside or a power-off by hand
    bool is_saved = false;  ///< a person has saved its memory here, and not asked for a start since
    bool is_stopped = false;  ///< a person wants it stopped

    friend bool operator==(const DesiredVm&, const DesiredVm&) = default;
};

/// A lease as it was when both clocks were read: each program reads the same clocks of the kernel,
/// so the end is the same instant to both.
struct LeaseUpdate {
    Reading read;             ///< CLOCK_BOOTTIME and CLOCK_MONOTONIC_RAW
    Duration left{};          ///< zero: there is none
    bool is_enforced = true;  ///< false: the cluster is disarmed, and running VMs outlive the lease

    friend bool operator==(const LeaseUpdate& a, const LeaseUpdate& b) {
        return a.read.now == b.read.now && a.read.raw == b.read.raw && a.left == b.left &&
               a.is_enforced == b.is_enforced;
    }
};

/// How long it lasts still; zero: there is none.
Duration remaining(const LeaseUpdate& lease, const Reading& now);

/// A VM that is no longer guarded, and of which this node has not reported its part done.
struct HandBack {
    VmUuid uuid{};
    std::uint64_t index = 0;  ///< of the entry that unguarded it
    std::string name;
    std::string keeper;        ///< the name of the node that keeps it; the others undefine it
    std::string definition{};  ///< for the keeper to define; empty: its own is the newest

    friend bool operator==(const HandBack&, const HandBack&) = default;
};

/// Another node that could take VMs.
struct MigrationPeer {
    std::string node;
    std::string address;

    friend auto operator<=>(const MigrationPeer&, const MigrationPeer&) = default;
};

struct DesiredState {  // NOLINT(clang-analyzer-optin.performance.Padding): a process has only one
    MemberId member;
    std::string node;  ///< its name
    Incarnation incarnation;
    LeaseUpdate lease;
    bool condemned = false;            ///< this boot: it starts nothing any more
    std::uint32_t failures_acked = 0;  ///< the highest number of a VmFailureReport that is dealt
                                       ///< with, since this guard connected
    std::vector<DesiredVm> vms;        ///< every guarded VM of the cluster, ascending by uuid
    bool follows = false;              ///< the cluster's level lets definitions follow their VMs
    DiskReport peer_report{};          ///< questions and answers of the other nodes' guards
    /// Another node shuts its guests down, and needs this node's vote for its lease meanwhile.
    bool vote_needed = false;
    std::vector<std::string> off{};  ///< the nodes that a receipt proves to be off or reset
    std::uint16_t disks_max = inline_disks_max;  ///< of one VM, at the cluster's level
    std::vector<HandBack> hand_backs{};
    /// Of one VM, at the cluster's level.
    std::uint32_t definition_bytes_max = limits_at(2).definition_bytes_of_vm;
    std::vector<MigrationPeer> peers{};  ///< those whose hypervisors are ready

    friend bool operator==(const DesiredState&, const DesiredState&) = default;
};

/// What VMs are started from is too long for a DesiredState, and changes seldom.
struct DefinitionPiece {
    VmUuid uuid{};
    std::uint64_t domain = 0;            ///< domain_digest of the whole
    std::vector<std::string> probes;     ///< with every piece
    std::uint32_t definition_bytes = 0;  ///< of the whole
    std::uint32_t offset = 0;
    std::string definition;  ///< at most domain_piece_bytes_max from there

    friend bool operator==(const DefinitionPiece&, const DefinitionPiece&) = default;
};

struct CandidateRequest {
    std::string name;
    std::uint32_t offset = 0;

    friend bool operator==(const CandidateRequest&, const CandidateRequest&) = default;
};

using GuardOrder = std::variant<DesiredState, DefinitionPiece, CandidateRequest, LeaseUpdate>;

/// To be committed as VmFailed, once; told until a DesiredState has heard its number.
struct VmFailureReport {
    std::uint32_t number = 0;  ///< from 1, rising for as long as this guard runs
    VmUuid uuid{};
    std::uint64_t epoch = 0;
    VmFailure::What what = VmFailure::What::start_failed;
    std::int64_t wall_seconds = 0;  ///< since 1970
    std::string why;

    friend bool operator==(const VmFailureReport&, const VmFailureReport&) = default;
};

/// Gives the report a kind that release 0.3 knows. False: that release has none for it.
bool fit_to_level_2(VmFailureReport& failure);

/// How a move of this node's VM has ended; told for as long as the DesiredState names that
/// ownership.
struct MoveEnd {
    VmUuid uuid{};
    std::uint64_t epoch = 0;
    std::string migrated_to{};  ///< the node that has the guest now; empty: the move has failed
    bool is_paused = false;     ///< of a guest that has migrated
    std::uint64_t move = 0;     ///< VmMove::index of a move that has failed
    FailedMove::Cause cause = FailedMove::Cause::error;
    std::string why{};  ///< cut to vm_failure_why_bytes_max

    friend bool operator==(const MoveEnd&, const MoveEnd&) = default;
};

struct GuardStatus {
    RunningVms guests =
        RunningVms::unknown;  ///< for the watchdog; unknown while the hypervisor is silent
    std::string error;        ///< why the hypervisor cannot be reached; empty: it can
    HostMemory memory{};
    std::uint16_t vcpus = 0;    ///< processors of this machine
    std::vector<VmStatus> vms;  ///< ascending by uuid; those that a DesiredState named or that run
    std::vector<VmFailureReport> failures;  ///< ascending by number
    DiskReport disk_report{};
    bool shuts_down = false;  ///< systemd stops the machine: the guard hands its VMs over
    std::vector<std::uint64_t> handed_back{};  ///< HandBack::index of those that are done here
    /// `inquest vm guard` has asked for a running VM. The cluster may have made this node its owner
    /// before a DesiredState says so.
    bool has_offer = false;
    std::vector<MoveEnd> moves{};

    friend bool operator==(const GuardStatus&, const GuardStatus&) = default;
};

struct PieceRequest {
    VmUuid uuid{};
    std::uint64_t domain = 0;
    std::uint32_t offset = 0;

    friend bool operator==(const PieceRequest&, const PieceRequest&) = default;
};

/// Names no VM; `domain` is the newest level that the guard reads.
inline constexpr PieceRequest guard_hello{.domain = guard_line_level};

/// A domain of this node's hypervisor, its inactive definition as it would be kept in the ledger:
/// without secrets, and with the mark that it is guarded.
struct CandidateFound {
    std::string name;
    std::vector<std::string> problems;  ///< why it cannot be guarded; empty: it can
    VmUuid uuid{};                      ///< zero where there is none of that name
    bool running = false;
    std::uint32_t memory_mib = 0;
    std::uint16_t vcpus = 0;
    std::uint64_t digest =
        0;  ///< of the whole definition: pieces of two that differ do not fit together
    std::uint32_t definition_bytes = 0;
    std::uint32_t offset = 0;
    std::string definition;
    std::vector<AgreedDisk> disks{};   ///< empty: not known
    std::vector<std::string> notes{};  ///< for a person: what other nodes need, or would lack

    friend bool operator==(const CandidateFound&, const CandidateFound&) = default;
};

/// What would keep a guarded VM from running on this node, or harm it here.
struct VmFault {
    enum class What : std::uint8_t {
        no_network,          ///< libvirt knows none of that name
        idle_network,        ///< it is not started
        no_link,             ///< no bridge or card of that name
        no_file,             ///< a file or device of it is not there
        own_disk,            ///< a file of that name is, but this node's alone
        no_volume,           ///< `pool/volume`
        no_secret,           ///< by which its storage is opened
        no_machine,          ///< QEMU cannot run it; `about`: in libvirt's words
        no_processor,        ///< the same of its processor
        starts_itself,       ///< its autostart is on
        outlives_shutdown,   ///< on_poweroff; `about` is the policy
        ends_with_reboot,    ///< on_reboot
        restarts_uncounted,  ///< on_crash
        stays_crashed,       ///< on_crash
        other_disk,          ///< that name leads to another disk here than the agreed one
        no_medium,           ///< it would start with an empty drive
        no_device,           ///< a device that is passed through is not there
        host_device,         ///< one is there, and may be another kind of device
        own_path,            ///< a folder or a log of it is this node's alone
        no_firmware_state,   ///< its NVRAM or TPM state does not reach this node
        unfit,               ///< `about` has the finding, `; ` and the remedy
        // Of line level 2. Unless noted, `about` is as of `unfit`.
        unusable,       ///< like `unfit`, and a start here would fail
        no_answer,      ///< a disk or the hypervisor hangs or fails when it is examined
        resting,        ///< a start has just failed here for a missing thing
        needs_restart,  ///< it runs here and cannot migrate live; `about` is the reason alone
    };
    What what = What::no_network;
    std::string about;  ///< cut to guest_fault_bytes_max
    VmUuid vm{};

    friend auto operator<=>(const VmFault&, const VmFault&) = default;
};
inline constexpr std::size_t vm_faults = 25;
inline constexpr std::size_t vm_faults_of_level_1 = 21;
inline constexpr std::size_t vm_faults_of_level_0 = 14;
inline constexpr std::size_t reported_storages_max = 512;
inline constexpr std::size_t storage_name_bytes_max = 127;
inline constexpr std::size_t reported_faults_max = 4096;
inline constexpr std::size_t reported_faults_at_level_1 = 128;
inline constexpr std::size_t vm_fault_bytes_max = 200;

/// A VM whose memory lies on huge pages.
struct HugePageUse {
    VmUuid vm{};
    std::uint32_t page_kib = 0;

    friend auto operator<=>(const HugePageUse&, const HugePageUse&) = default;
};

/// The guard's test whether its hypervisor can connect to that of another node.
struct PeerConnection {
    std::string node;
    std::string error;  ///< empty: it can; cut to vm_fault_bytes_max

    friend auto operator<=>(const PeerConnection&, const PeerConnection&) = default;
};

/// What the guard has found by examining its node for every guarded VM.
struct Fitness {
    std::vector<VmFault> faults;
    std::vector<std::string> storages{};  ///< the names of those that the VMs' disks lie on
    std::vector<HugePageUse> huge_pages{};
    /// The VMs that move here, and that an examination has covered since their moves began.
    std::vector<VmUuid> arrivals{};
    std::vector<PeerConnection> connections{};

    friend bool operator==(const Fitness&, const Fitness&) = default;
};

/// What the ledger should say of a VM that this node owns: first the drift, then the definition.
struct DefinitionProposal {
    VmUuid uuid{};
    std::uint64_t epoch = 0;
    std::uint64_t domain = 0;  ///< domain_digest of the agreed definition that it was compared with
    VmDrift::What drift = VmDrift::What::none;
    std::string about;       ///< of the drift
    std::string definition;  ///< to be started from; empty: the agreed definition stays
    std::uint32_t memory_mib = 0;
    std::uint16_t vcpus = 0;
    std::vector<AgreedDisk> disks;
    std::string name{};  ///< that `definition` gives the VM; empty: the agreed one

    friend bool operator==(const DefinitionProposal&, const DefinitionProposal&) = default;
};

using GuardReport =
    std::variant<GuardStatus, PieceRequest, CandidateFound, Fitness, DefinitionProposal>;

/// Of all that a VM is started from: its definition and the addresses that must be silent before.
std::uint64_t definition_digest(std::string_view definition,
                                const std::vector<std::string>& probes);

/// The piece of a VM's definition from `offset` on; an empty one past its end.
DefinitionPiece piece_of(const GuardedVm& vm, std::uint32_t offset);

/// Texts for people become one line and are cut to their bounds; all else is within them.
/// A lower level leaves out the fields that it lacks; level 0 has no Proposal.
Bytes encode(const GuardOrder& order, std::uint8_t level = guard_line_level);
Bytes encode(const GuardReport& report, std::uint8_t level = guard_line_level);
/// The level at which a message was written.
std::uint8_t guard_level_of(std::span<const std::byte> bytes);

/// Nothing where the bytes are none.
std::optional<GuardOrder> decode_guard_order(std::span<const std::byte> bytes);
std::optional<GuardReport> decode_guard_report(std::span<const std::byte> bytes);

}  // namespace inquest::wire
