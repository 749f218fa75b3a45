// The changes that an administrator asks the cluster to agree on. `inquest` sends one inside a
// Request (control.hpp), with names as people type them. inquestd resolves the names and proposes a
// ledger entry. Parsing checks only types and bounds; the ledger's rules judge the content.
//
//   {"kind":"invite","name":"n4","role":"voter","vote":true,"addresses":{"lan-a":"192.0.2.4"}}
//   {"kind":"remove","node":"n4"}
//   {"kind":"arm","armed":true}
//   {"kind":"maintenance","node":"n4","on":true}
//   {"kind":"confirm-off","node":"n4","person":"alice"}
//   {"kind":"release","node":"n4"}
//   {"kind":"switch-off","node":"n4","person":"alice"}
//   {"kind":"rekey"}
//   {"kind":"timing","beat_interval_ns":..,"path_limit_ns":..,
//    "condemn_after_ns":..,"boot_grace_ns":..,"lease_ns":..,"restart_grace_ns":..,
//    "watchdog_ns":..,"margin_ns":..,"pulse_limit_ns":..}
//   {"kind":"path","place":2,"name":"lan-c","path_kind":"udp",
//    "fate":"sw-c","port":7740,"off":false}
//   {"kind":"fence-device","name":"pdu","agent":"fence_apc","proves":"power",
//    "options":{"ip":"192.0.2.9"},"plugs":{"n3":"7"},"secrets":"pdu","run_by":["n1"],
//    "timeout_ns":..}
//   {"kind":"fence-device-drop","name":"pdu"}
//   {"kind":"fence-plan","node":"n3","levels":["bmc-n3","pdu+self"],"delay_ns":..,
//    "priority":0,"fate":"rack-2"}
//   {"kind":"storm-guard","limit":1,"window_ns":..}
//   {"kind":"vm-guard","vm":"web","options":{"priority":"7","nodes":"n1,n2"}}
//   {"kind":"vm-unguard","vm":"web"}
//   {"kind":"vm-want","vm":"web","running":true,"node":""}
//   {"kind":"cluster-want","running":false}
//   {"kind":"overcommit","percent":0}
//   {"kind":"recovery","on_storage_loss":"recover","storage_timeout_ns":..,"fence_unguarded":false,
//    "on_network_loss":"migrate","probe_vlans":false,"power_on":true}
//   {"kind":"power-on","node":"n4","person":"alice"}
//   {"kind":"confirm-devices","node":"n4","person":"alice"}
//   {"kind":"notify-target","name":"mail","settings":".."}
//   {"kind":"notified","target":"mail","topics":".."}
#pragma once

#include "heartbeat/core/cluster/cluster_terms.hpp"
#include "heartbeat/core/cluster/mute.hpp"
#include "heartbeat/core/cluster/notification.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"

#include <tl/expected.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace inquest::wire {

struct InviteChange {
    std::string name;
    Role role = Role::voter;
    Vote vote = Vote::yes;
    std::map<std::string, std::string> addresses;  ///< by path
    std::optional<Duration> token_life{};

    friend bool operator==(const InviteChange&, const InviteChange&) = default;
};

struct RemoveChange {
    std::string node;

    friend bool operator==(const RemoveChange&, const RemoveChange&) = default;
};

struct ArmChange {
    Armed armed = Armed::no;

    friend bool operator==(const ArmChange&, const ArmChange&) = default;
};

struct MaintenanceChange {
    std::string node;
    Maintenance maintenance = Maintenance::off;
    bool keeps_vms = false;

    friend bool operator==(const MaintenanceChange&, const MaintenanceChange&) = default;
};

struct RekeyChange {
    friend bool operator==(const RekeyChange&, const RekeyChange&) = default;
};

struct TimingChange {
    Timing timing;

    friend bool operator==(const TimingChange&, const TimingChange&) = default;
};

struct PathChange {
    PathId path;
    AgreedPath settings;

    friend bool operator==(const PathChange&, const PathChange&) = default;
};

/// An administrator confirms that a condemned node is powered off.
struct ConfirmOffChange {
    std::string node;
    std::string user;         ///< who confirms it
    bool is_removed = false;  ///< the removed machine of that name is meant

    friend bool operator==(const ConfirmOffChange&, const ConfirmOffChange&) = default;
};

/// Withdraws that confirmation: the node is on, or its state is unknown.
struct WithdrawWordChange {
    std::string node;
    std::string user;

    friend bool operator==(const WithdrawWordChange&, const WithdrawWordChange&) = default;
};

/// Lifts the hold on a condemnation.
struct ReleaseChange {
    std::string node;

    friend bool operator==(const ReleaseChange&, const ReleaseChange&) = default;
};

/// An administrator wants the node powered off, whether it is healthy or not.
struct SwitchOffChange {
    std::string node;
    std::string user;

    friend bool operator==(const SwitchOffChange&, const SwitchOffChange&) = default;
};

struct FenceDeviceChange {
    std::string name;
    std::string agent;
    FenceProof proves = FenceProof::power;
    std::map<std::string, std::string> options;
    std::map<std::string, std::string> plugs;  ///< by node
    std::string secrets;
    std::vector<std::string> run_by;
    Duration timeout = fence_timeout_default;
    std::vector<std::string> covers{};

    friend bool operator==(const FenceDeviceChange&, const FenceDeviceChange&) = default;
};

struct FenceDeviceDropChange {
    std::string name;

    friend bool operator==(const FenceDeviceDropChange&, const FenceDeviceDropChange&) = default;
};

struct FencePlanChange {
    std::string node;
    std::vector<std::string> levels;  ///< as cluster.toml has them
    Duration delay{};
    std::uint8_t priority = 0;
    std::string fate;
    bool any_outlet_suffices = false;
    Duration panic_delay{};

    friend bool operator==(const FencePlanChange&, const FencePlanChange&) = default;
};

struct FenceRateLimitChange {
    FenceRateLimit storm;

    friend bool operator==(const FenceRateLimitChange&, const FenceRateLimitChange&) = default;
};

/// Starts guarding a VM of the asked node's hypervisor, or changes its settings. The definition
/// comes from the guard of that node.
struct VmGuardChange {
    std::string vm;
    bool keeps_definition = false;  ///< as in VmGuarded; needs no guard on this node
    /// The typed values by the options' names. Every other option stays as it is.
    std::map<std::string, std::string> patch{};
    /// The agreed definition's digest, from before the command asked the hypervisor.
    std::string seen_definition{};

    friend bool operator==(const VmGuardChange&, const VmGuardChange&) = default;
};

struct AddressChange {
    std::string node;
    std::string path;
    std::string address;

    friend bool operator==(const AddressChange&, const AddressChange&) = default;
};

struct VmUnguardChange {
    std::string vm;
    std::string keep_node{};  ///< the node that keeps its definition; empty: the daemon chooses

    friend bool operator==(const VmUnguardChange&, const VmUnguardChange&) = default;
};

struct VmTargetChange {
    std::string vm;
    TargetRole target_role = TargetRole::running;
    std::string node;              ///< where it should run next; empty: where it is, or fits
    bool discard_drift = false;    ///< though it has drifted from what is agreed
    std::string from{};            ///< only if it should now run on that node; empty: always
    bool is_live_only = false;     ///< as in VmMove
    bool is_external = false;      ///< as in VmMove
    bool discards_memory = false;  ///< as in VmTargetSet

    friend bool operator==(const VmTargetChange&, const VmTargetChange&) = default;
};

struct ClusterTargetChange {
    TargetRole target_role = TargetRole::running;

    friend bool operator==(const ClusterTargetChange&, const ClusterTargetChange&) = default;
};

struct OvercommitChange {
    std::uint16_t percent = 0;

    friend bool operator==(const OvercommitChange&, const OvercommitChange&) = default;
};

struct RecoveryChange {
    RecoveryPolicy policy;

    friend bool operator==(const RecoveryChange&, const RecoveryChange&) = default;
};

/// An administrator wants the asked node to power that one on.
struct PowerOnChange {
    std::string node;
    std::string user;

    friend bool operator==(const PowerOnChange&, const PowerOnChange&) = default;
};

/// An administrator confirms that the contradicted power devices switch this node.
struct ConfirmDevicesChange {
    std::string node;
    std::string user;

    friend bool operator==(const ConfirmDevicesChange&, const ConfirmDevicesChange&) = default;
};

/// Changes nothing. Once it is handled, the daemon has applied all that was committed before it.
struct BarrierChange {
    friend bool operator==(const BarrierChange&, const BarrierChange&) = default;
};

using Change =
    std::variant<InviteChange, RemoveChange, ArmChange, MaintenanceChange, RekeyChange,
                 TimingChange, PathChange, ConfirmOffChange, ReleaseChange, FenceDeviceChange,
                 FenceDeviceDropChange, FencePlanChange, FenceRateLimitChange, WithdrawWordChange,
                 SwitchOffChange, VmGuardChange, VmUnguardChange, VmTargetChange, AddressChange,
                 BarrierChange, OvercommitChange, RecoveryChange, PowerOnChange, NotifyTarget,
                 Notified, ConfirmDevicesChange, FindingMuted, ClusterTargetChange>;

}  // namespace inquest::wire
