// Connects the PowerMonitor to the cluster: it queries fence devices, sends each "off" to all
// members, and has each "on" recorded in the log.
#pragma once

#include "heartbeat/agreement/booting_hosts.hpp"
#include "heartbeat/agreement/power_monitor.hpp"
#include "heartbeat/agreement/step.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace inquest::agreement {

class PowerEvidence {
 public:
    explicit PowerEvidence(MemberId self) : monitor_(self) {}

    /// Emits the queries that are due, and reports the answers that the state lacks.
    void poll(Step& step);
    Instant next_deadline() const { return monitor_.next_deadline(); }

    /// Returns the report that the caller must broadcast(), if the answer is evidence.
    std::optional<PowerOffReport> take(const Replica& replica, const PowerResult& result);
    void take(const Replica& replica, const PowerOffReport& seen);
    /// Sends to every member, since the missed node may have been the coordinator.
    void broadcast(Step& step, const PowerOffReport& seen);
    /// Proposes a member's PowerReported, once however many members report it. It sends no reply.
    void record(Step& step, const ClusterEntry& entry);

    /// True if all power devices of one fence level have reported the member off since that
    /// instant, and that level could free a VM before condemn_after.
    bool is_off_since(const ClusterState& state, const AgreedMember& member, Instant since) const;
    /// The fence level whose devices report an unheard member off now.
    std::optional<std::size_t> fence_level_reporting_off(const Replica& replica,
                                                         const AgreedMember& member) const;

    std::vector<std::string> silent_devices(const AgreedMember& member, Instant at) const {
        return monitor_.silent_devices(member, at);
    }

    bool has_found_on(const ClusterState& state, const AgreedMember& member,
                      const FenceLevel& level) const {
        return monitor_.has_found_on(state, member, level);
    }

    BootingHosts& booting() { return booting_; }
    const BootingHosts& booting() const { return booting_; }

 private:
    PowerMonitor monitor_;
    BootingHosts booting_;
    /// The index of each PowerReported that this node has proposed, by member and device.
    std::map<std::pair<MemberId, std::string>, std::uint64_t> proposed_;
};

}  // namespace inquest::agreement
