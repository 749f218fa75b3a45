// The newest report of each host, for placement. A report is several datagrams: the findings one by
// one, and then the ResourceReport, which names them by their digest and their number. A host's
// findings change only when a whole set has arrived, so a lost datagram never hides an obstacle.
#pragma once

#include "heartbeat/placement/host_report.hpp"

#include <map>
#include <memory>
#include <set>

namespace inquest::agreement {

struct ResourceReport {
    placement::HostResources resources;
    std::uint64_t findings_digest = 0;
    std::uint16_t findings = 0;
    bool has_coordinator = true;  ///< the coordinator has answered the sender lately

    friend bool operator==(const ResourceReport&, const ResourceReport&) = default;
};

struct FindingReport {
    std::uint64_t digest = 0;  ///< of the set that it belongs to
    placement::Finding finding;

    friend bool operator==(const FindingReport&, const FindingReport&) = default;
};

std::uint64_t digest_of_findings(const placement::Findings& findings);

class HostReports {
 public:
    void take(MemberId from, const ResourceReport& report, Instant now);
    void take(MemberId from, const FindingReport& report);
    /// Forgets the hosts that are no members any more, and notes the VMs that the others own.
    void update_from(const ClusterState& state);

    /// Of any age, ascending by member.
    placement::Hosts hosts(Instant now) const;
    /// If the member's newest report says that it has no coordinator: when it last had one.
    std::optional<Instant> coordinator_lost(MemberId member) const;

 private:
    struct Known {
        std::optional<ResourceReport> report;
        Instant heard;
        std::optional<Instant> ready;  ///< the last report that said so
        Instant ready_since;           ///< the first of an unbroken row of such reports
        Instant had_coordinator;       ///< the same
        Instant follows_since;         ///< the first of an unbroken row of reports with one
        std::shared_ptr<const placement::Findings> findings;
        std::uint64_t findings_digest = 0;
        std::set<placement::Finding> arriving;
        std::uint64_t arriving_digest = 0;
        std::map<VmUuid, Instant> lacked;  ///< the last report with a lack for each VM
        Incarnation boot;                  ///< the newest in the ledger
        std::set<VmUuid> owned;            ///< at some time in that boot
        bool has_shut_down = false;        ///< the ledger says so of that boot
    };
    static void complete(Known& known);

    std::map<MemberId, Known> known_;
};

}  // namespace inquest::agreement
