// The reply `vms`: the guarded VMs, the room that each node has for them, and the forecast.
#pragma once

#include "heartbeat/api/json.hpp"
#include "heartbeat/api/word.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/vm_options.hpp"
#include "heartbeat/core/cluster/vm_state.hpp"
#include "heartbeat/core/settings/config.hpp"
#include "heartbeat/core/settings/recovery_policy.hpp"
#include "heartbeat/wire/bus/host_error.hpp"
#include "heartbeat/wire/bus/vm_status.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::api {

enum class VmState : std::uint8_t {
    unknown,
    starting,
    running,
    paused,
    stopping,
    stopped,
    waiting,
    failed,
    vetoed
};

constexpr std::string_view word(VmState value) {
    switch (value) {
        case VmState::unknown: return "unknown";
        case VmState::starting: return "starting";
        case VmState::running: return "running";
        case VmState::paused: return "paused";
        case VmState::stopping: return "stopping";
        case VmState::stopped: return "stopped";
        case VmState::waiting: return "waiting";
        case VmState::failed: return "failed";
        case VmState::vetoed: return "vetoed";
    }
    return "?";
}

/// What both `status` and `vms` say of a VM.
struct BriefVm {
    std::string name{};
    std::optional<std::string> owner{};
    std::uint64_t epoch = 0;
    Word<VmState> state{};
    std::string why{};
    std::optional<Duration> down{};   ///< only while it is down beyond its bound
    std::optional<Duration> seen{};   ///< with `unknown`: the age of the last report of the guest
    std::string guest_name{};         ///< its name in Proxmox VE; empty for libvirt
    std::string uncleaned_name{};     ///< see exact_name()
    bool stops_with_cluster = false;  ///< as in GuardedVm
};

struct MoveFailure {
    std::string to{};
    Word<FailedMove::Cause> cause{};
    std::string why{};
};

struct PastMove {
    Word<MoveCause> cause{};
    std::string from{};
    std::string to{};
    std::string time{};
};

struct Service {
    Word<OnStorageLoss> on_storage_loss{};
    Word<OnNetworkLoss> on_network_loss{};
    std::string health{};
    Duration health_timeout{};
    std::vector<std::string> after{};
    std::optional<Duration> after_delay{};
    Duration after_timeout{};
    std::vector<std::string> prefer{};
    bool failback = false;
    bool placed_by_hand = false;
    std::string spread{};
    std::string together{};
    std::vector<PastMove> automatic_moves{};
};

struct VmFinding {
    std::string kind{};
    std::string node{};
    std::string what{};
    std::string remedy{};
    bool alert = false;
    std::string subject{};  ///< the lost storage or link
};

/// A failure of a VM, or an action on it from outside Inquest.
struct VmRecord {
    Word<VmFailure::What> what{};
    std::string node{};
    std::uint64_t epoch = 0;
    std::string why{};
    std::string time{};
    bool uses_restart = true;
};

struct Vm : BriefVm {
    std::string uuid{};
    std::string storage{};  ///< which of its disks does not answer
    Word<TargetRole> wanted{};
    std::optional<std::string> home{};
    std::optional<std::string> moving_to{};
    std::optional<std::string> co_owner{};
    bool move_cancelled = false;
    std::optional<MoveFailure> failed_move{};
    std::int64_t priority = 0;
    std::string group{};
    std::vector<std::string> nodes{};
    Word<OnIsolation> on_isolation{};
    std::int64_t restarts = 0;
    Duration window{};
    std::vector<std::string> probes{};
    Duration shutdown_timeout{};
    Duration shutdown_time{};  ///< that option, or else what the platform allows
    std::string startup{};     ///< the platform's setting
    Word<OnShutdown> on_shutdown{};
    std::optional<Duration> migration_timeout{};
    std::optional<Service> service{};
    std::vector<std::string> overrides{};
    std::string last_stop{};
    std::int64_t memory_mib = 0;
    std::int64_t vcpus = 0;
    std::string domain{};  ///< the digest of its definition
    std::vector<std::string> storages{};
    std::vector<VmFinding> findings{};
    std::vector<VmRecord> failures{};
    std::vector<VmRecord> actions{};
    std::map<std::string, std::string> options{};  ///< each as a person would type it
    std::vector<std::string> fits{};               ///< the nodes that placement could choose now
    std::vector<std::string> unsound{};            ///< those that lack its uplink or a storage
    std::string obstacles{};                       ///< of the other nodes, if it fits none of them
    /// Its storages that no storage cut covers. One without a name is "".
    std::vector<std::string> uncovered{};
    Word<wire::VmReason> reason{};
    bool storage_full = false;
    bool awaits_order = false;  ///< its start waits for other VMs, for a limited time
    bool has_ended = false;     ///< its owner reports that it has no guest
};

struct HugePages {
    std::int64_t page_kib = 0;
    std::int64_t free_mib = 0;
};

struct MigrationGap {
    std::string node{};
    std::string why{};
};

struct Room {
    std::string node{};
    Word<Role> role{};
    bool ready = false;
    std::string trouble{};
    std::string obstacle{};
    bool enforces = false;
    std::int64_t memory_mib = 0;
    std::int64_t memory_free_mib = 0;
    std::int64_t vcpus = 0;
    std::optional<std::int64_t> memory_promised_mib{};
    std::optional<std::int64_t> memory_placeable_mib{};
    std::optional<std::int64_t> unguarded_vms{};
    std::vector<HugePages> huge_pages{};
    std::vector<MigrationGap> no_migration_to{};
    std::vector<std::string> stranded{};       ///< the VMs that would fit nowhere without this node
    Word<wire::HostError> error{};             ///< the code of `trouble`
    std::vector<std::string> lost_storages{};  ///< of VMs that could fail over to this node
};

struct PendingNode {
    std::string node{};
    bool reached = false;
};

/// A VM that is no longer guarded, with the nodes that still have to tidy its definition.
struct FormerVm {
    std::string name{};
    std::string keeper{};
    std::vector<PendingNode> pending{};
};

enum class ForecastFault : std::uint8_t {
    power_off,
    panic,
    hang,
    power_and_bmc,
    storage_fails,
    storage_hangs,
    uplink_lost,
    guest_hangs,
    vm_crashes
};

constexpr std::string_view word(ForecastFault value) {
    switch (value) {
        case ForecastFault::power_off: return "power-off";
        case ForecastFault::panic: return "panic";
        case ForecastFault::hang: return "hang";
        case ForecastFault::power_and_bmc: return "power-and-bmc";
        case ForecastFault::storage_fails: return "storage-fails";
        case ForecastFault::storage_hangs: return "storage-hangs";
        case ForecastFault::uplink_lost: return "uplink-lost";
        case ForecastFault::guest_hangs: return "guest-hangs";
        case ForecastFault::vm_crashes: return "vm-crashes";
    }
    return "?";
}

struct Outage {
    Word<ForecastFault> fault{};
    std::optional<double> seconds{};  ///< nothing: some VM stays down
    std::string why{};
    std::optional<Duration> fenced_after{};  ///< until the last proof, if the node is condemned
    std::string why_unfenced{};              ///< not empty: no proof would come
    std::optional<Duration> condemned_after{};
};

struct NodeForecast {
    std::string node{};
    std::uint64_t vms = 0;
    bool down = false;
    std::vector<Outage> faults{};
    std::vector<Outage> service_faults{};
    /// These VMs would wait for a lease of more than a minute after `power_and_bmc`.
    std::vector<std::string> long_lease_vms{};
};

struct Advice {
    std::string change{};
    std::string what{};
    std::vector<std::string> nodes{};
    Word<ForecastFault> fault{};
    std::optional<double> seconds_before{};
    std::optional<double> seconds_after{};
};

/// A live move of `inquest vm rebalance`.
struct PlannedMove {
    std::string uuid{};
    std::string vm{};
    std::string from{};
    std::string to{};
    /// How much of each node's memory is in use or promised before this move.
    std::int64_t from_percent = 0;
    std::int64_t to_percent = 0;
};

struct Vms {
    static constexpr wire::Verb verb = wire::Verb::vms;

    std::string node{};
    bool ledger = false;
    bool armed = false;
    std::optional<Duration> outage_bound{};
    std::optional<std::int64_t> overcommit_percent{};
    bool has_recovery_policy = false;
    std::vector<Room> rooms{};
    std::vector<FormerVm> unguarded{};
    std::vector<NodeForecast> forecast{};
    std::vector<Advice> advice{};
    std::vector<Vm> vms{};
    std::vector<PlannedMove> rebalance{};
};

/// The VM for people: "101 (web)", or its name alone.
std::string label(const BriefVm& vm);
/// The VM for requests and for the labels of metrics. It may hold control characters.
const std::string& exact_name(const BriefVm& vm);

/// Null if there is none of that name.
const Vm* find_vm(const Vms& vms, std::string_view name);
const Room* find_room(const Vms& vms, std::string_view node);

void describe(Fields& field, BriefVm& vm);
void describe(Fields& field, MoveFailure& move);
void describe(Fields& field, PastMove& move);
void describe(Fields& field, Service& service);
void describe(Fields& field, VmFinding& finding);
void describe(Fields& field, VmRecord& record);
void describe(Fields& field, Vm& vm);
void describe(Fields& field, HugePages& pages);
void describe(Fields& field, MigrationGap& gap);
void describe(Fields& field, Room& room);
void describe(Fields& field, PendingNode& pending);
void describe(Fields& field, FormerVm& vm);
void describe(Fields& field, Outage& outage);
void describe(Fields& field, NodeForecast& forecast);
void describe(Fields& field, Advice& advice);
void describe(Fields& field, PlannedMove& move);
void describe(Fields& field, Vms& vms);

}  // namespace inquest::api
