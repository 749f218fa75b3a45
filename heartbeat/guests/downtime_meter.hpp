// Measures how long each guarded VM is down, by this node's clock, and names the cause.
//
// A VM is down from the last sign that it ran until a node reports it as running. A silent owner is
// no downtime if it turns out to have kept the VM. A VM that is stopped on request is not down.
#pragma once

#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/guests/vm_view.hpp"
#include "heartbeat/placement/host_report.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace inquest::guests {

class DowntimeMeter {
 public:
    /// The begin or the end of a downtime. A begin is repeated when its cause becomes clear.
    struct Change {
        std::string vm;
        std::string node;        ///< where it failed
        std::string_view state;  ///< `down`; or it has ended as `running` or `stopped`
        /// `node`, `crash`, `health`, `storage`, `network`, `start`, `unknown`; planned: `move`,
        /// `pause`, `user`.
        std::string_view cause;
        Duration length{};  ///< so far; zero at the end if the VM has run all the time
        /// False: it ended while this node was not watching, or its guard took some seconds to
        /// trust its storage again.
        bool is_exact = true;
        std::string new_node;  ///< with `running`
        VmUuid uuid{};
    };
    using LastBeat = std::function<std::optional<Instant>(MemberId)>;

    /// Call it several times a second, but only while this node has quorum and a current ledger.
    std::vector<Change> update_from(const ClusterState& state, const VmView& view,
                                    const LastBeat& last_beat, Instant now);

    /// A guest that runs without any network is down for current(). That is no Change, since the
    /// lost uplink has its own events and messages.
    void take_unreachable(const placement::Hosts& hosts);

    /// These VMs wait for their turn. A requested start is not late meanwhile.
    void excuse(const std::set<VmUuid>& waiting, Instant now);

    /// The VM is `running`, or `down` as reported last. Nothing while this node cannot tell.
    std::optional<Change> current(const ClusterState& state, const VmUuid& uuid, Instant now) const;

 private:
    enum class Phase : std::uint8_t { up, in_doubt, down };
    struct Record {
        VmUuid uuid{};
        std::string name;
        Phase phase = Phase::in_doubt;
        Instant last_up{};
        Instant refreshed{};  ///< the last look that found it running, and what held then:
        std::optional<VmOwner> owner{};
        std::uint64_t epoch = 0;
        std::optional<VmFailure> last_failure{};

        std::string_view cause{};
        std::string_view reported_cause{};  ///< empty: no begin has been reported
    };

    static std::string_view find_cause(const ClusterState& state, const GuardedVm& vm,
                                       const wire::VmStatus* seen, const Record& record);
    static Change change_of(const ClusterState& state, const Record& record, std::string_view to,
                            Instant now);
    static std::optional<Change> on_missing(const ClusterState& state, const GuardedVm& vm,
                                            const VmView& view, Record& record, Instant now);
    std::optional<Change> on_running(const ClusterState& state, const GuardedVm& vm,
                                     const Record& record, Instant now) const;

    std::map<VmUuid, Record> records_;
    std::set<VmUuid> unreachable_;
    Instant looked_at_{};
    Instant watching_since_{};
};

}  // namespace inquest::guests
