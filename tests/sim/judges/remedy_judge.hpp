// The judge `acts-where-it-helps`: each step of a remedy can still help when Inquest takes it. The
// steps are an automatic move, a migration while it runs, a condemnation for lost storage, and
// every fence attempt that no person has asked for.
#pragma once

#include "tests/sim/judges/findings.hpp"
#include "tests/sim/judges/guest_history.hpp"

#include <map>
#include <optional>
#include <string>

namespace inquest::sim {

class RemedyJudge : public Watcher {
 public:
    /// All must outlive it.
    RemedyJudge(const Circumstances& circumstances, const GuestHistory& guests, Findings& findings)
        : truth_(circumstances), guests_(guests), findings_(findings) {}

    void sampled(const World& world) override;
    void agreed(const World& world, std::size_t host, const agreement::Action& action) override;

 private:
    struct OfHost {
        Moment seemed_to_stay{};  ///< the quorum could hear it, and it was not shutting down
        Moment could_not_report{};
        bool is_in_platform = true;  ///< corosync and Ceph have it
        Moment left_platform{};
    };
    struct Copy {
        int pid = 0;
        std::size_t source = 0;
    };

    void watch_copy(const World& world, const GuardedVm& vm, std::size_t target);
    /// For how long both ends of a migration could have known that one has lost the VM's disks.
    Duration loss_known_for(const World& world, const VmUuid& vm, std::size_t at,
                            std::size_t other);
    void judge_move(const World& world, const ClusterState& state, const VmMoveOrdered& ordered);
    std::string against_attempt(const World& world, const ClusterState& state,
                                const AgreedMember& member);
    std::string against_storage_fence(const World& world, const ClusterState& state,
                                      std::size_t host);
    bool could_be_spared(const World& world, const ClusterState& state, std::size_t host);
    void object(const World& world, std::string what);

    const Circumstances& truth_;
    const GuestHistory& guests_;
    Findings& findings_;
    std::map<std::size_t, OfHost> hosts_;
    std::map<std::pair<std::size_t, VmUuid>, Copy> incoming_;  ///< by the target
};

}  // namespace inquest::sim
