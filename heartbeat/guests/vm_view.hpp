// The state of the guarded VMs and the free resources, as each member reports its own. A report
// expires after a few seconds.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
#include "heartbeat/placement/host_report.hpp"
#include "heartbeat/wire/bus/hypervisor_report.hpp"
#include "heartbeat/wire/local/guard_line.hpp"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace inquest::guests {

class VmView {
 public:
    /// One member's report of its machine.
    struct Room {
        Incarnation incarnation;
        bool ready = false;
        std::string error;
        std::uint32_t memory_mib = 0;
        std::uint32_t memory_free_mib = 0;
        std::uint16_t vcpus = 0;
        Instant seen{};
        wire::HostError error_kind = wire::HostError::none;
    };

    void take(MemberId by, const wire::HypervisorReport& status, Instant now);
    /// True if it has a question or an answer that is new to this node's guard.
    bool take_disk_report(MemberId by, const wire::DiskReport& disks, Instant now);
    /// Drops the reports of former members.
    void update_from(const ClusterState& state);

    /// Null if that member has no recent report.
    const Room* room(MemberId member, Instant now) const;
    /// That member's recent report of the VM, or null.
    const wire::VmStatus* vm(MemberId member, const VmUuid& uuid, Instant now) const;
    /// How long ago any member last reported the VM as running or paused; nothing: none has since
    /// this daemon started.
    std::optional<Duration> since_seen(const VmUuid& uuid, Instant now) const;
    /// Has that member lately named a disk that does not answer?
    bool names_silent_disk(MemberId member, Instant now) const;
    /// The member that reports the VM as running without owning it, or `no_member_id`.
    MemberId unowned_runner(const VmUuid& uuid, Instant now) const;
    /// Does a member other than `self` shut down, and still run a guest? A postponed reboot does
    /// not count, since it may be waiting for `self` to go.
    bool is_another_stopping(MemberId self, const placement::Hosts& hosts, Instant now) const;
    /// The questions and answers of the other members' guards, for the guard of `self`.
    wire::DiskReport disk_report_for(MemberId self, Instant now) const;
    std::vector<std::pair<MemberId, wire::VmRemark>> remarks(const VmUuid& uuid, Instant now) const;

 private:
    struct TimedReport {
        wire::VmStatus seen;
        Instant when{};
    };
    struct MemberReport {
        Room room;
        std::map<VmUuid, TimedReport> vms;
        std::map<std::uint64_t, std::pair<wire::DiskQuestion, Instant>> questions;  ///< by key
        std::map<std::uint64_t, Instant> reached;
        std::map<std::pair<VmUuid, wire::VmRemark::What>, std::pair<std::string, Instant>> remarks;
    };
    std::map<MemberId, MemberReport> reports_;
    std::map<VmUuid, Instant> last_seen_;
};

inline std::string name_of(const ClusterState& state, MemberId member) {
    const AgreedMember* known = state.member(member);
    return known != nullptr ? known->name : "a removed node";
}

}  // namespace inquest::guests
