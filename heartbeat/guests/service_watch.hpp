// Tells people of lost storage, lost uplinks and early starts: findings for each VM, and one alert
// for each storage or link, however many nodes and VMs lack it.
#pragma once

#include "heartbeat/guests/vm_findings.hpp"
#include "heartbeat/guests/vm_summary.hpp"

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace inquest::guests {

/// Of the kinds `storage-lost`, `no-uplink`, `started-early`, `going-down` and `apart`.
std::vector<VmFinding> service_findings(const VmOverview& overview, const GuardedVm& vm);
/// Those, and the ones of findings_of().
std::vector<VmFinding> all_findings(const VmOverview& overview, const GuardedVm& vm);

/// True if that member reports a storage as lost.
bool has_lost_storage(const placement::Hosts& hosts, MemberId member);
/// The storages that the member has lost, of VMs that could fail over to it; each with its fault.
std::vector<std::string> lost_standby_storages(const VmOverview& overview, MemberId member);

class ServiceWatch {
 public:
    struct Change {
        std::string_view kind;
        std::string subject;  ///< a storage, a link or a VM
        std::string node;     ///< the first that lacks it
        bool is_over = false;
        std::string text;
    };

    /// Call it about once a second.
    std::vector<Change> update_from(const ClusterState& state, const placement::Hosts& hosts,
                                    Instant now, std::int64_t wall_seconds);

 private:
    struct Alert {
        Instant since;
        std::string node{};
        std::set<placement::Trouble::Outlook> told{};
    };
    void watch_shutdowns(const ClusterState& state, const placement::Hosts& hosts,
                         std::vector<Change>& changes);
    void watch_order(const ClusterState& state, const placement::Hosts& hosts,
                     std::vector<Change>& changes);

    std::map<std::pair<placement::Trouble::Kind, std::string>, Alert> alerts_;
    std::map<std::string, std::string> announced_;  ///< by the name of the host
    std::map<std::string, std::string> early_;      ///< the owners of VMs, as reported
};

}  // namespace inquest::guests
