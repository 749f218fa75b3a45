// The reply `status`: this node, its peers, fencing and the VMs.
#pragma once

#include "heartbeat/api/json.hpp"
#include "heartbeat/api/paths.hpp"
#include "heartbeat/api/vms.hpp"
#include "heartbeat/api/word.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/cluster_terms.hpp"
#include "heartbeat/core/cluster/fence_readiness.hpp"
#include "heartbeat/core/detector/verdict.hpp"
#include "heartbeat/core/node/running_vms.hpp"
#include "heartbeat/core/settings/receipt.hpp"
#include "heartbeat/core/settings/self_fencing.hpp"
#include "heartbeat/wire/bus/power_reply.hpp"
#include "heartbeat/wire/bus/state_disk_report.hpp"
#include "heartbeat/wire/local/control.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::api {

enum class CondemnedFor : std::uint8_t {
    silence,
    no_lease,
    power_off,
    panic,
    lost_storage,
    person
};

constexpr std::string_view word(CondemnedFor value) {
    switch (value) {
        case CondemnedFor::silence: return "silence";
        case CondemnedFor::no_lease: return "no-lease";
        case CondemnedFor::power_off: return "power-off";
        case CondemnedFor::panic: return "panic";
        case CondemnedFor::lost_storage: return "lost-storage";
        case CondemnedFor::person: return "person";
    }
    return "?";
}

struct CondemnedState {
    std::uint64_t entry = 0;
    std::uint64_t incarnation = 0;
    std::string time{};
    Word<CondemnedFor> cause{};
    std::optional<Duration> silence{};
    std::vector<std::string> witnesses{};
    std::int64_t attempts = 0;
    bool held = false;
    std::string fencing{};
    Word<Receipt> receipt{};  ///< empty until the node is fenced
    std::string person{};
    std::string wished_by{};
    std::string switched_by{};
    bool is_fencing = false;  ///< some fence device has not had its first try yet
    std::string stays_off{};  ///< why no power-on follows its power-off
};

struct PowerOnState {
    std::uint64_t entry = 0;
    Word<PowerOn::Stage> stage{};
    std::string person{};
    std::string why{};
};

/// What a member has committed about its self-fencing.
struct Terms {
    Word<WatchdogKind> watchdog{};
    bool trusted = false;
    Duration reset_within{};
    Duration lease{};
};

/// One path, as this node hears one peer on it.
struct PeerPath {
    std::string name{};
    Word<PathKind> kind{};
    Word<PathState> state{};
    std::string reason{};
    std::optional<Duration> age{};
    std::optional<Duration> rtt{};
    std::optional<double> loss{};
};

enum class Standing : std::uint8_t { invited, joined };

constexpr std::string_view word(Standing value) {
    switch (value) {
        case Standing::invited: return "invited";
        case Standing::joined: return "joined";
    }
    return "?";
}

struct Peer {  // NOLINT(clang-analyzer-optin.performance.Padding): in the order of the reply
    std::string name{};
    Word<Role> role{};
    std::string version{};  ///< empty: not known
    Word<Standing> standing{};
    bool maintenance = false;
    std::optional<Terms> terms{};
    std::optional<CondemnedState> condemned{};
    bool pending_fence = false;
    std::optional<PowerOnState> power_on{};
    std::optional<Duration> self_fence_left{};
    std::optional<std::string> safe_at{};
    bool votes = false;
    Word<Verdict> verdict{};
    std::string since{};
    std::string reason{};
    std::uint64_t incarnation = 0;
    std::uint64_t session = 0;
    Word<wire::StateDisk> state_disk{};
    bool relayed = false;
    bool config_differs = false;
    std::optional<Duration> margin{};
    std::vector<PeerPath> paths{};
    bool has_duplicate = false;  ///< two machines run under its name
};

struct QuorumRecovery {
    std::int64_t generation = 0;
    std::string time{};
    std::string survivor{};
    std::string person{};
    std::vector<std::string> left_out{};
    std::optional<Duration> wait{};  ///< from `time` until VMs may start; nothing: it is over
};

struct LeaseGrant {
    std::string voter{};
    std::optional<Duration> age{};
};

struct LeaseState {
    Duration length{};
    std::uint64_t needed = 0;
    std::vector<LeaseGrant> grants{};
};

struct WatchdogState {
    bool open = false;
    std::string device{};
    bool fed = false;
    std::optional<Duration> starved_for{};
    std::optional<Duration> reset_within{};
    std::string trouble{};
    std::string feed_error{};
    bool enforces_lease = false;
    std::string holder_error{};
};

/// Two paths that share a point of failure.
struct SharedPath {
    std::string name{};
    std::string what{};
    std::string remedy{};
};

/// The last probe of `device` for `node`, made by the member `from`.
struct FenceProbe {
    std::string node{};
    std::string device{};
    std::string from{};
    std::optional<bool> ready{};  ///< nothing: not probed yet
    std::string why{};
    std::optional<Duration> age{};
    std::optional<std::string> since{};
    bool outdated = false;
    std::optional<bool> slow{};  ///< known only for this node's successful probes
    Word<wire::PowerReply> power{};
};

struct Fenceable {
    std::string node{};
    Word<FenceReadiness> state{};
};

/// A power device that does not switch its node.
struct ContradictedDevice {
    std::string node{};
    std::string device{};
    Word<Contradiction::Evidence> evidence{};
    bool repaired = false;
    std::string what{};
    std::string remedy{};
};

/// A removed machine that is only cut off from its storage.
struct CutOffMachine {
    std::string node{};
    std::string what{};
    std::string remedy{};
};

struct Warning {
    std::string what{};
    std::string remedy{};
};

struct MatrixRow {
    std::string peer{};
    std::optional<Duration> age{};
    bool relayed = false;
    std::vector<Word<PathState>> cells{};      ///< one for each path
    std::vector<Word<BlindReason>> reasons{};  ///< an empty word where the cell is not blind
};

struct MatrixView {
    std::string observer{};
    bool current = false;
    bool stalled = false;
    bool relayed = false;
    std::string via{};
    std::optional<Duration> age{};
    std::vector<MatrixRow> rows{};
};

struct MatrixFault {
    std::string path{};
    std::string node{};  ///< on whose side the fault is; empty: on no single one
    std::string what{};
};

/// How each member hears each other one on each path.
struct PathMatrix {
    std::vector<std::string> members{};
    std::vector<std::string> paths{};
    std::vector<std::string> faults{};
    std::vector<MatrixView> views{};
    std::optional<std::vector<MatrixFault>> path_faults{};
};

struct Status {  // NOLINT(clang-analyzer-optin.performance.Padding): in the order of the reply
    static constexpr wire::Verb verb = wire::Verb::status;

    std::string time{};
    std::string version{};
    std::int64_t level = 0;
    std::string cluster{};
    std::string node{};
    std::uint64_t incarnation = 0;
    std::uint64_t session = 0;
    bool quorate = false;
    std::int64_t votes_together = 0;
    std::int64_t votes_needed = 0;
    std::int64_t voters = 0;
    std::optional<std::string> coordinator{};
    bool armed = false;
    bool maintenance = false;
    std::optional<CondemnedState> condemned{};
    bool pending_fence = false;
    bool ledger = false;
    bool removed = false;
    std::optional<QuorumRecovery> recovered{};
    std::string trouble{};
    Word<wire::StateDisk> state_disk{};
    bool isolated = false;
    std::optional<std::string> cannot_testify{};
    std::optional<Duration> lease_remaining{};
    LeaseState lease{};
    Word<RunningVms> guests{};
    WatchdogState watchdog{};
    std::optional<Terms> terms{};
    std::vector<Peer> peers{};
    std::vector<Flap> flapping{};
    std::vector<SharedPath> shared_paths{};
    std::vector<PathWarning> path_warnings{};
    std::vector<FenceProbe> fence{};
    std::vector<Fenceable> fenceable{};
    std::vector<ContradictedDevice> contradicted{};
    std::vector<CutOffMachine> removed_machines{};
    std::vector<Warning> fence_warnings{};
    bool token_holds_key = false;
    bool key_waits = false;  ///< a new key is agreed on, and does not sign yet
    PathMatrix matrix{};
    std::vector<BriefVm> vms{};
    std::optional<std::vector<Warning>> machine_faults{};  ///< only the CLI fills it
};

/// This node hears the peer: it is `alive` or `degraded`.
bool is_heard(const Peer& peer);
/// Some member hears the peer: it may also be `partitioned` from this node.
bool is_up(const Peer& peer);

/// Null if there is none of that name.
const Peer* find_peer(const Status& status, std::string_view name);
const BriefVm* find_vm(const Status& status, std::string_view name);

void describe(Fields& field, CondemnedState& condemned);
void describe(Fields& field, PowerOnState& power);
void describe(Fields& field, Terms& terms);
void describe(Fields& field, PeerPath& path);
void describe(Fields& field, Peer& peer);
void describe(Fields& field, QuorumRecovery& recovery);
void describe(Fields& field, LeaseGrant& grant);
void describe(Fields& field, LeaseState& lease);
void describe(Fields& field, WatchdogState& watchdog);
void describe(Fields& field, SharedPath& shared);
void describe(Fields& field, FenceProbe& probe);
void describe(Fields& field, Fenceable& fenceable);
void describe(Fields& field, ContradictedDevice& device);
void describe(Fields& field, CutOffMachine& machine);
void describe(Fields& field, Warning& warning);
void describe(Fields& field, MatrixRow& row);
void describe(Fields& field, MatrixView& view);
void describe(Fields& field, MatrixFault& fault);
void describe(Fields& field, PathMatrix& matrix);
void describe(Fields& field, Status& status);

}  // namespace inquest::api
