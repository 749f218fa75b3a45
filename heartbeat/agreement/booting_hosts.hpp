// Tells which silent hosts may be booting after a loss of power. Their power-off waits where a
// storage cut can free their VMs, since the cluster needs their votes and their disks.
//
// Two signs count: another member has booted while the host was silent, or the host's power device
// answers again after it has failed to. They only choose among fence levels, and prove nothing.
#pragma once

#include "heartbeat/agreement/fencing.hpp"
#include "heartbeat/agreement/replica.hpp"

#include <chrono>
#include <map>
#include <set>
#include <string>

namespace inquest::agreement {

/// From the first sign.
inline constexpr Duration boot_patience = std::chrono::minutes(3);

class BootingHosts {
 public:
    /// Forgets the members whose agreed boot is heard.
    void follow_heartbeats(const Replica& replica);
    /// The state has just learnt of that member's boot.
    void on_boot_applied(const Replica& replica, MemberId booted);
    void take(const Replica& replica, const PowerResult& result);

    bool may_be_booting(const Replica& replica, MemberId member) const;
    /// True if no power device may switch the condemned member off now.
    bool spares(const Replica& replica, const AgreedMember& condemned) const;

 private:
    std::map<MemberId, Instant> since_;
    /// The power devices that have left a query unanswered since their host fell silent.
    std::map<MemberId, std::set<std::string>> unanswered_;
};

}  // namespace inquest::agreement
