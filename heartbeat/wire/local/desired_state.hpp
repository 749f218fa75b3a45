// What inquestd asks of the guard: the state that each guarded VM should have on this node, and the
// lease under which it may run.
//
// inquestd sends the whole DesiredState each time. The guard replaces the previous one with it and
// works towards it, so a lost or repeated message does no harm (guard_line.hpp).
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/wire/bus/disk_report.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace inquest::wire {

/// A DesiredState names at most this many unguarded VMs, and carries the definition of one of them.
inline constexpr std::size_t hand_backs_max = 64;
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

}  // namespace inquest::wire
