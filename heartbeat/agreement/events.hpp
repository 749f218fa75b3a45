// The input and the output of Agreement::step. Events carry all that the agreement learns, and
// actions all that it wants done. The caller carries the actions out in their order.
#pragma once

#include "heartbeat/agreement/fencing.hpp"
#include "heartbeat/agreement/messages.hpp"
#include "heartbeat/agreement/request.hpp"
#include "heartbeat/core/cluster/cluster_entry.hpp"
#include "heartbeat/core/cluster/fence_planning.hpp"
#include "heartbeat/core/node/proposal.hpp"
#include "heartbeat/ledger/action.hpp"
#include "heartbeat/ledger/event.hpp"
#include "heartbeat/placement/host_report.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

namespace inquest::agreement {

// ---- Events -------------------------------------------------------------------------------------

/// An authenticated message has arrived. Its body may be any bytes.
struct Heard {
    MemberId from;
    Channel channel;
    std::span<const std::byte> body;
};

/// The deadline has come, and every socket is drained. Only this event fires timeouts.
struct Wake {
    std::int64_t wall_seconds = 0;  ///< since 1970, for the coordinator's entries
    /// New secret random bytes, in case the coordinator needs a key.
    std::optional<std::array<std::byte, cluster_key_bytes>> spare_key{};
    bool bus_loads_keys = false;  ///< the bus does not have the keys of the earlier steps yet
};

/// Submits the request `entry.request`. It is retried until it is applied, or until the deadline;
/// after that it may still be applied, once. Submitting it again gets another answer.
struct Ask {
    ClusterEntry entry;
    Instant deadline;
};

/// Says whether the state disk takes writes. While it does not, this node neither follows nor
/// leads, and asks for no write. It still grants leases.
struct DiskStatus {
    enum class Space : std::uint8_t { enough, low, failing };
    Space space = Space::enough;
};

/// A kernel's panic message has arrived from that member's address. Anybody on the network can
/// forge one, so it is only a hint.
struct PanicAnnounced {
    MemberId member;
};

/// The host has read the identity of its own BMC, in-band.
struct OwnBmc {
    BmcIdentity identity;
};

/// Proposals are the current conclusions of this node's core; only a coordinator appends them. The
/// caller reports the hypervisor on every change and once a second. A report older than
/// report_age_max counts as none, and the node then gets no VM.
using Event = std::variant<Heard, Wake, ledger::Persisted, Ask, DiskStatus, Proposals, FenceResult,
                           placement::HypervisorStatus, Reachability, PowerResult, DeviceProbe,
                           PanicAnnounced, OwnBmc>;

// ---- Actions ------------------------------------------------------------------------------------

/// May be lost, delayed, duplicated or reordered.
struct SendMessage {
    MemberId to;
    Channel channel;
    wire::Bytes body;
};

/// An entry was applied to the state. A caller that keeps keys elsewhere must update them before
/// the following actions, which include the report that this node has them.
struct Applied {
    std::uint64_t index = 0;
    ClusterEntry entry;
    EntryRefusal outcome = EntryRefusal::none;
    std::string sentence;  ///< for the event log
    std::string facts{};   ///< the same for programs
};

/// A snapshot has replaced the state. Its entries get no Applied.
struct StateReplaced {};

/// keys() has changed because uncommitted entries of the restored log were truncated.
struct KeysChanged {};

struct Answered {
    RequestId request;
    RequestStatus status;
};

struct CoordinatorChanged {
    MemberId coordinator;  ///< no_member_id: none is known
    std::uint64_t term = 0;
};

/// This node's removal is committed, and the cluster no longer needs its vote. Emitted once.
struct Dismissed {};

/// Another member has different entries at the same index, so a disk or a program is faulty.
/// Neither log can be trusted until an administrator has checked.
struct Diverged {
    MemberId member;
    std::uint64_t index = 0;
};

/// A committed entry of a supported level is damaged. The process must exit; until then the
/// agreement ignores all events.
struct Unreadable {
    std::uint64_t index = 0;
};

/// The cluster's level is above what this program reads. The node no longer follows or leads. Its
/// VMs run for as long as the others grant it a lease. Emitted once.
struct Outdated {
    std::string version;  ///< the oldest version that reads the level
};

using Action = std::variant<ledger::Persist, SendMessage, Applied, StateReplaced, KeysChanged,
                            Answered, CoordinatorChanged, Dismissed, Diverged, Unreadable, Outdated,
                            FenceRequest, DropFence, PowerQuery>;
using Actions = std::vector<Action>;

}  // namespace inquest::agreement
