// How the guarded VMs fare, and what room there is for more, as every member tells it of itself.
// What a member has not said again for a few seconds is not known any more.
#pragma once

#include "heartbeat/base/ids.hpp"
#include "heartbeat/base/time.hpp"
#include "heartbeat/core/cluster/cluster_state.hpp"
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
    /// What one member's guard has said of its machine.
    struct Room {
        Incarnation incarnation;
        bool ready = false;
        std::string error;
        std::uint32_t memory_mib = 0;
        std::uint32_t memory_free_mib = 0;
        std::uint16_t vcpus = 0;
        Instant seen{};
    };

    void take(MemberId by, const wire::HypervisorReport& status, Instant now);
    /// True: it has a question or an answer that this node's guard has not heard yet.
    bool take_disk_report(MemberId by, const wire::DiskReport& disks, Instant now);
    /// Of who is no member any more nothing is kept.
    void follow(const ClusterState& state);

    /// Nothing where that member has not said anything lately.
    const Room* room(MemberId member, Instant now) const;
    /// How that member says the VM fares there; nothing where it has said nothing of it lately.
    const wire::VmStatus* vm(MemberId member, const VmUuid& uuid, Instant now) const;
    /// How long ago any member last reported the VM as running or paused; nothing: none has since
    /// this daemon started.
    std::optional<Duration> since_seen(const VmUuid& uuid, Instant now) const;
    /// Has that member lately named a disk that does not answer?
    bool names_silent_disk(MemberId member, Instant now) const;
    /// Who says that the VM runs there though nobody gave it to that member; nobody: nobody does.
    MemberId unowned_runner(const VmUuid& uuid, Instant now) const;
    /// Does a member other than `self` shut down, and still run a guest?
    bool is_another_stopping(MemberId self, Instant now) const;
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
